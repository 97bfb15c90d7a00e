import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import { FINGERPRINT_KEY } from "../../../../core/plan/vmShape.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { cloudOf, marksOf, outputsOf } from "../build.ts";
import { type Cloud, graphOf } from "../mocks.ts";

async function scriptOf(outputs?: Record<string, unknown>, cloud?: Cloud): Promise<unknown> {
  const graph = await graphOf(() => new EtcdCluster("etcd", REQUIRED), outputs, cloud);
  const { inputs } = graph.one("controller-1");
  expect(JSON.stringify(inputs)).not.toContain("SSHKEY(");
  // The mocks mark a whole input as secret if any part of it is.
  return pulumi.runtime.isRpcSecret(inputs.metadata) ? "secret" : "plain";
}

test("the startup script of a new or a running VM has no private key, and is not a secret", async () => {
  expect([await scriptOf(), await scriptOf(outputsOf(), cloudOf())]).toEqual(["plain", "plain"]);
});

test("it stays a secret while a failed update could return the script of format f8d4cd7d", async () => {
  const oldVm = cloudOf({}, { metadata: { [FINGERPRINT_KEY]: marksOf()["controller-1"] } });
  const oldOutputs = { ...outputsOf(), convergedMembers: {} };
  expect([await scriptOf(outputsOf(), oldVm), await scriptOf(oldOutputs, cloudOf())]).toEqual([
    "secret",
    "secret",
  ]);
});
