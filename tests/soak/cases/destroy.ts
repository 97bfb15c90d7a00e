import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Backups } from "../../e2e/harness/backups.ts";
import { addressOf, Cluster, controllers } from "../../e2e/harness/cluster.ts";
import type { Lab } from "../../e2e/harness/lab.ts";
import { commentOnPreview } from "../../e2e/harness/pullRequest.ts";
import { changedProgram } from "../../previews/changedProgram.ts";

const HOSTS = controllers(3);
const CLIENTS = ["kubernetes", "etcdClient"];

/** Runs every form of `pulumi destroy` on a cluster that has deletion protection, and that admits the test's clients. */
export function testProtectedDestroy(lab: Lab, backups: Backups): void {
  const cluster = new Cluster(lab);
  const fileOf = (output: string) => join(lab.dir, `${output}-before-destroy`);
  let before: Awaited<ReturnType<typeof whatMustStay>>;

  async function whatMustStay() {
    const { deployment } = JSON.parse((await lab.quietly("pulumi", "stack", "export")).stdout) as {
      deployment: { resources: { urn: string; id?: string; external?: boolean }[] };
    };
    const own = deployment.resources.filter(({ external }) => !external);
    const { items } = (await lab.api("GET", "global/firewalls")) as { items?: { name: string }[] };
    return {
      resources: own.map(({ urn, id }) => `${urn} ${id}`).sort(),
      firewallRules: items?.map(({ name }) => name).sort(),
      outputs: Object.keys(await lab.outputs()).sort(),
      pids: await cluster.pids(HOSTS),
    };
  }

  /** Opens a new connection, as a client that has kept its files. A firewall does not cut those that are open. */
  async function healthOf(host: string, client: string): Promise<unknown> {
    const { stdout } = await lab.inNetwork([
      ...["curl", "-sS", "--max-time", "30", "--cacert", fileOf("caCertPem")],
      ...["--cert", fileOf(`${client}CertPem`), "--key", fileOf(`${client}KeyPem`)],
      `https://${addressOf(host)}:2379/health`,
    ]);
    return JSON.parse(stdout);
  }

  beforeAll(async () => {
    const outputs = await lab.outputs();
    for (const name of ["caCertPem", ...CLIENTS.flatMap((one) => [`${one}CertPem`, `${one}KeyPem`])])
      writeFileSync(fileOf(name), String(outputs[name]), { mode: 0o600 });
    before = await whatMustStay();
  });

  test.each([
    "",
    "--exclude-protected",
    "--skip-preview",
    "--skip-preview --continue-on-error",
    "--skip-preview --exclude-protected",
    "--skip-preview --exclude-protected --continue-on-error",
    "--skip-preview --refresh",
    "--skip-preview --run-program",
  ])("pulumi destroy %s deletes nothing, and clients and `status` still connect", async (line) => {
    const flags = line.split(" ").filter(Boolean);
    const { status, output } = await lab.run("pulumi", "destroy", "--yes", "--non-interactive", ...flags);
    expect(await whatMustStay()).toEqual(before);
    expect([status === 0, output]).toEqual(
      flags.includes("--exclude-protected")
        ? [true, expect.stringContaining("protected resources associated with this stack")]
        : [false, expect.stringMatching(/::etcd-protection" cannot be deleted\s+because it is protected/)],
    );
    for (const host of HOSTS)
      for (const client of CLIENTS) expect(await healthOf(host, client)).toMatchObject({ health: "true" });
    expect((await lab.must("tool", "status")).output).toContain("3 of 3 members are healthy.");
  });

  test("the guard refuses a program without the cluster, and an up of that program deletes nothing", async () => {
    const program = changedProgram([
      ["index.ts", 'new EtcdCluster("etcd", stackSettings()).outputs()', "({})"],
    ]);
    try {
      expect(await commentOnPreview(lab, { pulumiFlags: ["-C", program] })).toEqual([
        1,
        expect.stringMatching(/deletionProtection protects: etcd-protection\..*cluster-destroyed/s),
      ]);
      expect(await lab.upRefused({}, "-C", program)).toContain("because it is protected");
    } finally {
      rmSync(program, { recursive: true });
    }
    expect(await whatMustStay()).toEqual(before);
  });

  test("afterwards, the guard passes an up that changes nothing and restarts no member", async () => {
    expect(await commentOnPreview(lab)).toEqual([0, expect.stringContaining("Safe: nothing changes")]);
    await lab.mustUp({}, "--expect-no-changes");
    expect(await whatMustStay()).toEqual(before);
    await backups.retryFailed(HOSTS);
    await cluster.expectAsDeclared();
  });
}
