import { createInterface } from "node:readline/promises";
import { styleText } from "node:util";
import { ifInterrupted } from "../client/interruption.ts";

/** Writes a command's result to stdout. */
export const out = (text: string): void => void process.stdout.write(text);

/** Writes to stderr. */
export const err = (text: string): void => void process.stderr.write(text);

/** Says what a slow command is doing. It goes to stderr, so that stdout holds only the result. */
export function progress(line: string): void {
  err(`${line}\n`);
}

/** Names a slow step, and repeats that every 30 seconds until it has finished. */
export async function withProgress<T>(step: string, work: Promise<T>): Promise<T> {
  const began = Date.now();
  progress(`${step}...`);
  const timer = setInterval(
    () => progress(`${step}... (${Math.round((Date.now() - began) / 1000)} s)`),
    30_000,
  );
  return work.finally(() => clearInterval(timer));
}

/** Runs `work`. If Ctrl-C or another signal ends the command first, it prints `whatIsLeft`. */
export function sayIfInterrupted<T>(whatIsLeft: string, work: () => Promise<T>): Promise<T> {
  return ifInterrupted(() => progress(`\nInterrupted. ${whatIsLeft}`), work);
}

/** Prints a report as JSON, or as the text that `render` makes of it. */
export function printReport<T>(format: "text" | "json", report: T, render: (report: T) => string): void {
  out(format === "json" ? `${JSON.stringify(report, undefined, 2)}\n` : render(report));
}

/** Whether stdout is a terminal that shows colours. */
export function hasColour(): boolean {
  return process.stdout.isTTY === true && !process.env.NO_COLOR && process.env.TERM !== "dumb";
}

/** Colours text for stdout, if that is a terminal. */
export function paint(colour: "red" | "green" | "yellow" | "bold" | "dim", text: string): string {
  return hasColour() ? styleText(colour, text, { validateStream: false }) : text;
}

/**
 * Asks before something destructive. Say what will happen first, then call this with a question such as "Restore?".
 *
 * @param leftAs what the command has changed so far, for the error.
 * @throws Error unless the answer is yes or `--yes` was given. Without a terminal there is nobody to ask, so it throws.
 */
export async function confirm(
  question: string,
  { yes }: { readonly yes?: boolean | undefined },
  leftAs = "nothing was changed",
): Promise<void> {
  if (yes) return;
  if (!process.stdin.isTTY)
    throw new Error(`${leftAs}: there is no terminal to ask for confirmation. Add --yes to go ahead.`);
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  // On a terminal that has closed, reading fails, and so does leaving raw mode.
  const failed = new Promise<string>((resolve) => terminal.on("error", () => resolve("")));
  // Ctrl-C and Ctrl-D close the prompt without an answer.
  const closed = new Promise<string>((resolve) => terminal.once("close", () => resolve("")));
  const answer = await Promise.race([
    terminal.question(`${question} [y/N] `).catch(() => ""),
    closed,
    failed,
  ]);
  terminal.close();
  if (!/^y(es)?$/i.test(answer.trim())) throw new Error(`cancelled; ${leftAs}`);
}
