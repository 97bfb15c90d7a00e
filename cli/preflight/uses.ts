import { controllersOf, prefixed } from "../../core/etcd/topology.ts";
import type { Settings } from "../../core/settings/index.ts";
import type { Use } from "./policies.ts";

/** The values of `compute.requireVpcFlowLogs`. Each allows one band of sampling rates, and no higher ones. */
const FLOW_LOG_LEVELS = ["ESSENTIAL", "LIGHT", "COMPREHENSIVE"];

/** What a cluster with these settings does. */
export function clusterUses(project: string, settings: Settings): Use[] {
  const { region, sshReach, subnetwork, subnetFlowLogs } = settings;
  const inProject = (path: string) => [`projects/${project}/${path}`, `under:projects/${project}`];
  const vms = controllersOf(settings).map(({ zone, name }) => inProject(`zones/${zone}/instances/${name}`));
  const subnet = inProject(
    `regions/${region}/subnetworks/${prefixed(settings.namePrefix, settings.subnetName)}`,
  );
  const imageProject = /projects\/[^/]+/.exec(settings.image)?.[0] ?? `projects/${project}`;
  const uses: (Use | false)[] = [
    !settings.osLoginServiceAccount && {
      constraint: "compute.requireOsLogin",
      forbids: "SSH keys in a VM's metadata",
      fix: "set osLoginServiceAccount. `init --os-login` creates an account for it, and sets it: docs/operate/networks-and-ssh.md#os-login",
    },
    // Assured Workloads can set this policy, and allows lifting it.
    {
      constraint: "compute.disableInstanceDataAccessApis",
      forbids: "reading a VM's console, without which a new VM cannot get its SSH host key",
      fix: "ask for an exception for this project: docs/operate/networks-and-ssh.md#host-keys",
    },
    settings.canIpForward && {
      constraint: "compute.vmCanIpForward",
      forbids: "IP forwarding",
      fix: "set canIpForward to false",
      values: vms,
    },
    sshReach === "external" && {
      constraint: "compute.vmExternalIpAccess",
      forbids: "public addresses",
      fix: "set sshReach to iap",
      values: vms,
    },
    sshReach !== "external" &&
      !subnetwork && {
        constraint: "compute.restrictCloudNATUsage",
        forbids: "Cloud NAT, which the VMs need to download etcd",
        fix: "set subnetwork to an existing subnet with a route to etcdDownloadBaseUrl, or ask for an exception",
        values: [subnet],
      },
    !subnetwork && {
      constraint: "compute.requireVpcFlowLogs",
      forbids: `a subnet with subnetFlowLogs ${subnetFlowLogs}`,
      fix: (allowed) =>
        `set subnetFlowLogs to ${(FLOW_LOG_LEVELS.find((level) => allowed.includes(level)) ?? "comprehensive").toLowerCase()}`,
      values: [[subnetFlowLogs.toUpperCase()]],
    },
    {
      constraint: "compute.trustedImageProjects",
      forbids: `images from ${imageProject}`,
      fix: "set image to an image from a trusted project",
      values: [[imageProject]],
    },
    !settings.diskKmsKey && {
      constraint: "gcp.restrictNonCmekServices",
      forbids: "disks without a customer-managed key",
      fix: "set diskKmsKey",
      values: [["compute.googleapis.com"]],
    },
    !settings.serviceAccountEmail && {
      constraint: "iam.disableServiceAccountCreation",
      forbids: "new service accounts",
      fix: "set serviceAccountEmail to an existing account",
    },
    {
      constraint: "gcp.resourceLocations",
      forbids: `resources in ${region}`,
      fix: `pass --region with a location that this shows:\ngcloud resource-manager org-policies describe gcp.resourceLocations --effective --project=${project}`,
      values: [[region, `${region}-locations`, `in:${region}-locations`]],
    },
  ];
  return uses.filter((use) => use !== false);
}

/** What creating a bucket does. @param fixWith gets the flag of `gcloud storage buckets create` that a policy requires. */
export function bucketUses(softDeleteSeconds: number, fixWith: (flag: string) => string): Use[] {
  return [
    {
      constraint: "gcp.restrictNonCmekServices",
      forbids: "buckets without a customer-managed key",
      fix: fixWith("--default-encryption-key=KEY"),
      values: [["storage.googleapis.com"]],
    },
    {
      constraint: "storage.softDeletePolicySeconds",
      forbids: `buckets with a soft-delete duration of ${softDeleteSeconds} seconds`,
      fix: ([seconds = "SECONDS"]) => fixWith(`--soft-delete-duration=${seconds}s`),
      values: [[String(softDeleteSeconds)]],
    },
    {
      constraint: "storage.retentionPolicySeconds",
      forbids: "buckets without a retention period, which would prevent overwriting and deleting objects",
      fix: "ask for an exception for this project",
      values: [["0"]],
    },
  ];
}
