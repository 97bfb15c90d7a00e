import { TYPES } from "../../../../cli/guard/changes.ts";
import { judgePreview } from "../../../../cli/guard/judge.ts";
import { type PreviewStep, UNKNOWN_VALUE } from "../../../../cli/guard/preview.ts";
import { renderTerminal } from "../../../../cli/guard/terminal.ts";
import { type Inputs, ownStep, preview, stack, step } from "./steps.ts";

// The resources that a team has added to the program.

const BUCKET = "gcp:storage/bucket:Bucket";
const NETWORK = "projects/p/global/networks/vpc";
const SAFE = /^etcd preview guard: dev\n✓ Safe\.\n/;

function screen(...steps: PreviewStep[]): string {
  const first = stack();
  Object.assign(first.oldState?.outputs ?? {}, {
    networkSelfLink: `https://www.googleapis.com/compute/v1/${NETWORK}`,
    endpoints: ["https://10.240.0.10:2379"],
    settings: { networkTags: ["monitored"] },
  });
  return renderTerminal(judgePreview(preview([first, ...steps])), { isColoured: false });
}

const replaced = (type: string, inputs: Inputs, replaceReasons = Object.keys(inputs)) => ({
  ...ownStep("replace", type, "mine", inputs),
  replaceReasons,
});

describe("a loss", () => {
  test("of two control-plane VMs asks for a second look, and names them", () => {
    expect(screen(ownStep("delete", TYPES.vm, "cp-0"), ownStep("delete", TYPES.vm, "cp-1"))).toBe(
      `etcd preview guard: dev
! Take a second look: this run deletes or replaces resources outside the cluster.
  - cp-0 (Instance) is deleted
  - cp-1 (Instance) is deleted
2 resources change: - cp-0, - cp-1
`,
    );
  });

  test.each([
    ["has the cluster as its parent", `${TYPES.cluster}$${TYPES.vm}::mine`],
    ["is named like a controller", `${TYPES.vm}::k8s-controller-0`],
  ])("of a VM that %s does too", (_, end) => {
    const deletion = { ...ownStep("delete", TYPES.vm, "mine"), urn: `urn:pulumi:dev::etcd-on-gce::${end}` };
    expect(screen(deletion)).toContain(
      "! Take a second look: this run deletes or replaces resources outside",
    );
  });

  const SCRIPT = { metadataStartupScript: UNKNOWN_VALUE };
  const RENEWAL = step("replace", "ca", "etcd-pki-etcd-client");

  test.each<[string, PreviewStep[]]>([
    ["a bucket gets another name", [replaced(BUCKET, { name: "other" })]],
    ["it also has an unknown label", [replaced(BUCKET, { name: "other", labels: UNKNOWN_VALUE }, ["name"])]],
    ["a flag asks for it", [replaced(BUCKET, { name: "same" }, [])]],
    ["a VM moves, and its script is unknown", [replaced(TYPES.vm, { ...SCRIPT, zone: "us-west1-b" })]],
    ["a VM's script has a certificate that is renewed", [RENEWAL, replaced(TYPES.vm, SCRIPT)]],
    [
      "a database gets a key that this run creates",
      [
        ownStep("create", "gcp:kms/cryptoKey:CryptoKey", "key"),
        replaced("gcp:sql/databaseInstance:DatabaseInstance", { encryptionKeyName: UNKNOWN_VALUE }),
      ],
    ],
    [
      "a regional disk's key is unknown",
      [replaced("gcp:compute/regionDisk:RegionDisk", { key: UNKNOWN_VALUE })],
    ],
    ["a tainted VM has an unknown input", [{ ...replaced(TYPES.vm, SCRIPT, []), oldState: { taint: true } }]],
    ["a disk's size is unknown", [replaced(TYPES.disk, { size: UNKNOWN_VALUE })]],
  ])("is a replacement where %s", (_, steps) => {
    expect(screen(...steps)).toMatch(/\n! Take a second look: .*\n {2}- mine \(\w+\) is replaced\n/);
  });

  test.each<[string, PreviewStep[]]>([
    ["a new VM", [ownStep("create", TYPES.vm, "mine")]],
    ["an update", [ownStep("update", TYPES.vm, "mine")]],
    ["a provider", [ownStep("delete", "pulumi:providers:gcp", "default_9_35_0")]],
    ["a Command", [ownStep("delete", "command:remote:Command", "mine")]],
    ["a certificate", [replaced("tls:index/locallySignedCert:LocallySignedCert", { caCertPem: "new" })]],
    [
      "a VM that is retained",
      [{ ...ownStep("delete", TYPES.vm, "mine"), oldState: { retainOnDelete: true } }],
    ],
    [
      "a VM whose script is unknown only because the phases run",
      [step("update", "stash", "etcd-protection"), replaced(TYPES.vm, SCRIPT)],
    ],
    [
      "a copy of a renewed certificate",
      [RENEWAL, replaced("gcp:x/version:Version", { data: UNKNOWN_VALUE })],
    ],
    ["one of the cluster's own rules", [step("delete", "firewall", "etcd-network-metrics")]],
  ])("is not %s", (_, steps) => {
    expect(screen(...steps)).toMatch(SAFE);
  });
});

