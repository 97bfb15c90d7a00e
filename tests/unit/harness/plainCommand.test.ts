import { execFileSync } from "node:child_process";
import { shellQuote } from "../../../core/controller/shell.ts";
import { parsePlainCommand } from "../../cannedGoogle/plainCommand.ts";

// The tests of `init` use this parser in place of a shell, so a mistake in it could hide a badly quoted command.

/** What a real shell passes to a program named `tool`. */
function inShell(script: string) {
  const tool = `tool() { printf '%s\\0' "$(cat)" tool "$@"; }`;
  const output = execFileSync("/bin/sh", ["-c", `${tool}\n${script}`], { encoding: "utf8", input: "" });
  const [stdin, ...words] = output.split("\0").slice(0, -1);
  return { stdin, words };
}

test.each([
  "tool create a@b.c --role=roles/x --size=1,2",
  `tool --condition='a == "b" && $c' '' 'two\nlines'`,
  String.raw`tool 'it'\''s' '\'`,
  String.raw`printf '%s' '{"a": "| it'\''s \n"}' | tool --input -`,
])("%j is read as a real shell reads it", (script) => {
  expect(parsePlainCommand(script)).toEqual(inShell(script));
});

test("every printable character is either read as a real shell reads it, or left to a real shell", () => {
  const characters = Array.from({ length: 95 }, (_, index) => String.fromCharCode(32 + index));
  const bare = characters.flatMap((one) => [one, `${one}a`, `a${one}b`]);
  const accepted = bare.filter((word) => parsePlainCommand(`tool ${word} end`));
  const script = ["tool", ...accepted, ...characters.map(shellQuote)].join(" ");
  expect(parsePlainCommand(script)).toEqual(inShell(script));
});

test.each([
  "tool $HOME",
  "NAME=value tool",
  "tool `id`",
  'tool "a"',
  "tool pool/*",
  "tool ~",
  "tool a[0]",
  "tool a #b",
  "tool a && tool b",
  "tool a; tool b",
  "tool a\ntool b",
  "tool a | tool b",
  "tool >file",
  "tool 'open",
  "printf '%s' a b | tool",
])("%j is left to a real shell", (script) => {
  expect(parsePlainCommand(script)).toBeUndefined();
});
