import type * as real from "../../client/runProgram.ts";
import { parsePlainCommand } from "./plainCommand.ts";
import { type Program, run } from "./programs.ts";

/**
 * The stand-ins that `init` calls without starting a process. One run calls about 100 of them, which would take most of
 * these tests' time. A command that needs the shell for more than quoting still goes through a real one.
 */
export const shortcuts = new Map<string, Program>();

/** The module that replaces client/runProgram.ts. */
export function mockRunProgram(): typeof real {
  const actual = jest.requireActual<typeof real>("../../client/runProgram");
  return {
    runProgram(command, options = {}) {
      const [shell, flag, script = ""] = command;
      const plain = shell === "/bin/sh" && flag === "-c" ? parsePlainCommand(script) : undefined;
      const skipsShell = plain !== undefined && shortcuts.has(plain.words[0] ?? "");
      const { words, stdin } = skipsShell ? plain : { words: command, stdin: options.input ?? "" };
      const [name = "", ...args] = words;
      const program = shortcuts.get(name);
      if (!program) return actual.runProgram(command, options);
      return run(program, { args, stdin, cwd: options.cwd ?? ".", env: options.env ?? process.env });
    },
  };
}