describe("a firewall rule", () => {
  const INTERNAL = { network: "vpc", allows: [{ protocol: "tcp" }], sourceRanges: ["10.240.0.0/24"] };
  const rule = (inputs: Inputs) => ownStep("create", TYPES.firewall, "mine", { ...INTERNAL, ...inputs });
  const edited = (inputs: Inputs) => ({ ...rule(inputs), op: "update", oldState: { inputs: INTERNAL } });

  test("without target tags asks for a second look", () => {
    expect(screen(rule({}))).toBe(
      `etcd preview guard: dev
! Take a second look: this run opens etcd's ports with a firewall rule outside the cluster.
  - mine opens the controllers' ports 2379, 2380 and 2381 to more sources. Unless you intend that, give it target tags that only your own VMs have
1 resource changes: + mine
`,
    );
  });

  test.each<[string, PreviewStep]>([
    ["has the controllers' tag", rule({ targetTags: ["worker", "controller"] })],
    ["has the tag that all clusters have", rule({ targetTags: ["kubernetes-the-hard-way"] })],
    ["has one of networkTags", rule({ targetTags: ["monitored"] })],
    ["has tags that the preview hides", rule({ targetTags: "[secret]" })],
    ["has their account", rule({ targetServiceAccounts: ["etcd-controller@p.iam.gserviceaccount.com"] })],
    ["is in a network that is not known yet", rule({ network: UNKNOWN_VALUE })],
    ["admits only the metrics port", rule({ allows: [{ protocol: "tcp", ports: ["2381"] }] })],
    ["leads to a controller", rule({ destinationRanges: ["10.240.0.8/29"] })],
    ["admits a tag", rule({ sourceRanges: undefined, sourceTags: ["worker"] })],
    ["is widened", edited({ sourceRanges: ["10.240.0.0/16"] })],
  ])("that %s does too", (_, change) => {
    expect(screen(change)).toContain("! Take a second look: this run opens etcd's ports");
  });

  test.each<[string, PreviewStep]>([
    ["has the team's own tag", rule({ targetTags: ["control-plane"] })],
    ["has another account", rule({ targetServiceAccounts: ["nodes@p.iam.gserviceaccount.com"] })],
    ["is in another network", rule({ network: "projects/p/global/networks/other" })],
    ["admits other ports", rule({ allows: [{ protocol: "tcp", ports: ["22", "10250"] }] })],
    ["leads only to another VM", rule({ destinationRanges: ["10.240.0.20"] })],
    ["is for outgoing traffic", rule({ direction: "EGRESS" })],
    ["only gets a description", edited({ description: "for the nodes" })],
  ])("that %s is safe", (_, change) => {
    expect(screen(change)).toMatch(SAFE);
  });

  test("for a tag that the controllers get in the same run does too", () => {
    const tagged = { ...step("update", "vm", "controller-0"), newState: { inputs: { tags: ["scraped"] } } };
    expect(screen(tagged, rule({ targetTags: ["scraped"] }))).toContain("this run opens etcd's ports");
  });

  test("that opens the team's own port 6443 to the world gets advice about that rule", () => {
    const allows = [{ protocol: "tcp", ports: ["6443"] }];
    const text = screen(rule({ allows, sourceRanges: ["0.0.0.0/0"], targetTags: ["control-plane"] }));
    expect(text).toMatch(/Unsafe.*in this rule's sourceRanges.*--allow open-to-world:mine:6443@/s);
    expect(text).not.toMatch(/apiServerSourceRanges|podCidr/);
  });
});
