// The real tool, with extra commands that handle signals as the real ones do, but need no cluster. Each takes the name of a
// file, which it writes as its last step.

import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { defineCommand, type ToolCommand } from "../../../../cli/command.ts";
import { COMMANDS, start } from "../../../../cli/main.ts";
import { handleInterrupts, type Interrupted } from "../../../../cli/restore/interrupts.ts";
import { Interruption } from "../../../../cli/selftest/interruption.ts";
import { confirm, out, progress, sayIfInterrupted } from "../../../../cli/terminal.ts";
import { withCleanUp } from "../../../../client/interruption.ts";
import { runProgram } from "../../../../client/runProgram.ts";

function addCommand(name: string, run: (file: string, exitCode: number) => Promise<number>): void {
  (COMMANDS as ToolCommand[]).push(
    defineCommand({
      name,
      summary: "",
      description: "",
      flags: (line) => line.argument("<file>").argument("[code]", "", Number, 0),
      run: (_, [file, exitCode]) => run(file, exitCode),
    }),
  );
}

async function untilAborted(signal?: AbortSignal): Promise<void> {
  progress("ready");
  await sleep(600_000, undefined, { signal }).catch(() => undefined);
}

async function untilWriteFails(): Promise<void> {
  const write = (stream: NodeJS.WriteStream) => new Promise((resolve) => stream.write("ready\n", resolve));
  while (!((await write(process.stdout)) || (await write(process.stderr)))) await sleep(20);
}

async function lastStep(file: string, before = ":"): Promise<void> {
  out("a result\n");
  progress("a step");
  const { stdout } = await runProgram(["sh", "-c", `${before}; printf done`]);
  writeFileSync(file, stdout);
}

async function likeRestore(wait: (signal: AbortSignal) => Promise<void>, undo: () => Promise<void>) {
  const { signal, beginChanges } = handleInterrupts();
  beginChanges();
  await wait(signal);
  await undo();
  return process.exit((signal.reason as Interrupted | undefined)?.exitCode ?? 1);
}

addCommand("work", async (file, exitCode) => {
  await untilWriteFails();
  await lastStep(file);
  return exitCode;
});

addCommand("like-restore", (file) => likeRestore(untilAborted, () => lastStep(file)));

// The tool leads its process group, so this is the SIGHUP that the kernel sends when the terminal's shell exits.
addCommand("hung-up-twice", (file) => likeRestore(untilAborted, () => lastStep(file, "kill -HUP -$PPID")));

addCommand("question", (file) =>
  likeRestore(
    () => confirm("ready?", {}).catch(() => undefined),
    () => lastStep(file),
  ),
);

addCommand("like-selftest", async (file) => {
  await untilAborted(new Interruption().test);
  await lastStep(file);
  return 130;
});

addCommand("like-defrag", async (file) => {
  await withCleanUp(
    () => writeFileSync(file, "done"),
    () => sayIfInterrupted("Run it again.", untilAborted),
  );
  return 0;
});

void start();
