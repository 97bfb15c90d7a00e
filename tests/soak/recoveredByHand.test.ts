import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { Backups } from "../e2e/harness/backups.ts";
import { addressOf, Cluster, controllers } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";

// Someone has recovered a part of the cluster with etcd's own tools, from data that lacks the newest write. An ordinary
// `up` follows, and must neither delete that write nor move it aside in silence.

const HOSTS = controllers(3);
const DISK = "/mnt/disks/etcd";
const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);

const shell = (host: string, script: string) => lab.onHost(host, "bash", "-ec", script);

/** The part of Pulumi's output that a terminal keeps. */
const diagnosticsIn = (output: string) => output.split(/^Diagnostics:$/m)[1] ?? "";

beforeAll(async () => {
  await backups.boot();
  const output = await lab.mustUp({ backupBucket: backups.bucket });
  expect(diagnosticsIn(output)).not.toMatch(/warning: controller-|etcd-node:/);
});
afterAll(() => lab.down());

/** Restores the first two controllers as a cluster of their own, and returns the commands that `up` then advises. */
async function refusalAfterRestoringTwo(token: string): Promise<string[]> {
  const restored = HOSTS.slice(0, 2);
  const peerUrl = (host: string) => `https://${addressOf(host)}:2380`;
  await backups.put("key", "older");
  const snapshot = backups.fileOf(await backups.save("controller-0"));
  await backups.put("key", "newest");
  await backups.revision(HOSTS);
  for (const host of restored) await lab.onHost(host, "systemctl", "stop", "etcd");
  for (const host of restored) {
    copyFileSync(snapshot, await lab.pathOn(host, "/root/older.db"));
    await shell(
      host,
      `etcdctl snapshot restore /root/older.db --data-dir=${DISK}/${token} --initial-cluster-token=${token} \
        --name=${host} --initial-advertise-peer-urls=${peerUrl(host)} \
        --initial-cluster=${restored.map((each) => `${each}=${peerUrl(each)}`).join()}
      rm -r ${DISK}/data/member
      mv ${DISK}/${token}/member ${DISK}/data
      chown -R etcd: ${DISK}/data
      systemctl start --no-block etcd`,
    );
  }
  for (const host of restored) await untilWell(lab, host);

  const dataOfThird = () => shell("controller-2", `stat --format=%i ${DISK}/data/member; ls ${DISK}`);
  const before = await dataOfThird();
  await lab.leavesEndIn(10);
  const output = await lab.upRefused();
  expect(output).toContain("ERROR DATA_OF_OTHER_CLUSTER: controller-2");
  expect(await dataOfThird()).toBe(before);
  const [refusal = ""] = /ERROR DATA_OF_OTHER_CLUSTER.*/.exec(output) ?? [];
  return refusal.match(/(?<= ')(npx|sudo|pulumi) [^']+/g) ?? [];
}

function runTool(command = "", ...flags: string[]) {
  const words = command.replace("npx --no etcd-on-gce ", "").replace("STACK", "lab").split(" ");
  return lab.must("tool", ...words.map((word) => word.replace(/^~/, lab.dir)), ...flags);
}

async function expectOneClusterWith(value: string): Promise<void> {
  await cluster.expectMembers(3);
  await backups.revision(HOSTS);
  expect(await backups.valueOf("key")).toBe(value);
  await backups.retryFailed(HOSTS);
  await cluster.expectAsDeclared();
}

describe("after two members were restored as another cluster, the refusal's commands keep", () => {
  test("the data of those two", async () => {
    const [, , moveAside = "", up] = await refusalAfterRestoringTwo("first");
    await lab.must("ssh", "controller-2", moveAside);
    expect(up).toBe("pulumi up");
    await lab.mustUp();
    await expectOneClusterWith("older");
  }, 1_200_000);

  test("the data of the third", async () => {
    const [save, restore] = await refusalAfterRestoringTwo("second");
    lab.allowsOverlappingStops("a restore stops every member");
    await runTool(save);
    await runTool(restore, "--yes");
    await expectOneClusterWith("newest");
  }, 1_200_000);
});

test("after --force-new-cluster on a member that is behind, warnings name the archives with the newest write", async () => {
  const ahead = HOSTS.slice(1);
  const archivesOf = async (host: string) => (await shell(host, `ls -d ${DISK}/archive-*`)).split("\n");
  const earlier = await Promise.all(ahead.map(archivesOf));
  await backups.put("key", "older");
  await backups.revision(HOSTS);
  await lab.onHost("controller-0", "systemctl", "stop", "etcd");
  await untilWell(lab, "controller-1");
  await lab.must("etcdctl", "@controller-1", "put", "key", "only in the archives");
  await backups.revision(ahead);
  for (const host of ahead) await lab.onHost(host, "systemctl", "stop", "etcd");
  await shell(
    "controller-0",
    `echo ETCD_FORCE_NEW_CLUSTER=true >>/etc/etcd/etcd.env
    systemctl start etcd
    sed -i /FORCE_NEW_CLUSTER/d /etc/etcd/etcd.env
    systemctl restart etcd`,
  );

  await lab.leavesEndIn(10);
  const diagnostics = diagnosticsIn(await lab.mustUp());
  const named = ahead.map(
    (host) => new RegExp(`warning: ${host}: moved its old data to (\\S+),`).exec(diagnostics)?.[1],
  );
  expect(await Promise.all(ahead.map(archivesOf))).toEqual(
    earlier.map((archives, index) => [...archives, named[index]]),
  );
  await expectOneClusterWith("older");
  expect(await lab.mustUp()).not.toContain("moved its old data");

  lab.allowsOverlappingStops("a restore stops every member");
  const file = join(lab.dir, "archived.db");
  copyFileSync(await lab.pathOn("controller-1", `${named[0]}/member/snap/db`), file);
  expect((await lab.must("tool", "restore", file, "--yes")).output).toMatch(/warning: .*no checksum/);
  await expectOneClusterWith("only in the archives");
}, 1_200_000);
