import { settled } from "../../../components/engine/settled";
import { EtcdCluster } from "../../../components/etcdCluster";
import * as declaredClusters from "../../../components/outputs/declaredClusters";
import * as requireExport from "../../../components/outputs/requireExport";
import { marksOf } from "./build";
import { graphOf } from "./mocks";

test("the deprecated getters return the SSH host and the VM's fingerprint", async () => {
  const graph = await graphOf(() => {
    const { vms, members } = new EtcdCluster("etcd");
    return settled([vms[1]?.listeningHost, members[1]?.convergedVm]);
  });
  expect(graph.exported).toEqual({ isKnown: true, value: ["10.240.0.11", marksOf()["controller-1"]] });
});

test("the deprecated method converge does not add a second Command", async () => {
  const { resources } = await graphOf(() =>
    new EtcdCluster("etcd").members[1]?.converge([], { vm: "other" }),
  );
  expect(resources.filter(({ name }) => name === "member-1-converge")).toHaveLength(1);
});

test("requireExport.ts still exports the functions that it used to define", () => {
  const { declareCluster, findClusterExports } = declaredClusters;
  expect(requireExport).toMatchObject({ declareCluster, findClusterExports });
});
