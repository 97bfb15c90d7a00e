import { join } from "node:path";
import { read } from "../repository.ts";

const page = read("docs/operate/security.md");
const [up = "", preview = ""] = page.split(/## What a preview calls|## On the backup bucket/);
const permissionsIn = (text: string) =>
  new Set(
    [...text.matchAll(/`((?:compute|iam|iap|storage|cloudkms|serviceusage)\.\w+\.\w+)`/g)].map(
      ([, p = ""]) => p,
    ),
  );

interface Call {
  readonly method?: string;
  readonly path?: string;
  readonly requests?: readonly Call[];
}

const CASES = "lab/tests/conformance/cases";
/** The recorded API calls of Google's provider. */
const recorded = ["gcp-requests.jsonl", "gcp-next.jsonl"].flatMap((file) =>
  read(join(CASES, file))
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line) as Call)
    .flatMap((line) => line.requests ?? [line])
    .flatMap(({ method, path }) => (method && path ? [permissionOf(method, path)] : [])),
);

/** Further instance calls that the provider makes when other settings change, according to its source. */
const sent = [
  "attachDisk",
  "deleteAccessConfig",
  "detachDisk",
  "setMetadata",
  "setSecurityPolicy",
  "setServiceAccount",
  "setTags",
  // To start a VM whose disks have a KMS key.
  "startWithEncryptionKey",
  // To change canIpForward.
  "update",
  "updateShieldedInstanceConfig",
].map((verb) => `compute.instances.${verb}`);

/** What a call needs beside its own permission, by https://cloud.google.com/compute/docs/reference/rest/v1. */
const BESIDE: Readonly<Record<string, readonly string[]>> = {
  "compute.addresses.create": ["compute.addresses.createInternal", "compute.subnetworks.use"],
  "compute.addresses.delete": ["compute.addresses.deleteInternal"],
  "compute.firewalls.create": ["compute.networks.updatePolicy"],
  "compute.instances.addAccessConfig": ["compute.addresses.use", "compute.subnetworks.useExternalIp"],
  "compute.instances.create": [
    "compute.addresses.useInternal",
    "compute.disks.use",
    "compute.images.useReadOnly",
    "compute.instances.setTags",
    "iam.serviceAccounts.actAs",
  ],
  "compute.disks.create": [
    "compute.globalOperations.get",
    "compute.regionOperations.get",
    "compute.zoneOperations.get",
  ],
  // The provider reads this when it starts.
  "compute.machineTypes.list": ["compute.regions.list"],
};
/**
 * What the engine itself needs: see https://www.pulumi.com/docs/iac/concepts/state-and-backends/ and its secrets
 * providers.
 */
const ENGINE = [
  "cloudkms.cryptoKeyVersions.useToDecrypt",
  "cloudkms.cryptoKeyVersions.useToEncrypt",
  "storage.objects.create",
  "storage.objects.delete",
  "storage.objects.get",
  "storage.objects.list",
];

/** What `gcloud compute start-iap-tunnel` needs. */
const TUNNEL = "iap.tunnelInstances.accessViaIAP";

/** The permission that Google names after the call itself. */
function permissionOf(method: string, path: string): string {
  const [, api, place = ""] = /^\/(compute|iam)\/v1\/projects\/[^/]+\/(.*?)(\?.*)?$/.exec(path) ?? [];
  const [collection = "", name, verb] = place.replace(/^(global|(zones|regions)\/[^/]+)\//, "").split("/");
  if (name === "family") return `${api}.${collection}.getFromFamily`;
  const own = { POST: name ? verb : "create", GET: name ? "get" : "list", DELETE: "delete", PATCH: "update" };
  return `${api}.${collection}.${own[method as keyof typeof own]}`;
}

// The recordings do not include reading a VM's console, listing zones, expanding a subnet or changing its flow logs.
const called = new Set([
  ...recorded,
  ...sent,
  "compute.instances.getSerialPortOutput",
  "compute.subnetworks.expandIpCidrRange",
  "compute.subnetworks.update",
  "compute.zones.list",
]);

test("the page names what each recorded call needs, and nothing else", () => {
  const beside = Object.entries(BESIDE).flatMap(([call, more]) => (called.has(call) ? more : []));
  expect([...permissionsIn(up)].sort()).toEqual(
    [...new Set([...called, ...beside, ...ENGINE, TUNNEL])].sort(),
  );
});

test("a preview's permissions are a read-only subset of those", () => {
  for (const permission of permissionsIn(preview)) {
    expect(permissionsIn(up)).toContain(permission);
    expect(permission).toMatch(/\.(get|list|getFromFamily|getSerialPortOutput|useToDecrypt)$/);
  }
});
