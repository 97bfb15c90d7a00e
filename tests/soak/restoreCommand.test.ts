import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { parse } from "yaml";
import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers, etcdctlFor } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { mustType } from "../e2e/harness/typePage.ts";

// The `restore` command on a cluster that is serving: its refusals, the dry run, and restores that go wrong.

const HOSTS = controllers(3);
const STOPS_ALL = "a restore stops every member";
const CONSOLE_POLICY = "compute.disableInstanceDataAccessApis";
const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);
let address: string;

beforeAll(async () => {
  await backups.boot();
  await lab.mustUp({ backupBucket: backups.bucket, etcdVersion: RECOMMENDED, sshDialErrorLimit: "3" });
  await backups.put("key", "in the backup");
  address = await backups.save("controller-1");
  await backups.put("key", "after the backup");
});
afterAll(() => lab.down());

/** Also prints the output, so that it can be read as an operator would see it. */
async function tool(exitCode: number, ...args: string[]): Promise<string> {
  const { status, output } = await lab.run("tool", ...args);
  process.stderr.write(`\n$ etcd-on-gce ${args.join(" ")}\n${output}\n`);
  expect(status).toBe(exitCode);
  return output;
}

const roles = () => readFileSync(join(lab.dir, `${backups.bucket}.roles`), "utf8").trim();
const onEachHost = (script: string) => Promise.all(HOSTS.map((host) => lab.onHost(host, "sh", "-c", script)));

/** Everything that a refusal or a dry run must leave as it was. */
async function surroundings() {
  const files = await onEachHost("ls /mnt/disks/etcd; ls /var/tmp | grep etcd-temporary-copy || true");
  // `pulumi config` puts quotes around booleans when it rewrites the file, so read every value as text, as Pulumi does.
  const settings = parse(lab.settings(), { schema: "failsafe" });
  return { pids: await cluster.pids(HOSTS), settings, roles: roles(), files };
}

// This comes first, because it counts the writes, and a restore that gets further writes the stop lock.
test("a locked state refuses a restore while etcd still serves, but not a dry run", async () => {
  const lock = join(lab.dir, "state/.pulumi/locks/organization/etcd-on-gce/lab/other.json");
  mkdirSync(dirname(lock), { recursive: true });
  writeFileSync(lock, JSON.stringify({ pid: 2 ** 22, username: "a", hostname: "b", timestamp: new Date() }));
  const before = { ...(await surroundings()), state: lab.stateFiles() };
  expect(await tool(0, "restore", address, "--dry-run")).toMatch(/Test restore: +succeeded.*1 write later/s);
  expect(await tool(1, "restore", address, "--yes")).toMatch(/currently locked.*did not stop etcd/s);
  expect({ ...(await surroundings()), state: lab.stateFiles() }).toEqual(before);
  rmSync(lock);
});

test("a snapshot that was cut off is refused while etcd still serves", async () => {
  const file = join(lab.dir, basename(address));
  writeFileSync(file, readFileSync(backups.fileOf(address)).subarray(0, 3 * 4096));
  const cut = `gs://${backups.bucket}/cut/${basename(address)}`;
  await mustType(lab.dir, [`gcloud storage cp ${file} ${cut}`]);
  const before = await surroundings();
  expect(await tool(1, "restore", file, "--yes")).toContain("is incomplete");
  expect(await tool(1, "restore", cut, "--yes")).toMatch(/controller-0: BACKUP_DAMAGED.*did not stop etcd/s);
  expect(await surroundings()).toEqual(before);
});

test("undeployed changes are listed, and those that delete controllers are refused", async () => {
  const deployed = lab.settings();
  await lab.set({ controllerCount: "1" });
  const [before, checkout] = [await surroundings(), lab.settings()];
  const output = await tool(1, "restore", address, "--yes");
  expect(output).toMatch(/controllerCount 3 → 1.*delete controller-2-data \(Disk\).*--allow-deletions/s);
  expect([await surroundings(), lab.settings()]).toEqual([before, checkout]);
  lab.putSettings(deployed);
});

test("status mentions a restore that only the stack file names", async () => {
  await lab.set({ restoreFrom: address });
  expect(await tool(0, "status")).toContain("restore --continue");
  await lab.unset("restoreFrom");
});

test("a restore that was killed after the stop is visible from another checkout, and can be aborted there", async () => {
  lab.allowsOverlappingStops(STOPS_ALL);
  const [checkout, { settings, files }] = [lab.settings(), await surroundings()];
  const running = lab.start("tool", "restore", address, "--yes");
  await running.shows((output) => output.includes("Running `pulumi up") || undefined);
  lab.killCommands("restore", "up");
  await running.ended;
  await lab.unlock();

  lab.putSettings(checkout);
  expect(await tool(1, "status")).toMatch(/restore --continue/);
  expect(await lab.upRefused({ machineType: "e2-standard-4" })).toContain("RESTORE_IN_PROGRESS");
  lab.putSettings(checkout);
  await tool(0, "restore", "--abort", "--yes");
  expect(await backups.valueOf("key")).toBe("after the backup");
  expect(await surroundings()).toMatchObject({
    settings,
    files,
    roles: expect.not.stringContaining("Viewer"),
  });
  expect(await onEachHost("systemctl is-enabled etcd")).toEqual(Array(3).fill("enabled"));
});

