import type { Backups } from "../../e2e/harness/backups.ts";
import { Cluster, controllers, zoneOf } from "../../e2e/harness/cluster.ts";
import type { Lab } from "../../e2e/harness/lab.ts";
import { commentOnPreview } from "../../e2e/harness/pullRequest.ts";
import { mustType } from "../../e2e/harness/typePage.ts";
import { manualBlock } from "../../manual/blocks.ts";

const HOSTS = controllers(3);
const UNPROTECT_VM = manualBlock("unprotect-vm");
const UNPROTECT_STATE = manualBlock("unprotect-state");
const APPLY = manualBlock("apply-unprotected");

/** Grows a protected cluster of three to five, of which only the fourth VM can be created, and reverts that. */
export function testFailedGrowth(lab: Lab, backups: Backups): void {
  const cluster = new Cluster(lab);
  let pids: string[];

  test("`status` and the guard say that the new controllers have not joined", async () => {
    pids = await cluster.pids(HOSTS);
    await lab.must("stockout", zoneOf("controller-4"));
    const failure = await lab.upRefused({ controllerCount: "5" });
    await lab.must("restock", zoneOf("controller-4"));
    expect(failure).toContain("does not have enough resources available");
    await lab.set({ controllerCount: "3" });

    const { output } = await lab.run("tool", "status");
    expect(output).toContain("3 of 3 members are healthy. controller-3 is not a member.");
    expect(output).toContain("controller-3 has not joined the cluster yet.");
    const [, comment] = await commentOnPreview(lab);
    expect(comment).toContain("No successful run has made controller-4 a member");
    expect(`${output}${comment}`).not.toMatch(/rejoin|etcd data/);
  });

  test("the steps by hand that both name remove them, and restart no member", async () => {
    await mustType(lab.dir, [UNPROTECT_VM, UNPROTECT_STATE, APPLY], {
      CONTROLLER: "controller-3",
      ZONE: zoneOf("controller-3"),
    });
    await lab.mustUp({ deletionProtection: "true" });
    expect(await cluster.pids(HOSTS)).toEqual(pids);
    await backups.retryFailed(HOSTS);
    await cluster.expectAsDeclared();
  });
}
