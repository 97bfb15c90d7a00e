import { Cluster, controllers } from "./cluster";
import type { Lab } from "./lab";

/** What a user sees or pays for when it is replaced. */
const LASTING = /^(gcp:compute\/(instance|disk|address|network|subnetwork):|gcp:serviceaccount\/|tls:)/;

/** Everything that taking over a cluster of three must leave as it is. */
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
