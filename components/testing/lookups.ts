import * as pulumi from "@pulumi/pulumi";
import { controllersOf, prefixed } from "../../core/etcd/topology";
import { dataDiskName } from "../../core/plan/vmShape";
import type { Settings } from "../../core/settings";

// What Google Cloud answers when a cluster is about to be created in a new project.

type Call = pulumi.runtime.MockCallArgs;

/** The Google Cloud project of the mocked resources. */
export function mockProject(): string {
  return new pulumi.Config("gcp").get("project") ?? "mock-project";
}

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

/** Says that whatever the settings name exists and fits. Undefined for a function that no cluster calls. */
export function defaultAnswer({ token }: Call): pulumi.runtime.MockCallResult | undefined {
  switch (token) {
    case "gcp:compute/getImage:getImage":
      return { diskSizeGb: 10 };
    case "gcp:compute/getMachineTypes:getMachineTypes":
      return { machineTypes: [{ name: "mock-machine-type" }] };
    case "gcp:compute/getSubnetwork:getSubnetwork":
      // This range contains the `subnetCidr` of every cluster, even if several share the subnet.
      return { ipCidrRange: "0.0.0.0/0" };
    case "gcp:organizations/getClientConfig:getClientConfig":
      return { project: mockProject() };
    case "gcp:serviceaccount/getAccount:getAccount":
      return { uniqueId: "100000000000000000000", disabled: false };
    default:
      return undefined;
  }
}
