import { existsSync } from "node:fs";
import { join } from "node:path";

const isInstalled = (name: string): boolean =>
  existsSync(join(import.meta.dirname, "../../node_modules", name));

// Jest loads every package again for each test file. These are slow to load and keep no state between calls, so a worker
// loads them only once.
const SHARED_PACKAGES = [
  ...["fflate", "typescript", "yaml", "zod"],
  // Only Pulumi's SDK loads these, and not every version of it brings them. It also loads the whole TypeScript compiler.
  ...["@npmcli/arborist", "semver"].filter(isInstalled),
];

/** Node.js's own `require`, which environment.cjs provides. */
const requireInWorker: NodeJS.Require = Reflect.get(globalThis, "requireInWorker");

for (const name of SHARED_PACKAGES) jest.doMock(name, () => requireInWorker(name));
