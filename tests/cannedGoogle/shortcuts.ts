import type * as real from "../../client/runProgram";
import { type Program, run } from "./programs";

/**
 * The stand-ins that `init` calls without starting a process. One run reads from about 60 of them, which would take most
 * of these tests' time. The commands that change something still go through a real shell.
 */
export const shortcuts = new Map<string, Program>();

/** The module that replaces client/runProgram.ts. */
export function mockRunProgram(): typeof real {
  const actual = jest.requireActual<typeof real>("../../client/runProgram");
  return {
    runProgram(command, options = {}) {
      const [name = "", ...args] = command;
      const program = shortcuts.get(name);
      if (!program) return actual.runProgram(command, options);
      return run(program, { args, cwd: options.cwd ?? ".", env: options.env ?? process.env });
    },
  };
}
