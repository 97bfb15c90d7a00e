import { EtcdCluster, type EtcdClusterArgs } from "../../../../components/etcdCluster";
import { graphOf } from "../mocks";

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
