import { stripVTControlCharacters } from "node:util";
import { backupList, restoreDryRun, restoreQuestion } from "./backups";
import { healthyStatus, statusWithStoppedVm, verifyWithDrift } from "./health";
import { initQuestion } from "./init";
import { previewInLab, pullRequestComment } from "./preview";

export interface Example {
  readonly file: string;
  /** The example goes between `<!-- NAME:begin -->` and `<!-- NAME:end -->` in that file. */
  readonly name: string;
  readonly render: () => Promise<string>;
}

/** The output that the manual shows. The product's own code prints it, against the fakes of the unit tests. */
export const EXAMPLES: readonly Example[] = [
  { file: "README.md", name: "status", render: fenced(healthyStatus) },
  { file: "README.md", name: "preview", render: fenced(previewInLab) },
  { file: "docs/operate/first-cluster.md", name: "init", render: fenced(initQuestion) },
  { file: "docs/operate/command-line.md", name: "status", render: fenced(statusWithStoppedVm) },
  { file: "docs/operate/command-line.md", name: "verify", render: fenced(verifyWithDrift) },
  { file: "docs/operate/backup.md", name: "backup-list", render: fenced(backupList) },
  { file: "docs/operate/restore.md", name: "restore", render: fenced(restoreQuestion) },
  { file: "docs/operate/restore.md", name: "dry-run", render: fenced(restoreDryRun) },
  { file: "docs/operate/github-actions.md", name: "comment", render: quoted(pullRequestComment) },
];

/** The colours are removed, because the renderers add them if `npm run generate` runs in a terminal. */
function fenced(print: () => string | Promise<string>): Example["render"] {
  return async () => ["```text", stripVTControlCharacters(await print()).trimEnd(), "```"].join("\n");
}

/** Puts Markdown in a block quote instead of a code block, so that it renders as it does on a pull request. */
function quoted(print: () => string): Example["render"] {
  return async () => print().trimEnd().replace(/^/gm, "> ").replace(/ $/gm, "");
}
