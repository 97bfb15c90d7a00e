import { needs } from "../../needs.ts";
import { newNode, type RunOptions, type TestNode } from "./harness/node.ts";

const { test } = needs("Linux", "root");

let node: TestNode;

beforeEach(() => {
  node = newNode();
});

/** Runs Python with the program's modules imported, and returns its output. */
function probe(script: string, options: RunOptions = {}): string {
  const { stdout, stderr } = node.python(
    `import os, errors\nfrom host import clock, files, process\nfrom pathlib import Path\n${script}`,
    options,
  );
  return `${stdout}${stderr}`;
}

describe("a file", () => {
  test("keeps its old content when there is no space for the new", () => {
    const script = `Path("/opt/file").write_text("old")
try: files.write_file(Path("/opt/file"), "x" * 2000000)
except OSError: print(Path("/opt/file").read_text())`;
    expect(probe(script, { roomMib: 1 })).toBe("old\n");
  });
});
