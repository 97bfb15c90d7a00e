import { manualBlock as blockNamed } from "../../manual/blocks.ts";
import { FILES, read } from "../repository.ts";

// Many tests that type the manual's commands run only before a release, so a missing block would go unnoticed until then.

const CALLS = FILES.filter((file) => file.endsWith(".ts")).flatMap((file) =>
  [
    ...read(file)
      .replace(/^import [^;]*;/gm, "")
      .matchAll(/(?<!function )\bmanualBlock\b(?:\(\s*"([^"]+)",?\s*\))?/g),
  ].map(([, name]) => ({ file, name })),
);

test.each(CALLS)("$file finds the block $name", ({ name }) => {
  if (!name) throw new Error("give the block's name as a string literal, so that this test can read it");
  expect(blockNamed(name)).not.toBe("");
});

test("the search finds the calls of the soak suites", () => {
  expect(CALLS.filter(({ file }) => file.startsWith("tests/soak/"))).not.toEqual([]);
});

test("a name that no block has is an error", () => {
  expect(() => blockNamed("missing")).toThrow("<!-- block: missing -->");
});
