import { mkdtempSync, readFileSync, realpathSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execaSync } from "execa";
import manifest from "../../package.json" with { type: "json" };
import { installInto } from "../installed.ts";
import { ROOT } from "../unit/repository.ts";

const { types } = manifest;

const CONFIG = {
  projectFolder: ".",
  mainEntryPointFilePath: types,
  newlineKind: "lf",
  compiler: {
    // Otherwise API Extractor overrides the option below, and checks all declarations of @pulumi/gcp.
    skipLibCheck: true,
    overrideTsconfig: {
      files: [types],
      compilerOptions: { module: "nodenext", strict: true, skipLibCheck: true, types: ["node"] },
    },
  },
  // Types that the package does not export by name are part of its API too, if an exported one refers to them.
  apiReport: { enabled: true, reportFolder: ".", reportFileName: "package", includeForgottenExports: true },
  docModel: { enabled: false },
  dtsRollup: { enabled: false },
  tsdocMetadata: { enabled: false },
  messages: {
    extractorMessageReporting: Object.fromEntries(
      ["ae-forgotten-export", "ae-missing-release-tag", "ae-unresolved-link"].map((id) => [
        id,
        { logLevel: "none", addToApiReportFile: false },
      ]),
    ),
  },
};

/** API Extractor's report of the types in the packed package. */
export function packageReport(): string {
  const project = realpathSync(mkdtempSync(join(tmpdir(), "api-report-")));
  try {
    installInto(project);
    // API Extractor takes the files under node_modules for those of other packages.
    const cwd = join(project, "package");
    renameSync(join(project, "node_modules/etcd-on-gce"), cwd);
    writeFileSync(join(cwd, "api-extractor.json"), JSON.stringify(CONFIG));
    execaSync(join(ROOT, "node_modules/.bin/api-extractor"), ["run", "--local"], { cwd });
    // Adding a comment does not change the API.
    return readFileSync(join(cwd, "package.api.md"), "utf8").replace(
      /^ *\/\/ \(undocumented\)\n| \(undocumented\)/gm,
      "",
    );
  } finally {
    rmSync(project, { recursive: true, force: true });
  }
}
