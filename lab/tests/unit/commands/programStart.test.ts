import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "../../../..");

test("with the checkout's tsconfig.json, a program starts without type checking", () => {
  const directory = mkdtempSync(join(tmpdir(), "program-"));
  const file = join(directory, "index.ts");
  writeFileSync(file, 'const count: number = "not one"; console.log(count);');
  // This is how @pulumi/pulumi/cmd/run loads a program.
  const script =
    'require("ts-node").register({ project: "tsconfig.json", transpileOnly: undefined }); require(process.argv[1])';
  try {
    expect(execFileSync("node", ["-e", script, file], { cwd: ROOT, encoding: "utf8" })).toBe("not one\n");
  } finally {
    rmSync(directory, { recursive: true });
  }
});
