import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse, parseDocument } from "yaml";
import { NEW_IMAGE } from "../../../cli/init/goal/goal.ts";
import { SHIPPED_STACKS } from "../../stacks/index.ts";
import type { Backups } from "./backups.ts";
import { CLIENTS_MAY_REACH } from "./cluster.ts";
import type { Lab } from "./lab.ts";
import { sumOf } from "./releasedProgram.ts";

/**
 * Boots the lab, and gives its stack every setting of the shipped Pulumi.prod.yaml, with a backup bucket. It adds only
 * what the lab needs: its endpoints, the checksum of its etcd build, and the address of the test's clients.
 */
export async function bootAsProduction(lab: Lab, backups: Backups): Promise<void> {
  const { config } = parse(readFileSync(join(SHIPPED_STACKS, "Pulumi.prod.yaml"), "utf8"));
  await backups.boot();
  // The real gcloud takes over a second to open each tunnel. tests/e2e/prodStack.test.ts has a test that keeps that delay.
  await lab.setTunnels({ startMs: 0 });
  await lab.set({
    ...CLIENTS_MAY_REACH,
    ...sumOf(config["etcd-on-gce:etcdVersion"]),
    backupBucket: backups.bucket,
  });
  const file = parseDocument(lab.settings());
  for (const [name, value] of Object.entries(config)) file.setIn(["config", name], value);
  lab.putSettings(file.toString({ lineWidth: 0 }));
}

/** Does what `init --backup-bucket` does for a new stack, because `init` needs more of Google Cloud than the lab has. */
export async function prepareLikeInit(lab: Lab): Promise<void> {
  const account = await lab.api("POST", "../../../../iam/v1/projects/etcd-lab/serviceAccounts", {
    accountId: "etcd-controller",
    serviceAccount: {},
  });
  await lab.set({
    serviceAccountEmail: (account as { email: string }).email,
    image: NEW_IMAGE,
  });
}
