import { Cluster, controllers } from "./cluster.ts";
import type { Lab } from "./lab.ts";

/** The resource types whose replacement a user would notice or pay for. */
const LASTING = /^(gcp:compute\/(instance|disk|address|network|subnetwork):|gcp:serviceaccount\/|tls:)/;

/** Returns everything that must stay the same when a three-member cluster is taken over. */
export async function lastingParts(lab: Lab) {
  const cluster = new Cluster(lab);
  const { deployment } = JSON.parse(await lab.plainState()) as {
    deployment: { resources: { type: string; id: string; created: string }[] };
  };
  return {
    pids: await cluster.pids(controllers(3)),
    clusterId: await cluster.clusterId(),
    members: await cluster.memberIds(),
    resources: deployment.resources
      .filter(({ type }) => LASTING.test(type))
      .map(({ type, id, created }) => `${type} ${id} ${created}`)
      .sort(),
  };
}
