import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster } from "../../../components/etcdCluster.ts";
import { RESERVED_METADATA_KEYS } from "../../../core/settings/vmAttributes.ts";
import { issue, makeRoot, ownCaSettings } from "../../companyPki.ts";
import { REQUIRED } from "../core/settings/parsed.ts";
import { problemsOf } from "../core/settings/problemsOf.ts";
import { build, marksOf } from "./build.ts";
import { graphOf } from "./mocks.ts";

/** The mocks get a secret, or a map that contains one, wrapped in an object. */
const unwrapped = (input: unknown) => (input as { value: unknown }).value;

describe("network tags and metadata", () => {
  const given = { networkTags: "egress-internet,allow-google-apis", vmMetadata: "enable-osconfig=TRUE" };

  test("are added to the program's own, and do not stop a VM", async () => {
    const graph = await build(given, {});
    const { tags, metadata } = graph.one("controller-1").inputs;
    expect(tags).toEqual(["kubernetes-the-hard-way", "controller", "egress-internet", "allow-google-apis"]);
    expect(unwrapped(metadata) ?? metadata).toMatchObject({ "enable-osconfig": "TRUE" });
    expect(marksOf(given)).toEqual(marksOf());
    expect(graph.questions).toEqual([]);
  });

  test("every metadata key that the program sets is reserved", async () => {
    const { metadata } = (await build()).one("controller-0").inputs;
    const keys = Object.keys((unwrapped(metadata) ?? metadata) as object);
    expect(keys).toContain("startup-script");
    expect(RESERVED_METADATA_KEYS).toEqual(expect.arrayContaining(keys));
  });

  test.each([
    [{ vmMetadata: "ssh-keys=x" }, "vmMetadata.ssh-keys: got a value; the program manages this key itself"],
    [{ vmMetadata: "Enable-OSLogin=TRUE" }, "the program manages this key itself"],
    [{ vmMetadata: "etcd-os-login-user=sa_1" }, "the program manages this key itself"],
    [{ vmMetadata: "a.b=c" }, 'vmMetadata: got "a.b"; write keys of up to 128'],
    [{ vmMetadata: `a=${"x".repeat(300_000)}` }, "vmMetadata.a: got a value; use at most 256 KB"],
    [{ vmMetadata: `a=${"x".repeat(260_000)},b=${"x".repeat(260_000)}` }, "at most 500 KB"],
    [{ networkTags: "Egress" }, 'networkTags: got "Egress"; write up to 63 lowercase letters'],
    [{ networkTags: "dev-controller", namePrefix: "dev" }, "the program sets this tag itself"],
    [{ networkTags: "a,a" }, "write each tag once"],
    [{ networkTags: Array.from({ length: 63 }, (_, n) => `t${n}`).join() }, "use at most 62 tags"],
  ])("what Compute Engine or the program cannot accept is refused (%#)", (raw, problem) => {
    expect(problemsOf(raw)).toEqual([expect.stringContaining(problem)]);
  });
});

describe("flow logs", () => {
  const subnetOf = async (...args: Parameters<typeof build>) =>
    (await build(...args)).one("etcd-network-subnet").inputs;

  test("are left out of the subnet by default, so that existing clusters do not change", async () => {
    expect(await subnetOf()).not.toHaveProperty("logConfig");
  });

  test.each([
    ["ESSENTIAL", 0.1],
    ["light", 0.5],
    ["comprehensive", 1],
  ])("%s samples %d of the flows, and changes no VM", async (subnetFlowLogs, flowSampling) => {
    expect((await subnetOf({ subnetFlowLogs })).logConfig).toEqual({ flowSampling });
    expect(marksOf({ subnetFlowLogs })).toEqual(marksOf());
  });

  test("are refused on a subnet that the program does not manage", () => {
    const subnetwork = "projects/host/regions/us-west1/subnetworks/shared";
    expect(problemsOf({ subnetwork, subnetFlowLogs: "light" })).toEqual([
      expect.stringMatching(/^subnetFlowLogs: got "light"; .*turn on flow logs on that subnet$/),
    ]);
  });
});

