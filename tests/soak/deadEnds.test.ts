import { setTimeout as sleep } from "node:timers/promises";
import type { StatusReport } from "../../cli/status/report.ts";
import type { VerifyReport } from "../../cli/verify/report.ts";
import { addressOf, CLIENTS_MAY_REACH, Cluster, controllers, etcdctlFor } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { allowSshOnlyThroughIap } from "../e2e/harness/outsideVpc.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { mustType, typeBlocks } from "../e2e/harness/typePage.ts";
import { manualBlock } from "../manual/blocks.ts";
import { firstCommand } from "../screens/firstCommand.ts";

// Faults whose advice once led nowhere. Each test does only what the tool says, until the cluster is healthy.

const HOSTS = controllers(3);
const RULES = "global/firewalls/kubernetes-the-hard-way";
const DEBIAN = "projects/debian-cloud/global/images/family/debian-12";
const TOOL = "npx --no etcd-on-gce";

const lab = new Lab();
const cluster = new Cluster(lab);

beforeAll(async () => {
  await lab.boot();
  await lab.setTunnels({ startMs: 0 });
  await allowSshOnlyThroughIap(lab, HOSTS.map(addressOf));
  await lab.api("POST", "global/images", { name: "retired", sourceImage: DEBIAN });
  await lab.mustUp({
    ...CLIENTS_MAY_REACH,
    etcdVersion: RECOMMENDED,
    sshReach: "iap",
    "sshSourceRanges[0]": "35.235.240.0/20",
    deletionProtection: "true",
    image: "projects/etcd-lab/global/images/retired",
    quotaBackendBytes: "64MiB",
  });
});
afterAll(() => lab.down());

const screen = async () => (await lab.run("tool", "status")).stdout.replace(/\s+/g, " ");
const status = async (): Promise<StatusReport> =>
  JSON.parse((await lab.run("tool", "status", "--format", "json")).stdout);

/** Runs this `verify` command, and then the first command that it prints. */
async function followVerify(command: string | null | undefined): Promise<void> {
  expect(command).toMatch(new RegExp(`^${TOOL} verify`));
  const { stdout } = await typeBlocks(lab.dir, [`${command} --format json`]);
  const { findings }: VerifyReport = JSON.parse(stdout);
  await mustType(lab.dir, [String(firstCommand(findings.map(({ fix }) => fix)))]);
}

/** Stalled connections can take two minutes to recover. */
async function expectHealthy(): Promise<void> {
  for (let tries = 0; tries < 30 && !(await status()).isHealthy; tries++) await sleep(5000);
  expect(await screen()).toMatch(/3 of 3 members are healthy.* Nothing that was checked needs attention/);
  await cluster.expectAsDeclared();
}

test("the API servers' firewall rule is deleted", async () => {
  const canConnect = async () =>
    !(await lab.inNetwork(["timeout", "3", "bash", "-c", ": </dev/tcp/10.240.0.10/2379"], { reject: false }))
      .failed;
  await lab.api("DELETE", `${RULES}-etcd-clients`);
  expect(await canConnect()).toBe(false);
  await followVerify(/Not checked: the clients' access.*?`(.*?)`/.exec(await screen())?.[1]);
  expect(await canConnect()).toBe(true);
  await expectHealthy();
});

test("the members' firewall rule is deleted, and their connections have ended", async () => {
  await lab.api("DELETE", `${RULES}-etcd`);
  for (const host of HOSTS) await lab.onHost(host, "systemctl", "restart", "--no-block", "etcd");
  await sleep(20_000);
  const { acceptsWrites, nextCommand } = await status();
  expect(acceptsWrites).toBe(false);
  await followVerify(nextCommand);
  await expectHealthy();
});

test("the firewall rule for SSH is deleted", async () => {
  await lab.api("DELETE", `${RULES}-ssh`);
  const { notices, nextCommand } = await status();
  expect(notices.map(({ fix }) => fix).join()).toMatch(/^(?!.*--outside).*no SSH access/);
  await followVerify(nextCommand);
  await expectHealthy();
});

test("a member is removed with etcdctl", async () => {
  const { members } = await status();
  await lab.onHost("controller-0", "sh", "-c", `${etcdctlFor()} member remove ${members[2]?.id}`);
  await sleep(10_000);
  expect(await screen()).toMatch(/controller-2 is not a member.*member-down\.md#the-member-has-no-data/);
  expect((await status()).nextCommand).toBeNull();
  await mustType(lab.dir, [manualBlock("select-member"), manualBlock("rejoin")], { N: "2" });
  await expectHealthy();
});

test("live data fills the database", async () => {
  // Part of the file is unused when it first reaches the quota, so one defragmentation may still make room.
  for (let round = 0; !/Raise quotaBackendBytes/.test(await screen()); round++) {
    expect(round).toBeLessThan(4);
    await cluster.fillDatabase(`${"more-".repeat(round)}key-$i`);
    const { nextCommand } = await status();
    if (nextCommand) expect((await typeBlocks(lab.dir, [nextCommand])).output).toContain("Compacting");
  }
  expect((await status()).nextCommand).toBeNull();
  await mustType(lab.dir, [manualBlock("select-quota"), manualBlock("raise-quota")], { QUOTA: "1GiB" });
  await expectHealthy();
}, 900_000);

test("the image is retired, and then a VM is lost", async () => {
  await lab.api("DELETE", "global/images/retired");
  expect(await lab.run("verify")).toMatchObject({
    status: 1,
    output: expect.stringContaining("a VM that is lost cannot be recreated"),
  });
  await cluster.loseVm("controller-1");
  const { output } = await typeBlocks(lab.dir, [String((await status()).nextCommand)]);
  expect(output).toContain("set image to one that exists and deletionProtection to false, and run:");
  const commands = new Set(output.match(/(?<=^ +)(gcloud compute|pulumi up) .*/gm));
  await lab.set({ image: DEBIAN, deletionProtection: "false" });
  await mustType(lab.dir, [[...commands].join(" &&\n")]);
  await lab.mustUp({ deletionProtection: "true" });
  await expectHealthy();
  expect(await lab.onHost("controller-0", "sh", "-c", `${etcdctlFor()} get key-1 --keys-only`)).toContain(
    "key-1",
  );
}, 900_000);
