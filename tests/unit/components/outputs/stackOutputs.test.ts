import { settled } from "../../../../components/engine/settled";
import { EtcdCluster, type EtcdClusterArgs } from "../../../../components/etcdCluster";
import { REQUIRED } from "../../core/settings/parsed";
import { CLOUD, graphOf } from "../mocks";

const ON_REQUEST = ["caKeyPem", "sshAccess", "metricsTargets"];

test.each<[EtcdClusterArgs, string]>([
  [{ exportCaKey: true }, "caKeyPem"],
  [{ exportSshAccess: true }, "sshAccess"],
])("%j adds %s, and none of the other optional outputs", async (args, output) => {
  const { exported } = await graphOf(() =>
    new EtcdCluster("etcd", { controllerCount: 1, etcdVersion: "3.5.33", ...args }).outputs(),
  );
  expect(Object.keys(exported as object).filter((name) => ON_REQUEST.includes(name))).toEqual([output]);
});

describe("a first run in which --target or --exclude leaves out", () => {
  const args: EtcdClusterArgs = {
    controllerCount: 1,
    etcdVersion: "3.5.33",
    sshReach: "external",
    sshSourceRanges: ["203.0.113.7/32"],
    exportSshAccess: true,
  };

  // Pulumi also leaves out whatever depends on a resource that it does not create.
  test.each([
    ["the last phase", /::etcd-membership$/],
    ["the VMs and their phases", /^command:|:Instance::/],
    ["everything but the keys and certificates", /^(command|gcp):/],
  ])("%s succeeds, with no members in its outputs", async (_, leftOut) => {
    const program = () => settled(new EtcdCluster("etcd", { ...REQUIRED, ...args }).outputs());
    const { exported } = await graphOf(program, {}, CLOUD, {
      step: ({ type, name }) => (leftOut.test(`${type}::${name}`) ? "left-out" : undefined),
    });
    expect(exported).toMatchObject({ isKnown: true, value: { members: [] } });
  });
});
