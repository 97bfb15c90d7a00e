import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { readToolchain } from "../../lab/commands/shared/toolchain.ts";
import { issue, makeRoot } from "../companyPki.ts";
import { CLIENTS_MAY_REACH, Cluster, controllers, SEED_IDS } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { describeWithOsLogin } from "../e2e/harness/osLogin.ts";
import { mustType } from "../e2e/harness/typePage.ts";
import { expectNothingLost, startClients } from "../e2e/harness/watched.ts";

// Everything that a locked-down project requires, at once: an existing subnet without Internet access, OS Login, no
// external addresses, releases from a private bucket, the company's CA, and TLS 1.3.

describeWithOsLogin("a locked-down project", () => {
  const HOSTS = controllers(3);
  const [FROM, TO] = ["3.5.37", "3.6.18"];
  const VM_ACCOUNT = "etcd-vms@etcd-lab.iam.gserviceaccount.com";
  const POLICIES = [
    "compute.requireOsLogin",
    "compute.vmExternalIpAccess",
    "compute.restrictCloudNATUsage",
    "compute.vmCanIpForward",
    "iam.disableServiceAccountCreation",
  ];
  const ca = issue(makeRoot());
  let lab: Lab;
  let cluster: Cluster;
  let loginAccount: string;

  beforeAll(async () => {
    lab = new Lab();
    cluster = new Cluster(lab);
    await lab.must("build", "storage");
    await lab.boot();
    await lab.api("POST", "global/networks", { name: "shared", autoCreateSubnetworks: false });
    await lab.api("POST", "regions/us-west1/subnetworks", {
      name: "shared",
      network: "global/networks/shared",
      ipCidrRange: "10.240.0.0/24",
      privateIpGoogleAccess: true,
    });
    await createAccounts();
    await uploadReleases();
    for (const policy of POLICIES) await lab.must("policy", "deny", policy);
  });
  afterAll(() => lab.down());

  async function createAccounts(): Promise<void> {
    loginAccount = (await lab.must("login-account", "etcd-ssh")).stdout.trim();
    await lab.api("POST", "serviceAccounts", { accountId: "etcd-vms" });
    const members = ["user:lab", `serviceAccount:${loginAccount}`];
    await lab.api("POST", `serviceAccounts/${VM_ACCOUNT}:setIamPolicy`, {
      policy: { bindings: [{ role: "roles/iam.serviceAccountUser", members }] },
    });
  }

  async function uploadReleases(): Promise<void> {
    mkdirSync(join(lab.dir, "buckets/releases"), { recursive: true });
    for (const version of [FROM, TO]) {
      const release = `v${version}/etcd-v${version}-linux-amd64.tar.gz`;
      await mustType(lab.dir, [
        `gcloud storage cp ${join(readToolchain().mirrorDir, release)} gs://releases/etcd/${release}`,
      ]);
    }
    await mustType(lab.dir, [
      `gcloud storage buckets add-iam-policy-binding gs://releases --role=roles/storage.objectViewer --member=serviceAccount:${VM_ACCOUNT}`,
    ]);
  }

  /** Returns the response of controller-0's etcd to a client that uses at most this TLS version. */
  function healthOver(tlsVersion: string): Promise<string> {
    const tls =
      "--cacert /etc/etcd/ca.pem --cert /etc/etcd/kubernetes.pem --key /etc/etcd/kubernetes-key.pem";
    const curl = `curl -sS -m 30 ${tls} --tls-max ${tlsVersion} https://127.0.0.1:2379/health`;
    return lab.onHost("controller-0", "sh", "-c", `${curl} 2>&1 || true`);
  }

  test("one up creates the cluster through IAP", async () => {
    await lab.must("pulumi", "config", "set", "--path", "etcd-on-gce:caCertificates.ca-1", "--", ca.cert);
    await lab.must(
      "pulumi",
      "config",
      "set",
      "--path",
      "--secret",
      "etcd-on-gce:caPrivateKeys.ca-1",
      "--",
      ca.key,
    );
    await lab.mustUp({
      ...CLIENTS_MAY_REACH,
      subnetwork: "projects/etcd-lab/regions/us-west1/subnetworks/shared",
      sshReach: "iap",
      canIpForward: "false",
      serviceAccountEmail: VM_ACCOUNT,
      osLoginServiceAccount: loginAccount,
      etcdVersion: FROM,
      etcdDownloadBaseUrl: "gs://releases/etcd",
      "etcdFlags.tls-min-version": "TLS1.3",
    });
    await cluster.expectMembers(3);
    expect(await lab.outputs()).toMatchObject({ caCertPem: ca.cert, externalAddresses: [] });
  });

  test("an upgrade to the next minor version loses no write", async () => {
    const clients = await startClients(lab, { clients: 2, rate: 20 });
    await lab.mustUp({ etcdVersion: TO });
    expect(await cluster.versions(HOSTS)).toEqual([TO, TO, TO]);
    expect(lab.membersTakenDown().toSorted()).toEqual(HOSTS);
    await expectNothingLost(clients, "an upgrade in a locked-down project", { longestGapMs: 10_000 });
  });

  test("afterwards the cluster is as declared, and still requires TLS 1.3 and OS Login", async () => {
    expect(Object.values(await cluster.memberIds())).toEqual(SEED_IDS);
    await cluster.expectAsDeclared();
    expect(await healthOver("1.3")).toContain('"health":"true"');
    expect(await healthOver("1.2")).toContain("alert protocol version");
    expect((await lab.must("ssh", "controller-0", "sudo printenv SUDO_USER")).stdout).toMatch(/^sa_\d+$/);
    expect(await lab.mustUp()).toMatch(/Resources:\n +\d+ unchanged(\n|$)/);
  });
});
