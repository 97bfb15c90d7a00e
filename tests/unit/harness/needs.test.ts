import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { captureOutput } from "../../captureOutput";
import { needs } from "../../needs";

const bin = mkdtempSync(join(tmpdir(), "needs-"));
beforeEach(() => {
  writeFileSync(join(bin, "zsh"), "", { mode: 0o755 });
  jest.replaceProperty(process, "env", { PATH: bin });
});
afterAll(() => rmSync(bin, { recursive: true }));

test("tests run if their needs are met", async () => {
  const { result, stderr } = await captureOutput(async () => needs("zsh"));
  expect([result, stderr]).toEqual([{ test, describe }, ""]);
});

test("the first missing need skips the tests and is named, and later ones are not checked", async () => {
  const later = { what: "more", isMet: jest.fn() };
  const { result, stderr } = await captureOutput(async () => needs("zsh", "jq", later));
  expect(result).toEqual({ test: test.skip, describe: describe.skip });
  expect(stderr).toMatch(
    /^not run: tests in tests\/unit\/harness\/needs.test.ts: they need jq .*install jq\)\n$/,
  );
  expect(later.isMet).not.toHaveBeenCalled();
});
