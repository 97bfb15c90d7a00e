import { execa, type Options, type ResultPromise } from "execa";

/** A running program whose output is collected as text. */
export type TextProcess = ResultPromise<{ all: true; encoding: "utf8" }>;

/** Like `execa`, for options that are passed on. It cannot tell from those that the output will be text. */
export function startProcess(program: string, args: readonly string[], options: Options): TextProcess {
  return execa(program, args, { all: true, ...options }) as unknown as TextProcess;
}
