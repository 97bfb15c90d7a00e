import { backupsIn } from "../../cli/backups/storage";
import { renderBackups } from "../../cli/commands/backup";
import { dryRunRestore } from "../../cli/restore/dryRun";
import { runRestore } from "../../cli/restore/run";
import { captureOutput } from "../captureOutput";
import { NOW } from "../unit/cli/health/evidence";
import { World } from "../unit/cli/restore/world";
import { BACKUPS, BUCKET, MEMBER, VERSION } from "./cluster";

export function backupList(): string {
  const listing = BACKUPS.map((address) => `${MEMBER.sizeBytes}  time  ${address}`).join("\n");
  return renderBackups(BUCKET, backupsIn(listing), NOW);
}

async function outputOf(command: typeof runRestore): Promise<string> {
  const members = BACKUPS.map((last) => ({ ...MEMBER, backups: { ...MEMBER.backups, last } }));
  const world = new World(...members);
  world.deployed.etcdVersion = VERSION;
  world.declared.etcdVersion = VERSION;
  world.backupBucket = BUCKET;
  world.objects = [...BACKUPS];
  // A snapshot is the database followed by its SHA-256.
  world.backupBytes = MEMBER.sizeBytes + 32;
  world.backupContents = { revision: MEMBER.revision - 9_140, sizeBytes: MEMBER.sizeBytes, keys: 18_342 };
  const { stdout } = await captureOutput(async () =>
    command("latest", { ...(await world.operator.context({ stack: "prod" })), now: NOW }),
  );
  return stdout;
}

export function restoreDryRun(): Promise<string> {
  return outputOf(dryRunRestore);
}

/** What the operator reads before confirming. */
export async function restoreQuestion(): Promise<string> {
  return (await outputOf(runRestore)).replace(/^Restored .*/ms, "");
}
