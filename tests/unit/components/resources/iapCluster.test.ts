import { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";
import { EtcdCluster } from "../../../../components/etcdCluster.ts";
import type { ControllerVm } from "../../../../components/resources/controllerVm.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { build } from "../build.ts";
import { type Graph, graphOf } from "../mocks.ts";

jest.mock("../../../../components/resources/iapTunnel", () => ({
  requireGcloud: () => undefined,
  throughIap: (slot: number) => ({ host: "127.0.0.1", port: 20_000 + slot }),
}));

const connectionOf = (graph: Graph, name: string) =>
  (graph.one(name).inputs.connection as { value: Record<string, unknown> }).value;

test("with sshReach iap, each controller has a local port and no public address", async () => {
  const graph = await build({ sshReach: "iap" }, {});
  for (const phase of ["install", "bootstrap", "converge"])
    expect(connectionOf(graph, `member-1-${phase}`)).toMatchObject({
      host: "127.0.0.1",
      port: 20_001,
      hostKey: "ssh-ed25519 PUBLIC(controller-1-host-key)",
    });
  expect(connectionOf(graph, "etcd-membership")).toMatchObject({ port: 20_000 });
  expect([graph.byType(":Address").length, graph.byType(":RouterNat").length]).toEqual([3, 1]);
});

test("sshAccess exports the controllers' addresses and IAP targets", async () => {
  const { exported } = await graphOf(() =>
    new EtcdCluster("etcd", { ...REQUIRED, sshReach: "iap", exportSshAccess: true }).outputs(),
  );
  const { sshAccess } = exported as { sshAccess: pulumi.Output<unknown[]> };
  const [first] = await new Promise<unknown[]>((resolve) => void sshAccess.apply(resolve));
  expect(first).toMatchObject({
    name: "controller-0",
    connection: { host: "10.240.0.10", port: 22, user: "etcd-deploy" },
    iap: { name: "controller-0", zone: "us-west1-a" },
  });
});

test("a program's own Command shares the tunnel of the controller's phases", async () => {
  const graph = await graphOf(() => {
    const cluster = new EtcdCluster("etcd", { ...REQUIRED, sshReach: "iap", exportSshAccess: true });
    const { connection } = cluster.vms[1] as ControllerVm;
    new remote.Command("own", { connection, create: "hostname" }, { dependsOn: [cluster] });
    return cluster.outputs();
  });
  expect(connectionOf(graph, "own")).toEqual(connectionOf(graph, "member-1-converge"));
  expect(graph.optionsOf("own").dependencies).toEqual(
    expect.arrayContaining(["controller-1", "etcd-membership"]),
  );
});
