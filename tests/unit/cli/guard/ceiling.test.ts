import { mkdtempSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runGuard } from "../../../../cli/commands/guard.ts";
import { readInput } from "../../../../cli/guard/input.ts";
import { PROBLEMS_TITLE_END } from "../../../../core/settings/problems.ts";
import { preview, stack, step } from "./steps.ts";

const dir = mkdtempSync(join(tmpdir(), "etcd-guard-"));
const file = join(dir, "input");
afterAll(() => rmSync(dir, { recursive: true }));

function guard(options = {}) {
  let err = "";
  const io = { read: readInput, out: () => undefined, err: (text: string) => (err += text) };
  return { exitCode: runGuard({ format: "markdown", ...options }, file, io), err };
}
const refusal = (problem: string) => ({ exitCode: 2, err: expect.stringContaining(problem) });
const problems = (count: number) => ({
  severity: "error",
  message: `error: ${count} problems ${PROBLEMS_TITLE_END}${"\n  - zones: wrong".repeat(count)}`,
});

test.each([
  ["more than 50,000 lines", () => preview([stack()], problems(200_000))],
  ["more than 50,000 lines", () => preview([stack()], ...Array(10).fill(problems(20_000)))],
  [
    "more than 1,000 controllers",
    () => preview(Array.from({ length: 1001 }, (_, n) => step("delete", "vm", `controller-${n}`))),
  ],
  ["more than 50,000 steps", () => ({ steps: Array(50_001).fill(0) })],
  ["more than 50,000 diagnostics", () => ({ diagnostics: Array(50_001).fill(0) })],
])("a preview with %s is refused", (problem, input) => {
  writeFileSync(file, JSON.stringify(input()));
  expect(guard()).toEqual(refusal(problem));
});

test("a preview at the ceilings is judged", () => {
  const steps = Array.from({ length: 49_999 }, (_, n) => step("delete", "vm", `worker-${n}`));
  writeFileSync(file, JSON.stringify(preview([stack(), ...steps], problems(50_000))));
  expect(guard()).toEqual({ exitCode: 2, err: "" });
});

test("a file of more than 128 MiB is refused", () => {
  writeFileSync(file, "");
  truncateSync(file, 128 * 2 ** 20 + 1);
  expect(guard()).toEqual(refusal("larger than 128 MiB"));
});

test("a description that is longer than GitHub allows is refused", () => {
  writeFileSync(file, "a".repeat(2 ** 18 + 1));
  expect(guard({ prBodyFile: file })).toEqual(refusal("description has more than 262,144 characters"));
});

test.each(["utf8", "utf16le"] as const)("a preview in %s with a byte order mark is judged", (encoding) => {
  writeFileSync(file, `\ufeff${JSON.stringify(preview([stack()]))}\r\n`, encoding);
  expect(guard()).toEqual({ exitCode: 0, err: "" });
});