test("after an abort that put old data back, Pulumi's finished Commands are not taken for a restore", async () => {
  lab.allowsOverlappingStops(STOPS_ALL);
  // The other two controllers get the backup's data, and then the run fails.
  await lab.onHost("controller-2", "systemctl", "stop", "etcd", "ssh");
  expect(await tool(1, "restore", address, "--yes")).toContain("restore --abort");
  await lab.onHost("controller-0", "test", "-e", "/var/lib/etcd/member/restored-for");
  await lab.onHost("controller-2", "systemctl", "start", "ssh");
  await tool(0, "restore", "--abort", "--yes");
  expect(await backups.valueOf("key")).toBe("after the backup");

  backups.grant("objectCreator", "objectViewer");
  await backups.turnOff(HOSTS);
  expect(await lab.upRefused({ restoreFrom: address })).toMatch(
    /no member was started:\s+- controller-0 does not/,
  );
});

test("that restore is finished from a checkout without restoreFrom, and a backup follows", async () => {
  await lab.unset("restoreFrom");
  const earlier = backups.objects().length;
  const output = await tool(0, "restore", "--continue", "--yes");
  expect(output).toContain("will change no other setting or cloud resource");
  expect(output.split("\n").length).toBeLessThan(60);
  expect(await backups.valueOf("key")).toBe("in the backup");
  await backups.revision(HOSTS);
  expect(roles()).not.toContain("Viewer");
  const journals = await onEachHost("journalctl -t etcd-node -o cat | grep '^restore: ' | tail -n 3");
  for (const journal of journals) expect(journal).toContain("that was prepared earlier");
  await backups.untilIdle("controller-0");
  expect(backups.objects().length).toBeGreaterThan(earlier);
  expect(await tool(0, "restore", "--abort", "--yes")).toContain("No restore is in progress");
});

test("a snapshot whose authentication locks the members out is not reported as restored", async () => {
  lab.allowsOverlappingStops(STOPS_ALL);
  const asRoot = `${etcdctlFor()} --user root:secret`;
  const onFirst = (script: string) => lab.onHost("controller-0", "sh", "-ec", script);
  await backups.put("key", "in the snapshot");
  await onFirst(`${etcdctlFor()} user add root:secret; ${etcdctlFor()} user grant-role root root
${etcdctlFor()} auth enable; ${asRoot} snapshot save /root/auth.db; ${asRoot} auth disable`);
  const file = join(lab.dir, "auth.db");
  writeFileSync(file, readFileSync(await lab.pathOn("controller-0", "/root/auth.db")));

  backups.grant("objectCreator", "objectViewer");
  const output = await tool(1, "restore", file, "--yes");
  expect(output).toMatch(/could not read a key.*authentication is on.*etcd-member/s);
  expect(await tool(1, "restore", "--abort", "--yes")).toContain("too late");
  await onFirst(`${asRoot} auth disable`);
  expect(await tool(0, "restore", file, "--yes")).toContain("Restored");
});

test("that restore has kept the read access that the user had granted", () => {
  expect(roles()).toContain("objectViewer");
});

test("the first backup is an old setting by now, and is not restored again", async () => {
  await lab.set({ restoreFrom: address });
  const pids = await cluster.pids(HOSTS);
  expect(await lab.mustUp()).toContain("is an old setting");
  expect(await tool(1, "restore", address, "--yes")).toMatch(/already been restored, and .* has replaced it/);
  expect([await backups.valueOf("key"), await cluster.pids(HOSTS)]).toEqual(["in the snapshot", pids]);
  await backups.retryFailed(HOSTS);
  await cluster.expectAsDeclared();
});

test("verify finds a policy that forbids reading the consoles", async () => {
  await lab.must("policy", "deny", CONSOLE_POLICY);
  expect(await tool(1, "verify")).toMatch(/a new VM cannot get its host key.*\n1 difference between/s);
  await lab.must("policy", "allow", CONSOLE_POLICY);
});

test("a restore onto new disks that fails before the VMs have their host keys is finished by one step", async () => {
  backups.grant("objectCreator");
  await backups.put("key", "before every disk was lost");
  const backup = await backups.save("controller-1");
  for (const host of HOSTS) await cluster.loseVm(host, true);
  await lab.setConsole({ isRefused: true });
  const failure = await tool(1, "restore", backup, "--yes");
  await lab.setConsole({});
  expect(failure).toMatch(/^(?!.*--abort).*CONSOLE_REFUSED.*restore --continue/s);
  expect(roles()).not.toContain("Viewer");

  const status = await tool(1, "status");
  expect(status).toMatch(/^Next: .*restore --continue/m);
  expect(status).not.toMatch(/pulumi up --refresh|--abort/);
  expect(await tool(0, "restore", "--continue", "--yes")).not.toContain("may have newer data");
  expect(await backups.valueOf("key")).toBe("before every disk was lost");
  expect(roles()).not.toContain("Viewer");
  await backups.retryFailed(HOSTS);
  await cluster.expectAsDeclared();
});
