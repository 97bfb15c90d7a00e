import { runRestore } from "../../cli/restore/run.ts";
import { captureOutput } from "../captureOutput.ts";
import { NOW } from "../unit/cli/health/evidence.ts";
import { World } from "../unit/cli/restore/world.ts";
import { BACKUPS, BUCKET, MEMBER, VERSION } from "./cluster.ts";

/** What the operator reads before confirming. */
export async function restoreQuestion(): Promise<string> {
  const members = BACKUPS.map((last) => ({ ...MEMBER, backups: { ...MEMBER.backups, last } }));
  const world = new World(...members);
  world.deployed.etcdVersion = VERSION;
  world.declared.etcdVersion = VERSION;
  world.backupBucket = BUCKET;
  world.objects = [...BACKUPS];
  const { stdout } = await captureOutput(async () =>
    runRestore("latest", { ...(await world.operator.context({ stack: "prod" })), now: NOW }),
  );
  return stdout.replace(/^Restored .*/ms, "");
}
