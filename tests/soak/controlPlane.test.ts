import { copyFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { ApiClient, BUILD_LIMIT_MS, ControlPlane } from "../e2e/harness/controlPlane.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { mustType, mustTypeAndConfirm } from "../e2e/harness/typePage.ts";
import { manualBlock } from "../manual/blocks.ts";

const HOSTS = controllers(3);
/** The flags with which curl waits for an API server that has just been started. */
const UNTIL_STARTED = ["--retry", "30", "--retry-delay", "2", "--retry-all-errors"];

const lab = new Lab();
const cluster = new Cluster(lab);
const controlPlane = new ControlPlane(lab);
const backups = new Backups(lab);
let client: ApiClient;

beforeAll(async () => {
  await backups.boot();
  await controlPlane.build();
  await lab.mustUp({ backupBucket: backups.bucket });
}, BUILD_LIMIT_MS);
afterAll(() => lab.down());

test("if the etcd stack does not export its SSH access, up says so and creates nothing", async () => {
  const { status, output } = await controlPlane.up();
  expect(status).not.toBe(0);
  expect(output).toContain(
    "etcd stack outputs have no sshAccess; set exportSshAccess to true on the etcd stack and run `pulumi up` there",
  );
  expect(output).not.toContain("unhandled exception");
  expect(output).not.toMatch(/Command kube-apiserver-\d-\w+ creat/);
});

test("an unknown contract version is refused with both version numbers, and nothing is created", async () => {
  await lab.mustUp({ exportSshAccess: "true" });
  const contract = (version: number) =>
    lab.editState((resource) => {
      if (resource.urn.endsWith("::etcd-on-gce-lab")) resource.outputs.contractVersion = version;
    });
  await contract(2);
  const { status, output } = await controlPlane.up();
  await contract(1);
  expect(status).not.toBe(0);
  expect(output).toContain("contractVersion: got 2; this reader supports only 1");
  expect(output).not.toMatch(/(Command|PrivateKey) \S+ creat/);
});

test("real API servers start on the controllers, using only the etcd stack's outputs", async () => {
  await controlPlane.mustUp();
  expect((await controlPlane.outputs()).apiServers).toEqual(
    HOSTS.map((_host, index) => `https://10.240.0.1${index}:6443`),
  );
  for (const host of HOSTS) {
    expect(await lab.onHost(host, "systemctl", "is-active", "kube-apiserver")).toBe("active");
  }
  // Check that they store their data in this etcd cluster.
  const { stdout } = await lab.must("etcdctl", "get", "/example/namespaces/", "--prefix", "--keys-only");
  expect(stdout).toContain("/example/namespaces/kube-system");
});

test("etcd accepts the files that `credentials` writes, at each endpoint that it prints", async () => {
  const directory = join(lab.dir, "credentials");
  const { stdout } = await lab.must("tool", "credentials", "--output", directory);
  const { endpoints } = parse(stdout).etcd.external;
  expect(endpoints).toEqual(HOSTS.map((_host, index) => `https://10.240.0.1${index}:2379`));
  const onHost = await lab.pathOn("controller-0", "/root");
  const flags = Object.entries({ cacert: "ca.pem", cert: "client.pem", key: "client-key.pem" }).map(
    ([flag, name]) => {
      copyFileSync(join(directory, name), join(onHost, name));
      return `--${flag}=/root/${name}`;
    },
  );
  const health = await lab.onHost(
    "controller-0",
    "etcdctl",
    `--endpoints=${endpoints}`,
    ...flags,
    "endpoint",
    "health",
    "--write-out=json",
  );
  expect(JSON.parse(health)).toMatchObject(HOSTS.map(() => ({ health: true })));
});

test("no private key is printed", () => {
  expect(lab.printed.join("\n")).not.toMatch(/PRIVATE KEY|client-key-data/);
});

test("a second up changes nothing", async () => {
  expect(await controlPlane.mustUp()).toMatch(/Resources:\n +\d+ unchanged(\n|$)/);
});

describe("the Kubernetes API", () => {
  beforeAll(async () => {
    client = await ApiClient.start(lab, controlPlane);
  });

  test("stores secrets encrypted in etcd", async () => {
    const secret = { metadata: { name: "planted" }, stringData: { password: "planted-password" } };
    await client.create("/api/v1/namespaces/default/secrets", secret);
    const { stdout } = await lab.must("etcdctl", "get", "/example/secrets/default/planted");
    expect(stdout).toContain("k8s:enc:secretbox:v1:key1:");
    expect(stdout).not.toContain("planted-password");
  });

  test("stays available during a rolling upgrade of etcd", async () => {
    await lab.mustUp({ etcdVersion: "3.5.37" });
    expect(await cluster.versions(HOSTS)).toEqual(["3.5.37", "3.5.37", "3.5.37"]);
    expect(await controlPlane.mustUp()).toMatch(/Resources:\n +\d+ unchanged(\n|$)/);
  });

  test.each<[string, () => Promise<unknown>]>([
    ["the new CA is trusted", () => lab.mustUp({ "caTrusted[0]": "1", "caTrusted[1]": "2", caActive: "1" })],
    ["the new CA signs", () => lab.mustUp({ caActive: "2" })],
    [
      "the old CA is removed",
      async () => {
        await lab.unset("caTrusted");
        await lab.mustUp({ "caTrusted[0]": "2" });
      },
    ],
  ])("stays available during a CA rotation: %s", async (_step, etcdUp) => {
    await etcdUp();
    await controlPlane.mustUp();
    await client.refresh();
  });

  test("has served every request, and lists every object that was created", async () => {
    const summary = await client.stop();
    process.stderr.write(
      `control plane: ${summary.created} objects, ${summary.failedOver} requests served by a different API server from the ` +
        `first one asked, longest time between two objects ${summary.longestGapMs} ms\n`,
    );
    expect(summary.refusedByAll).toEqual([]);
    expect(summary.missing).toEqual([]);
    expect(summary.created).toBeGreaterThan(100);
    expect(summary.listed).toBe(summary.created);
  });
});

/** Follows restore.md from the read of the backup to the start of the API servers. */
async function restoreBackup(address: string): Promise<void> {
  const onEachNode = (block: string) =>
    Promise.all(HOSTS.map((host) => lab.onHost(host, "bash", "-c", block)));
  const select = manualBlock("select-backup");
  const values = { BACKUP: address, KEY: "/example/services/specs/default/kubernetes" };
  const pids = await cluster.pids(HOSTS);
  const report = await mustType(lab.dir, [select, manualBlock("read-backup")], values);
  expect(report.split("\n")).toContain(values.KEY);

  lab.allowsOverlappingStops("a restore stops every member");
  const output = await mustTypeAndConfirm(
    lab.dir,
    [select, manualBlock("restore-backup")],
    values,
    async () => {
      // Up to the question, no member has stopped, and the API accepts writes.
      expect(await cluster.pids(HOSTS)).toEqual(pids);
      await client.create("/api/v1/namespaces/default/configmaps", { metadata: { generateName: "last-" } });
      await onEachNode(manualBlock("stop-api-server"));
      await expect(client.ask("/livez")).rejects.toThrow("Failed to connect");
    },
  );
  expect(output).toContain(`Restored ${address}`);
  await onEachNode(manualBlock("start-api-server"));
}

test("following restore.md brings back a deleted object that the newest backup lacks", async () => {
  const path = "/api/v1/namespaces/default/configmaps";
  const object = { metadata: { name: "deleted" }, data: { colour: "green" } };
  const backUp = async () => {
    // The read makes the member apply the last write. The members' revisions cannot be compared here, because the API
    // servers keep renewing their leases.
    await backups.revision(["controller-1"]);
    return backups.save("controller-1");
  };
  await client.create(path, object);
  await backUp();
  const damagedAtMs = Date.now();
  await client.ask(`${path}/deleted`, "--request", "DELETE");
  await expect(client.ask(`${path}/deleted`)).rejects.toThrow("404");
  await client.create(path, { metadata: { name: "created-later" } });
  const later = await backUp();

  const saved = await mustType(lab.dir, [`HOME='${lab.dir}'\n`, manualBlock("save-current-data")]);
  const [, file = ""] = /^Saved (.*\.db) /m.exec(saved) ?? [];
  expect(readFileSync(file).includes("/configmaps/default/created-later")).toBe(true);

  const listing = await mustType(lab.dir, [manualBlock("list-backups")]);
  expect(listing).toContain(later);
  const [, , chosen = ""] =
    [...listing.matchAll(/^(.* UTC) .* (gs:\S+)$/gm)].findLast(
      ([, time = ""]) => Date.parse(time) < damagedAtMs,
    ) ?? [];
  await restoreBackup(chosen);

  expect(JSON.parse(await client.ask(`${path}/deleted`, ...UNTIL_STARTED))).toMatchObject(object);
  await expect(client.ask(`${path}/created-later`)).rejects.toThrow("404");
  await backups.retryFailed(HOSTS);
  expect(await mustType(lab.dir, [manualBlock("confirm-recovery")])).toMatch(
    /3 of 3 members are healthy.*is as declared/s,
  );
}, 1_200_000);

test("after each of two restores the API has the backup's objects, and a watcher has to relist", async () => {
  const path = "/api/v1/namespaces/kube-public/configmaps";
  const create = (name: string) => client.create(path, { metadata: { name } });
  const list = async () =>
    JSON.parse(await client.ask(path, ...UNTIL_STARTED)) as {
      metadata: { resourceVersion: string };
      items: { metadata: { name: string } }[];
    };
  const watch = (from: string) =>
    client.ask(`${path}?watch=1&timeoutSeconds=5&resourceVersion=${from}`, "--retry", "5");
  await create("kept");
  const restoreFrom = await backups.save("controller-1");
  // The second restore is of the same data, so nothing in the backup can lift its revision above the first one's.
  for (const address of [restoreFrom, await backups.copy(restoreFrom, "again")]) {
    await create("lost");
    const before = await list();

    await restoreBackup(address);

    const after = await list();
    expect(after.items.map(({ metadata }) => metadata.name)).toEqual(["kept"]);
    expect(Number(after.metadata.resourceVersion)).toBeGreaterThan(Number(before.metadata.resourceVersion));
    expect(JSON.parse(await watch(before.metadata.resourceVersion))).toMatchObject({
      type: "ERROR",
      object: { code: 410 },
    });
    await create("new");
    expect(JSON.parse(await watch(after.metadata.resourceVersion))).toMatchObject({
      type: "ADDED",
      object: { metadata: { name: "new" } },
    });
  }
});
