import assert from "node:assert/strict";
import { test } from "node:test";
import { EtcdCluster, runWithMocks } from "etcd-on-gce";

test("the program creates a private cluster with the team's label", async () => {
  const { vms, firewallRules, outputs } = await runWithMocks(() => import("./index.ts"), {
    config: { team: "storage" },
  });

  assert.equal(vms.length, 3);
  for (const { inputs } of vms) assert.equal(inputs.labels.team, "storage");
  assert.equal(firewallRules.length, 3);
  for (const { inputs } of firewallRules) assert.ok(!inputs.sourceRanges?.includes("0.0.0.0/0"));
  assert.equal(outputs.endpoints[0], "https://10.240.0.10:2379");
});

test("a single member is refused on a release that can lose its writes", async () => {
  const program = () => new EtcdCluster("etcd", { controllerCount: 1, etcdVersion: "3.5.4" }).outputs();

  await assert.rejects(runWithMocks(program), /3\.5\.5/);
});
