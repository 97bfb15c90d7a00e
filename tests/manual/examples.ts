import { stripVTControlCharacters } from "node:util";
import { type GeneratedPart, htmlMarks, updateFiles } from "../../scripts/generatedParts.ts";
import { manualBlock } from "./blocks.ts";
import { newDevStatus, statusWithStoppedVm } from "./health.ts";
import { initQuestion } from "./init.ts";
import { previewInLab } from "./preview.ts";
import { restoreQuestion } from "./restore.ts";

/** The output that the manual shows. The product's own code prints it, against the fakes of the unit tests. */
export const EXAMPLES: readonly GeneratedPart[] = [
  // tests/e2e/ownProgram.test.ts deploys this program, and compares its member list with the README's.
  {
    file: "README.md",
    marks: htmlMarks("program"),
    render: fenced(() => manualBlock("smallest-program"), "ts"),
  },
  { file: "README.md", marks: htmlMarks("preview"), render: fenced(previewInLab) },
  { file: "docs/operate/first-cluster.md", marks: htmlMarks("init"), render: fenced(initQuestion) },
  { file: "docs/operate/first-cluster.md", marks: htmlMarks("status"), render: fenced(newDevStatus) },
  { file: "docs/operate/command-line.md", marks: htmlMarks("status"), render: fenced(statusWithStoppedVm) },
  { file: "docs/operate/restore.md", marks: htmlMarks("restore"), render: fenced(restoreQuestion) },
];

/** The colours are removed, because the renderers add them if `npm run generate` runs in a terminal. */
function fenced(print: () => string | Promise<string>, language = "text"): GeneratedPart["render"] {
  return async () =>
    [`\`\`\`${language}`, stripVTControlCharacters(await print()).trimEnd(), "```"].join("\n");
}

if (import.meta.main) void updateFiles(EXAMPLES);
