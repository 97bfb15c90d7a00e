import { filledIn, manualBlock } from "../../manual/blocks.ts";
import { addressOf } from "./cluster.ts";
import type { Lab } from "./lab.ts";
import { commandsOf, wordsOf } from "./page.ts";
import { mustType } from "./typePage.ts";

export const RESTORE_DB = "/mnt/disks/etcd/restore.db";
const OPERATOR_STOPS_ALL = "a restore stops every member";

/** Takes a snapshot with the commands in restore.md, and returns it in base64. */
export async function takeSnapshot(lab: Lab): Promise<string> {
  const save = manualBlock("snapshot-by-hand");
  await lab.onHost("controller-0", "bash", "-c", `cd /root && ${save}`);
  return lab.onHost("controller-0", "base64", "-w0", "/root/backup.db");
}

/**
 * Restores a snapshot on every controller and starts etcd, with the commands in restore.md.
 *
 * @param minor etcd's minor version. For 3.4, the commands are adapted as restore.md describes.
 * @returns the last block, which the operator runs with Pulumi afterwards.
 */
export async function restore(
  lab: Lab,
  hosts: readonly string[],
  snapshot: string,
  minor: string,
): Promise<string> {
  for (const host of hosts) {
    // Copy it in pieces, because the length of a command line is limited.
    for (const [index, piece] of (snapshot.match(/.{1,100000}/g) ?? []).entries()) {
      const into = index === 0 ? ">" : ">>";
      await lab.onHost(host, "sh", "-c", `printf %s '${piece}' ${into}/root/restore.b64`);
    }
    await lab.onHost(host, "sh", "-c", `base64 -d /root/restore.b64 >${RESTORE_DB}`);
  }
  const run = (host: string, block: string) => lab.onHost(host, "bash", "-c", `cd /root && set -e\n${block}`);
  return restoreCopies(run, hosts, minor);
}

/**
 * Like {@link restore}, for when every controller already has the snapshot.
 *
 * @param run runs a block in a controller's shell, and returns its output.
 */
export async function restoreCopies(
  run: (host: string, block: string) => Promise<string>,
  hosts: readonly string[],
  minor: string,
): Promise<string> {
  const choose = manualBlock("choose-revision");
  const cluster = hosts.map((host) => `${host}=https://${addressOf(host)}:2380`).join(",");
  const onEach = filledIn(manualBlock("restore-by-hand"), { cluster });
  const start = manualBlock("start-after-restore");
  const up = manualBlock("up-after-restore");
  const onAll = (block: string) => Promise.all(hosts.map((host) => run(host, block)));
  const revision = await run(hosts[0] ?? "", choose);
  await onAll(`${revision}\n${minor === "3.4" ? as34(onEach) : onEach}`);
  await onAll(start);
  return up;
}

const as34 = (block: string) =>
  block.replaceAll("etcdutl", "etcdctl").replace(/ --bump-revision .* --mark-compacted/, "");

/**
 * Saves the data of controller-2 and restores the cluster from it, with the commands in restore.md.
 *
 * @returns what they printed.
 */
export function restoreFromSurvivor(lab: Lab, bucket: string): Promise<string> {
  const command = manualBlock("select-survivor") + manualBlock("restore-survivor");
  lab.allowsOverlappingStops(OPERATOR_STOPS_ALL);
  return mustType(lab.dir, [`${command.trim()} --bucket ${bucket} --bucket-project etcd-lab`], {
    SURVIVOR: "controller-2",
  });
}

/** Runs the documented `pulumi up` after a preview with the same flags, and returns the preview. */
export async function upAfterRestore(lab: Lab, block: string): Promise<string> {
  const [program, command, stack, , ...flags] = commandsOf(block).flatMap(wordsOf);
  expect([program, command, stack]).toEqual(["pulumi", "up", "--stack"]);
  const preview = await lab.must("pulumi", "preview", "--non-interactive", ...flags);
  await lab.mustUp({}, ...flags);
  return preview.stdout;
}
