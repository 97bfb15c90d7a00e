import * as pulumi from "@pulumi/pulumi";
import { contentHash } from "../../core/controller/contentHash.ts";
import { parsePhase } from "../../core/controller/phases.ts";
import { ownStack } from "../engine/stackName.ts";
import { COMPUTE_API, type Location } from "./location.ts";

// What the providers would compute for a cluster's resources, and for those that a program usually passes to it.

type Resource = pulumi.runtime.MockResourceArgs & { readonly location: Location };
type Outputs = pulumi.runtime.MockResourceResult["state"];

/** From a range that is reserved for documentation. */
const PUBLIC_ADDRESS = "203.0.113.1";
const HOUR_MS = 3_600_000;

/** Mocks usually make up an ID such as `NAME_id`, which a setting that takes a resource's path would refuse. */
export function idOf(resource: Resource, given: string | undefined): string {
  if (given?.startsWith("projects/")) return given;
  return resource.id || pathOf(resource) || given || `${resource.name}_id`;
}

function pathOf({ type, name: logicalName, inputs, location }: Resource): string | undefined {
  const { name = logicalName } = inputs;
  const { project, region, zone } = location;
  switch (type) {
    case "gcp:compute/disk:Disk":
      return `projects/${project}/zones/${zone}/disks/${name}`;
    case "gcp:compute/image:Image":
      return `projects/${project}/global/images/${name}`;
    case "gcp:compute/network:Network":
      return `projects/${project}/global/networks/${name}`;
    case "gcp:compute/subnetwork:Subnetwork":
      return `projects/${project}/regions/${region}/subnetworks/${name}`;
    case "gcp:kms/keyRing:KeyRing":
      return `projects/${project}/locations/${inputs.location}/keyRings/${name}`;
    case "gcp:kms/cryptoKey:CryptoKey":
      return `${inputs.keyRing}/cryptoKeys/${name}`;
    default:
      return undefined;
  }
}

/** The outputs that apply unless the resource's inputs or the test's own mocks have them. */
export function defaultOutputs(resource: Resource): Outputs {
  const { type, name, inputs } = resource;
  if (type.startsWith("gcp:")) return googleOutputs(resource);
  switch (type) {
    case "command:remote:Command":
      return { stdout: "", stderr: "" };
    case "pulumi:index:Stash":
      return { output: inputs.input };
    case "pulumi:pulumi:StackReference":
      return { outputs: {} };
    case "tls:index/certRequest:CertRequest":
      return { certRequestPem: mockPem("CERTIFICATE REQUEST", name) };
    case "tls:index/locallySignedCert:LocallySignedCert":
    case "tls:index/selfSignedCert:SelfSignedCert":
      return {
        certPem: mockPem("CERTIFICATE", name),
        validityEndTime: new Date(Date.now() + inputs.validityPeriodHours * HOUR_MS).toISOString(),
      };
    case "tls:index/privateKey:PrivateKey":
      return {
        privateKeyPem: pulumi.secret(mockPem("PRIVATE KEY", name)),
        privateKeyOpenssh: pulumi.secret(mockPem("OPENSSH PRIVATE KEY", name)),
        publicKeyOpenssh: `ssh-ed25519 ${Buffer.from(name).toString("base64")}\n`,
      };
    default:
      return {};
  }
}

/** A placeholder with the form that `readEtcdStack` checks. */
function mockPem(label: string, name: string): string {
  return `-----BEGIN ${label}-----\nmock of ${name}\n-----END ${label}-----\n`;
}

function googleOutputs(resource: Resource): Outputs {
  const { type, name, inputs } = resource;
  // A resource that is only read has an ID instead of inputs.
  const path = resource.id || pathOf(resource);
  const project = inputs.project ?? /projects\/([^/]+)/.exec(path ?? "")?.[1] ?? resource.location.project;
  const common = { name, project, selfLink: path && COMPUTE_API + path };
  switch (type) {
    case "gcp:compute/address:Address":
      return { ...common, address: PUBLIC_ADDRESS };
    case "gcp:compute/disk:Disk":
      return { ...common, creationTimestamp: new Date().toISOString() };
    case "gcp:compute/instance:Instance":
      return { ...common, instanceId: BigInt(`0x${contentHash([name])}`).toString() };
    case "gcp:compute/subnetwork:Subnetwork":
      return {
        ...common,
        region: /regions\/([^/]+)/.exec(path ?? "")?.[1],
        network: `${COMPUTE_API}projects/${project}/global/networks/mock-network`,
      };
    case "gcp:serviceaccount/account:Account":
      return { ...common, email: `${inputs.accountId ?? name}@${project}.iam.gserviceaccount.com` };
    case "gcp:storage/bucket:Bucket":
      return { ...common, url: `gs://${inputs.name ?? (resource.id || name)}` };
    default:
      return common;
  }
}

/** The outputs that a test's answer for all Commands, or for all stack references, must not replace. */
export function requiredOutputs({ type, name, inputs }: Resource): Outputs {
  // A new stack has no outputs of an earlier run.
  if (type === "pulumi:pulumi:StackReference" && inputs.name === ownStack()) return { outputs: {} };
  if (type !== "command:remote:Command" || !name.endsWith("-membership")) return {};
  const members = parsePhase("membership", inputs.create ?? "")?.members;
  return members ? { stdout: members.split(",").map(memberLine).join("\n") } : {};
}

/** What `etcdctl member list` prints for a member that is given as `NAME=PEER_URL`. */
function memberLine(member: string): string {
  const [name = "", peerUrl = ""] = member.split("=");
  return `${contentHash([member])}, started, ${name}, ${peerUrl}, ${peerUrl.replace(/:2380$/, ":2379")}, false`;
}
