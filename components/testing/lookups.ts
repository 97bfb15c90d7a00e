import type * as pulumi from "@pulumi/pulumi";
import { controllersOf, prefixed } from "../../core/etcd/topology.ts";
import { dataDiskName } from "../../core/plan/vmShape.ts";
import type { Settings } from "../../core/settings/index.ts";
import { COMPUTE_API, type Location } from "./location.ts";

// What Google Cloud answers when a cluster is about to be created in a new project.

type Call = pulumi.runtime.MockCallArgs;

/** Whether a call looks for a VM, a data disk or the network that one of these clusters has yet to create. */
export function isOfNewCluster({ token, inputs }: Call, clusters: readonly Settings[]): boolean {
  const controllers = clusters.flatMap(controllersOf);
  switch (token) {
    case "gcp:compute/getInstance:getInstance":
      return controllers.some(({ name }) => name === inputs.name);
    case "gcp:compute/getDisk:getDisk":
      return controllers.some(({ name }) => dataDiskName(name) === inputs.name);
    case "gcp:compute/getNetwork:getNetwork":
      return clusters.some(
        ({ subnetwork, namePrefix, networkName }) =>
          !subnetwork && prefixed(namePrefix, networkName) === inputs.name,
      );
    default:
      return false;
  }
}

/**
 * Says that whatever the settings name exists and fits, unless the program has declared it differently. Undefined for a
 * function that no cluster calls.
 *
 * @param declared the outputs of the program's resources, by ID.
 */
export function defaultAnswer(
  { token, inputs }: Call,
  { project, region }: Location,
  declared: ReadonlyMap<string, object>,
): pulumi.runtime.MockCallResult | undefined {
  const found = (id: string, defaults: object) => ({
    id,
    name: id.split("/").at(-1),
    selfLink: COMPUTE_API + id,
    ...defaults,
    ...declared.get(id),
  });
  switch (token) {
    case "gcp:compute/getImage:getImage":
      return found(`projects/${project}/global/images/${inputs.name ?? inputs.family ?? "mock-image"}`, {
        diskSizeGb: 10,
      });
    case "gcp:compute/getMachineTypes:getMachineTypes":
      return { machineTypes: [{ name: "mock-machine-type" }] };
    case "gcp:compute/getSubnetwork:getSubnetwork": {
      const id =
        inputs.selfLink?.replace(COMPUTE_API, "") ??
        `projects/${project}/regions/${region}/subnetworks/${inputs.name}`;
      // This range contains the `subnetCidr` of every cluster, even if several share the subnet.
      return found(id, { ipCidrRange: "0.0.0.0/0" });
    }
    case "gcp:compute/getZones:getZones":
      return { names: ["a", "b", "c"].map((letter) => `${inputs.region ?? region}-${letter}`) };
    case "gcp:organizations/getClientConfig:getClientConfig":
      return { project, region };
    case "gcp:serviceaccount/getAccount:getAccount":
      return { uniqueId: "100000000000000000000", disabled: false };
    default:
      return undefined;
  }
}
