import { stripVTControlCharacters } from "node:util";
import { type GeneratedPart, htmlMarks, updateFiles } from "../../scripts/generatedParts";
import { backupList, restoreDryRun, restoreQuestion } from "./backups";
import { newDevStatus, statusWithStoppedVm, verifyWithDrift } from "./health";
import { initQuestion } from "./init";
import { previewInLab, pullRequestComment } from "./preview";

/** The output that the manual shows. The product's own code prints it, against the fakes of the unit tests. */
export const EXAMPLES: readonly GeneratedPart[] = [
  { file: "README.md", marks: htmlMarks("preview"), render: fenced(previewInLab) },
  { file: "docs/operate/first-cluster.md", marks: htmlMarks("init"), render: fenced(initQuestion) },
  { file: "docs/operate/first-cluster.md", marks: htmlMarks("status"), render: fenced(newDevStatus) },
  { file: "docs/operate/command-line.md", marks: htmlMarks("status"), render: fenced(statusWithStoppedVm) },
  { file: "docs/operate/command-line.md", marks: htmlMarks("verify"), render: fenced(verifyWithDrift) },
  { file: "docs/operate/backup.md", marks: htmlMarks("backup-list"), render: fenced(backupList) },
  { file: "docs/operate/restore.md", marks: htmlMarks("restore"), render: fenced(restoreQuestion) },
  { file: "docs/operate/restore.md", marks: htmlMarks("dry-run"), render: fenced(restoreDryRun) },
  { file: "docs/operate/github-actions.md", marks: htmlMarks("comment"), render: quoted(pullRequestComment) },
];

/** The colours are removed, because the renderers add them if `npm run generate` runs in a terminal. */
function fenced(print: () => string | Promise<string>): GeneratedPart["render"] {
  return async () => ["```text", stripVTControlCharacters(await print()).trimEnd(), "```"].join("\n");
}

/** Puts Markdown in a block quote instead of a code block, so that it renders as it does on a pull request. */
function quoted(print: () => string): GeneratedPart["render"] {
  return async () => print().trimEnd().replace(/^/gm, "> ").replace(/ $/gm, "");
}

if (require.main === module) void updateFiles(EXAMPLES);