describe("a release in a bucket", () => {
  const inBucket = { etcdDownloadBaseUrl: "gs://releases/etcd/" };

  test("gives the VMs a read-only storage scope, after a health check", async () => {
    const graph = await build(inBucket, {});
    const { scopes } = graph.one("controller-0").inputs.serviceAccount as { scopes: string[] };
    expect(scopes.filter((scope) => scope.includes("storage"))).toEqual([
      "https://www.googleapis.com/auth/devstorage.read_only",
    ]);
    expect(graph.questions).toContain("may-stop controller-0");
    expect(graph.one("member-0-install").inputs.stdin).toContain(
      '"url": "gs://releases/etcd/v3.4.10/etcd-v3.4.10-linux-amd64.tar.gz"',
    );
  });

  test("does not change VMs that have the scope for backups", () => {
    expect(marksOf({ ...inBucket, backupBucket: "backups" })).toEqual(marksOf({ backupBucket: "backups" }));
  });

  test.each([
    "gs://",
    "gs://Releases",
    "gs://user:password@releases",
    "gs://releases/a b",
    "gs://releases//a",
  ])("%s is refused", (etcdDownloadBaseUrl) => {
    const problems = problemsOf({ etcdDownloadBaseUrl });
    expect(problems).toEqual([expect.stringContaining("write gs://BUCKET or gs://BUCKET/FOLDER")]);
    expect(problems.join()).not.toContain("password");
  });
});

describe("a user-supplied CA", () => {
  const ca = issue(makeRoot());

  test("signs every certificate with a secret key, and no CA is created", async () => {
    const graph = await build(ownCaSettings({ "ca-1": ca }));
    expect(graph.byType(":SelfSignedCert")).toEqual([]);
    const leaves = graph.byType(":LocallySignedCert");
    expect(leaves.map(({ inputs }) => [inputs.caCertPem, unwrapped(inputs.caPrivateKeyPem)])).toEqual(
      Array(5).fill([ca.cert, ca.key]),
    );
  });

  test("may have a key that is a secret output, which stays out of the settings output", async () => {
    const graph = await graphOf(() =>
      new EtcdCluster("etcd", {
        ...REQUIRED,
        caCertificates: { "ca-1": ca.cert },
        caPrivateKeys: { "ca-1": pulumi.secret(ca.key) },
      }).outputs(),
    );
    expect(unwrapped(graph.one("etcd-pki-etcd-client").inputs.caPrivateKeyPem)).toBe(ca.key);
    const { settings } = graph.exported as { settings: pulumi.Output<object> };
    const recorded = await new Promise<object>((resolve) => void settings.apply(resolve));
    expect(Object.keys(recorded)).toContain("caCertificates");
    expect(Object.keys(recorded)).not.toContain("caPrivateKeys");
  });
});

test("members' certificates get the extra DNS names, with their own number", async () => {
  const graph = await build({ memberDnsNames: "etcd.example.com,etcd-%d.example.com" });
  expect(graph.one("etcd-pki-controller-2-request").inputs.dnsNames).toEqual([
    "controller-2",
    "localhost",
    "etcd.example.com",
    "etcd-2.example.com",
  ]);
  expect(problemsOf({ memberDnsNames: "10.0.0.%d,etcd-%s.example" })).toHaveLength(2);
});

test("another KMS key replaces a data disk, even if the provider could change it in place", async () => {
  const graph = await build({ diskKmsKey: "projects/p/locations/us-west1/keyRings/r/cryptoKeys/k" });
  expect(graph.one("controller-0-data").inputs).toHaveProperty("diskEncryptionKey.kmsKeySelfLink");
  expect(graph.optionsOf("controller-0-data").replaceOnChanges).toEqual(["diskEncryptionKey.kmsKeySelfLink"]);
});
