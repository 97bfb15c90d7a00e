import { Cluster, controllers } from "../harness/cluster.ts";
import type { Lab } from "../harness/lab.ts";
import { expectNothingLost, startClients } from "../harness/watched.ts";
import type { Workload } from "../harness/workload.ts";

const HOSTS = controllers(3);
const CA_1_AND_2 = { "caTrusted[0]": "1", "caTrusted[1]": "2" };

/** Renews the certificates and rotates the CA while clients write. The cluster must admit the clients. */
export function testCertificates(lab: Lab): void {
  const cluster = new Cluster(lab);
  let clients: Workload;
  let memberIds: Record<string, string>;

  beforeAll(async () => {
    memberIds = await cluster.memberIds();
    clients = await startClients(lab);
  });

  /** Returns the certificates that each member serves on its client and peer ports. */
  function served(): Promise<string[]> {
    return Promise.all(
      HOSTS.flatMap((host, index) =>
        [2379, 2380].map((port) => cluster.served(host, `10.240.0.1${index}`, port)),
      ),
    );
  }

  test("a plain up renews a leaf certificate inside its renewal window, without a restart", async () => {
    const [pids, before] = [await cluster.pids(HOSTS), await served()];
    await lab.leavesEndIn(20);
    const preview = await lab.must("pulumi", "preview", "--non-interactive");
    expect(preview.output).toMatch(/LocallySignedCert etcd-pki-controller-1 replace/);
    // Without required reviewers, the weekly workflow renews certificates only with this verdict.
    expect((await lab.must("tool", "preview")).stdout).toContain("✓ Safe.");
    await lab.mustUp();
    const after = await served();
    for (const [index, certificate] of after.entries()) expect(certificate).not.toBe(before[index]);
    expect(await cluster.pids(HOSTS)).toEqual(pids);
  });

  test("the preview warns of a certificate that is nearly due for renewal, and the outputs list the expiry dates", async () => {
    await lab.leavesEndIn(50, /1/);
    const { output } = await lab.must("pulumi", "preview", "--non-interactive");
    expect(output).toMatch(
      /warning: certificate controller-1 expires in 1199 hours, .* to renew it without a restart/,
    );
    const ends = (await lab.outputs()).certificateExpiry as Record<string, string>;
    expect(Object.keys(ends).sort()).toEqual(["ca-1", "etcd-client", ...HOSTS, "kubernetes"].sort());
  });

  describe("a new CA", () => {
    const unchanged = async (act: () => Promise<void>) => {
      const before = [await cluster.pids(HOSTS), await served(), (await lab.outputs()).kubernetesCertPem];
      await act();
      expect([await cluster.pids(HOSTS), await served(), (await lab.outputs()).kubernetesCertPem]).toEqual(
        before,
      );
    };

    test.each([
      ["cannot replace the old one in one step", { "caTrusted[0]": "2", caActive: "2" }],
      ["does not sign before every member trusts it", { ...CA_1_AND_2, caActive: "2" }],
    ])("%s", (_what, settings) =>
      unchanged(async () => {
        const output = await lab.upRefused(settings);
        expect(output).toContain("the next step is caTrusted [1,2] and caActive 1");
      }),
    );

    test("is first added to the trusted CAs, with a rolling restart", async () => {
      const pids = await cluster.pids(HOSTS);
      await lab.mustUp({ ...CA_1_AND_2, caActive: "1" });
      for (const [index, pid] of (await cluster.pids(HOSTS)).entries()) expect(pid).not.toBe(pids[index]);
      await clients.refreshCredentials();
    });

    test("then signs the certificates, which get new keys, without a restart", async () => {
      const [pids, before] = [await cluster.pids(HOSTS), await served()];
      const { etcdClientKeyPem } = await lab.outputs();
      await lab.mustUp({ caActive: "2" });
      // A failure of `not.toBe` would print the key.
      expect((await lab.outputs()).etcdClientKeyPem === etcdClientKeyPem).toBe(false);
      for (const [index, certificate] of (await served()).entries())
        expect(certificate).not.toBe(before[index]);
      expect(await cluster.pids(HOSTS)).toEqual(pids);
      await clients.refreshCredentials();
    });

    test("finally replaces the old CA on the members and the clients", async () => {
      await lab.unset("caTrusted");
      await lab.mustUp({ "caTrusted[0]": "2" });
      const outputs = await lab.outputs();
      expect(String(outputs.caCertPem).match(/BEGIN CERTIFICATE/g)).toHaveLength(1);
      for (const host of HOSTS) {
        expect(await lab.onHost(host, "grep", "-c", "BEGIN CERTIFICATE", "/etc/etcd/ca.pem")).toBe("1");
      }
      await clients.refreshCredentials();
    });
  });

  test("no acknowledged write is lost", async () => {
    expect(await cluster.memberIds()).toEqual(memberIds);
    await expectNothingLost(clients, "renewal and CA rotation", { longestGapMs: "unlimited" });
  });
}
