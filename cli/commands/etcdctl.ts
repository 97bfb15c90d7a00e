import { InvalidArgumentError } from "@commander-js/extra-typings";
import { shellQuote } from "../../core/controller/shell.ts";
import { printable } from "../../core/printable.ts";
import { type Route, type Target, toolCommand } from "../../core/toolCommand.ts";
import { defineCommand, withRouteOptions } from "../command.ts";
import type { RestoreContext } from "../restore/context.ts";
import { isReadableSource, type ReadRequest, readBackup } from "../restore/readBackup.ts";
import { withContext } from "../restore/withContext.ts";
import {
  endpointFlagIn,
  hasBackupFlag,
  interruptibleEtcdctlCommand,
  mayReadStdin,
  snapshotFileIn,
} from "../ssh/etcdctl.ts";
import { sshSession } from "../ssh/session.ts";
import { err } from "../terminal.ts";

export const etcdctl = defineCommand({
  name: "etcdctl",
  summary: "run etcdctl on a controller",
  description: `Runs etcdctl on a controller, with its endpoint and certificates filled in. The options below must come first; everything after them is passed to etcdctl. Your own --endpoints replaces the default, which is that controller's member. Files, such as that of \`snapshot save\`, are on the controller.

With --backup, etcdctl runs on a temporary copy of that backup, which cannot reach the cluster. One controller has to answer, but etcd may be down. Your own gcloud login lists the bucket, and lets the controllers read it until the copy is ready. The copy is removed when etcdctl ends, or after an hour. See docs/operate/restore.md#the-data-is-wrong.

Exit code: etcdctl's own, 255 if ssh failed, 2 if the stack could not be read or the backup could not be opened.`,
  flags: (line) =>
    withRouteOptions(line)
      .option(
        "--on <controller>",
        "the controller to run it on (default: the first one that has a VM, or a follower with --backup)",
      )
      .option("--backup <source>", "read a backup instead of the cluster: latest, or a gs:// address", source)
      .argument("<command...>", "such as: member list -w table")
      .allowUnknownOption()
      .passThroughOptions(),
  async run(options, [words]) {
    if (hasBackupFlag(words))
      throw new Error("nothing was run: --backup must come before etcdctl's own command and flags");
    if (options.backup !== undefined)
      return runOnBackup({ source: options.backup, on: options.on, words }, options);
    return sshSession(options, options.on, [interruptibleEtcdctlCommand(words)], {
      stdin: mayReadStdin(words) ? "inherit" : "ignore",
      onSuccess(controller) {
        const file = snapshotFileIn(words);
        if (file) err(`${printable(snapshotNotice(file, controller, options))}\n`);
      },
    });
  },
});

/** An empty value usually comes from an unset shell variable, and must not fall back to the live cluster. */
function source(text: string): string {
  if (isReadableSource(text)) return text;
  throw new InvalidArgumentError(
    "Give `latest`, or an address that `backup list` shows: gs://BUCKET/TIME-CONTROLLER-VERSION.db.",
  );
}

function runOnBackup(request: ReadRequest, target: Target & Route): Promise<number> {
  const flag = endpointFlagIn(request.words);
  if (flag) throw new Error(`--${flag} cannot be used with --backup, whose only endpoint is the copy`);
  if (snapshotFileIn(request.words))
    throw new Error(
      "`snapshot save` cannot be used with --backup. To download a backup, run `gcloud storage cp ADDRESS FILE`",
    );
  const { stdout, stderr } = process;
  const stdin = mayReadStdin(request.words) ? process.stdin : undefined;
  const read = (context: RestoreContext) => readBackup(request, { stdin, stdout, stderr }, context);
  return withContext({ ...target, grant: true }, read, { outside: true });
}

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
