import { shellQuote } from "../../core/controller/shell.ts";
import { printable } from "../../core/printable.ts";
import { type Route, type Target, toolCommand } from "../../core/toolCommand.ts";
import { defineCommand, withRouteOptions } from "../command.ts";
import { interruptibleEtcdctlCommand, mayReadStdin, snapshotFileIn } from "../ssh/etcdctl.ts";
import { sshSession } from "../ssh/session.ts";
import { err } from "../terminal.ts";

export const etcdctl = defineCommand({
  name: "etcdctl",
  summary: "run etcdctl on a controller",
  description: `Runs etcdctl on a controller, with its endpoint and certificates filled in. The options below must come first; everything after them is passed to etcdctl. Your own --endpoints replaces the default, which is that controller's member. Files, such as that of \`snapshot save\`, are on the controller.

Exit code: etcdctl's own, 255 if ssh failed, 2 if the stack could not be read.`,
  flags: (line) =>
    withRouteOptions(line)
      .option("--on <controller>", "the controller to run it on (default: the first one that has a VM)")
      .argument("<command...>", "such as: member list -w table")
      .allowUnknownOption()
      .passThroughOptions(),
  run: (options, [words]) =>
    sshSession(options, options.on, [interruptibleEtcdctlCommand(words)], {
      stdin: mayReadStdin(words) ? "inherit" : "ignore",
      onSuccess(controller) {
        const file = snapshotFileIn(words);
        if (file) err(`${printable(snapshotNotice(file, controller, options))}\n`);
      },
    }),
});

/** etcdctl only says "Snapshot saved", which reads as if the file were on this machine. */
function snapshotNotice(file: string, controller: string, target: Target & Route): string {
  const place = file.startsWith("/") ? file : `${file} in the SSH user's home directory`;
  const remove = toolCommand(`ssh ${controller} ${shellQuote(`sudo rm -- ${shellQuote(file)}`)}`, target);
  return (
    `The snapshot is on ${controller}, not on this machine: ${place}. ` +
    `It contains every secret in etcd, so delete it when you are done: \`${remove}\`. ` +
    `To save a snapshot on this machine, run \`${toolCommand("backup --output FILE", target)}\`.`
  );
}
