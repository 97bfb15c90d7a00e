import { InvalidArgumentError, Option } from "@commander-js/extra-typings";
import { formatVersion, parseVersion } from "../../core/etcd/version.ts";
import type { Target } from "../../core/toolCommand.ts";
import { bucketOption } from "../backups/bucketOption.ts";
import { defineCommand, localPath, withRouteOptions, yesOption } from "../command.ts";
import { abortRestore } from "../restore/abort.ts";
import { dryRunRestore } from "../restore/dryRun.ts";
import { argumentToContinue, runRestore } from "../restore/run.ts";
import { withContext } from "../restore/withContext.ts";
import { announceStack, exportEncrypted } from "../stack/index.ts";
import { keyWarning } from "../stack/secretsKey.ts";
import { err } from "../terminal.ts";

export const restore = defineCommand({
  name: "restore",
  summary: "replace the cluster's data with a backup, a survivor's data or a file",
  description: `Replaces the data of all members. It says what will be lost and what else would change, and asks first. Then it checks the backup while etcd still serves, and sets restoreFrom in the stack's configuration. Only then does it stop etcd and run \`pulumi up --refresh\`. It ends by reading and writing a key. If it is interrupted, run the same command again, or use --continue or --abort.

The source is one of these, best first:
  controller-N  a surviving member, after the quorum is lost
  latest        this cluster's newest backup in the bucket
  gs://...      a backup that \`backup list\` shows
  FILE          a snapshot or database file on this machine

It uses your own gcloud login for the bucket. See docs/operate/restore.md.

Exit code: 0 if the cluster was restored and can be used, or the dry run or the abort succeeded. Anything else if not.`,
  failureCode: 1,
  flags: (line) =>
    withRouteOptions(line)
      .argument("[source]", "controller-N, latest, a gs:// address or a file", localPath)
      .addOption(yesOption())
      .option("--dry-run", "test the backup on one controller, and leave the cluster running")
      .addOption(
        new Option("--continue", "continue the restore in progress, from any checkout").conflicts("abort"),
      )
      .addOption(
        new Option(
          "--abort",
          "undo the restore in progress, and start the members on their old data",
        ).conflicts("dryRun"),
      )
      .option("--verbose", "show Pulumi's output")
      .option("--ignore-survivors", "restore even though a member or a data disk may have newer data")
      .option(
        "--allow-deletions",
        "also apply undeployed changes that delete a VM, a disk or a resource outside the cluster",
      )
      .option("--again", "restore a backup that has already been restored")
      .addOption(bucketOption("where to look for `latest`, or to upload a survivor's data or a file"))
      .option("--bucket-project <project>", "the project that must own --bucket before anything is uploaded")
      .option(
        "--etcd-version <version>",
        "the etcd release that wrote FILE (default: read from the file)",
        version,
      )
      .option("--no-grant", "do not change the bucket's IAM policy; the controllers can already read it")
      .option(
        "--config-key <key>",
        "the configuration key that your program passes as restoreFrom (default: restoreFrom)",
      ),
  async run(options, [source]) {
    if ((source === undefined) !== Boolean(options.continue || options.abort))
      throw new Error(
        "give exactly one of a source, --continue and --abort; `restore --help` lists the sources",
      );
    checkStack(options, source !== undefined);
    await withContext(options, (context) =>
      options.abort
        ? abortRestore(context)
        : (options.dryRun ? dryRunRestore : runRestore)(source ?? argumentToContinue(context), context),
    );
    return 0;
  },
});

/** A restore runs Pulumi, which re-encrypts the state. One that has begun may have stopped etcd, so it is not held up. */
function checkStack(target: Target, isNewRestore: boolean): void {
  const exported = exportEncrypted(target);
  announceStack(exported, target);
  const warning = keyWarning(exported, target);
  if (!warning) return;
  if (isNewRestore) throw new Error(`nothing was changed. ${warning}`);
  err(`warning: ${warning}\n`);
}

function version(text: string): string {
  const parsed = parseVersion(text);
  if (!parsed) throw new InvalidArgumentError("Give a release, such as 3.5.21.");
  return formatVersion(parsed);
}
