import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../unit/repository.ts";
import { REPORTS } from "./reports.ts";

// `npm run api`

for (const [file, render] of Object.entries(REPORTS)) writeFileSync(join(ROOT, file), render());
