import * as pulumi from "@pulumi/pulumi";
import { build } from "../build.ts";
import type { Graph } from "../mocks.ts";

// Pulumi encrypts an input in the state, and hides it in a diff, only if it is marked as a secret.

const SMALL = { controllerCount: "1", etcdVersion: "3.5.33" };
const PASSWORD = "hunter2";

/** The inputs of the cluster's Commands that contain this text outside of a secret. */
function commandInputsThatShow(graph: Graph, text: string): string[] {
  const hideSecrets = (_key: string, value: unknown) => (pulumi.runtime.isRpcSecret(value) ? "" : value);
  return graph.byType(":Command").flatMap(({ name, inputs }) =>
    Object.entries(inputs)
      .filter(([, value]) => JSON.stringify(value, hideSecrets).includes(text))
      .map(([input]) => `${name}.${input}`),
  );
}

test("the Commands hold a mirror's password and the private keys only as secrets", async () => {
  const graph = await build({ ...SMALL, etcdDownloadBaseUrl: `https://user:${PASSWORD}@mirror.test/etcd` });
  for (const secret of [PASSWORD, "SSHKEY(etcd-deploy-key)", "KEY(etcd-pki-controller-0-key)"]) {
    expect(JSON.stringify(graph.byType(":Command"))).toContain(secret);
    expect(commandInputsThatShow(graph, secret)).toEqual([]);
  }
});

test("the download URL of a mirror without credentials stays readable in a diff", async () => {
  const graph = await build({ ...SMALL, etcdDownloadBaseUrl: "https://mirror.test/etcd" });
  expect(commandInputsThatShow(graph, "https://mirror.test/etcd")).toEqual(["member-0-install.stdin"]);
});
