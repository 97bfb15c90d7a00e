import { packageReport } from "./packageReport.ts";
import { toolReport } from "./toolReport.ts";

/** The checked-in reports of the public API, by their paths from the repository's root. */
export const REPORTS: Readonly<Record<string, () => string>> = {
  "tests/api/package.api.md": packageReport,
  "tests/api/tool.api.md": toolReport,
};
