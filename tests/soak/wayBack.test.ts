import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { marks } from "../e2e/harness/membership.ts";

/**
 * Tests a cluster that was upgraded from 3.4 to 3.5 without the program's checks while it was idle, so that its data
 * marks current members as removed. The test upgrades it by switching the release's symlinks by hand.
 */

const HOSTS = controllers(3);
const lab = new Lab();
const cluster = new Cluster(lab);
let marked: string[];

/** Installs a release on every node, without restarting any member. */
async function install(version: string): Promise<void> {
  await lab.up({ etcdVersion: version }, "--target", "**::member-*-install");
}

/** Starts etcd on an installed release, as a program without the checks would. */
async function startOn(host: string, version: string): Promise<void> {
  const links = `for b in /opt/etcd/v${version}/etcd*; do ln -sfn "$b" /usr/local/bin/$(basename "$b"); done`;
  await lab.onHost(
    host,
    "sh",
    "-c",
    `${links}; sed -i /PRE_VOTE/d /etc/etcd/etcd.env; systemctl restart --no-block etcd`,
  );
}

const healthy = async (host: string) =>
  (await lab.run("etcdctl", `@${host}`, "endpoint", "health")).status === 0;

async function until(what: string, test: () => Promise<boolean>): Promise<void> {
  const end = Date.now() + 120_000;
  while (!(await test())) {
    if (Date.now() > end) throw new Error(`waited two minutes: ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 1_000));
  }
}

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ etcdVersion: "3.4.10" });
  await install("3.5.37");
  for (const host of HOSTS) {
    await startOn(host, "3.5.37");
    await until(`${host} is healthy on 3.5.37`, () => healthy(host));
  }
  await lab.mustUp({ etcdVersion: "3.5.37" });
  await lab.must("etcdctl", "put", "kept", "value");
  const ids = await cluster.memberIds();
  const seen = new Set((await Promise.all(HOSTS.map((host) => marks(lab, host)))).flat());
  marked = HOSTS.filter((host) => seen.has(ids[host] ?? ""));
});
afterAll(() => lab.down());

test("the data marks current members as removed", () => expect(marked.length).toBeGreaterThan(0));

test("the upgrade to 3.6 is refused without touching any member, and the error names the marked ones", async () => {
  const pids = await cluster.pids(HOSTS);
  const output = await lab.upRefused({ etcdVersion: "3.6.18" });
  expect(output).toContain("current members as removed");
  for (const host of marked) expect(output).toContain(`${host} (`);
  expect(await cluster.pids(HOSTS)).toEqual(pids);
  await lab.mustUp({ etcdVersion: "3.5.37" });
});

test("if 3.6 was started anyway and quorum is lost, an up with 3.5 recovers the cluster", async () => {
  lab.allowsOverlappingStops("a failed upgrade is rolled back while other members are down");
  await install("3.6.18");
  await startOn("controller-0", "3.6.18");
  const hasExited = async (host: string) =>
    (await lab.onHost(host, "sh", "-c", "systemctl is-active etcd || true")).trim() === "inactive";
  await until(
    "another member has shut down",
    async () => (await hasExited("controller-1")) || hasExited("controller-2"),
  );
  const verify = await lab.run("verify");
  expect(verify.output).toContain("docs/operate/upgrade.md#roll-back-a-failed-upgrade");
  expect(verify.status).toBe(1);
  // The settings have not changed, so --replace forces the phases to run. This is the rollback in
  // docs/operate/upgrade.md.
  await lab.mustUp({ etcdVersion: "3.5.37" }, "--replace", "**::member-*-install");
  expect(await cluster.versions(HOSTS)).toEqual(["3.5.37", "3.5.37", "3.5.37"]);
  for (const host of HOSTS) expect(await healthy(host)).toBe(true);
  expect((await lab.must("etcdctl", "get", "kept", "--print-value-only")).stdout.trim()).toBe("value");
});

test("rejoining clears the marks, and the upgrade to 3.6 then succeeds", async () => {
  for (const host of marked) {
    const index = host.split("-")[1];
    const aside = "systemctl stop etcd && mv /mnt/disks/etcd/data/member /mnt/disks/etcd/marked-member";
    await lab.onHost(host, "sh", "-c", aside);
    await lab.mustUp({}, "--replace", `**::member-${index}-converge`);
  }
  await lab.mustUp({ etcdVersion: "3.6.18" });
  expect(await cluster.versions(HOSTS)).toEqual(["3.6.18", "3.6.18", "3.6.18"]);
  // Only the databases are checked, because the journals still contain errors from the earlier steps.
  const ids = Object.values(await cluster.memberIds());
  for (const host of HOSTS) expect((await marks(lab, host)).filter((id) => ids.includes(id))).toEqual([]);
  expect((await lab.must("etcdctl", "get", "kept", "--print-value-only")).stdout.trim()).toBe("value");
});
