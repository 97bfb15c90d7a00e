import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers, SEED_IDS, zoneOf } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { runBlock } from "../e2e/harness/page.ts";
import { expectNoKeyPublished } from "../e2e/harness/published.ts";

// A new or replaced host key arrives through a console that is late, empty, refused, cleared or forged, or the run says why not.

const HOSTS = controllers(3);
const POLICY = "compute.disableInstanceDataAccessApis";
const KEY_FILE = "/etc/ssh/pinned_host_ed25519_key";
const REPLACE = ["--replace", "**:Instance::controller-1"];

const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);

beforeAll(async () => {
  await backups.boot();
  await lab.set({ backupBucket: backups.bucket });
});
afterEach(() => lab.setConsole({}));
afterAll(() => lab.down());

describe("a first up", () => {
  test("stops as soon as Google refuses to show the console, and names the permission", async () => {
    await lab.setConsole({ isRefused: true });
    expect(await lab.upRefused()).toMatch(
      /controller-\d: CONSOLE_REFUSED: .*Error 403: Required 'compute.instances.getSerialPortOutput'/,
    );
  });

  test("says that the console was empty, and sends no secret", async () => {
    await lab.setConsole({ isEmpty: true });
    const output = await lab.upRefused({ sshDialErrorLimit: "1" });
    await lab.unset("sshDialErrorLimit");
    expect(output).toMatch(/controller-\d: HOST_KEY_NOT_INSTALLED: .*its console is empty/);
    for (const host of HOSTS) expect(await lab.onHost(host, "ls", "/etc")).not.toMatch(/^etcd$/m);
  });

  test("finishes after a restart has cleared a console, although it is late and shows a forged line", async () => {
    await lab.must("reset", "controller-0");
    const forged = `etcd-on-gce temporary host key: ssh-ed25519 ${"A".repeat(68)}`;
    await lab.setConsole({ lateMs: 5_000, followedBy: `\r\nsshd[812]: Invalid user ${forged}\r\n` });
    await lab.mustUp();
    expect(Object.values(await cluster.memberIds())).toEqual(SEED_IDS);
    await expectNoKeyPublished(lab, HOSTS);
  });
});

describe("while a new VM could not get its key", () => {
  test("a preview of --replace is refused", async () => {
    await lab.must("policy", "deny", POLICY);
    const { status, output } = await lab.run("pulumi", "up", "--yes", "--non-interactive", ...REPLACE);
    await lab.must("policy", "allow", POLICY);
    expect(output).toMatch(new RegExp(`CONSOLE_REFUSED: .*constraints/${POLICY} violated`));
    expect([status === 0, lab.stops()]).toEqual([false, []]);
  });

  test("a setting that replaces the VMs is refused, even without a preview", async () => {
    await lab.setConsole({ isEmpty: true });
    const settings = lab.settings();
    const output = await lab.upRefused({ bootDiskSizeGb: "30" });
    lab.putSettings(settings);
    expect(output).toMatch(/controller-0: CONSOLE_SILENT: .*its console is empty/);
    expect(lab.stops()).toEqual([]);
  });

  test("a change that keeps the VMs still works", async () => {
    await lab.setConsole({ isRefused: true });
    await lab.mustUp({ machineType: "e2-standard-4" });
    expect(lab.membersTakenDown().sort()).toEqual(HOSTS);
  });

  test("a restore that has to create a VM is refused before it stops etcd", async () => {
    const backup = await backups.save("controller-0");
    await cluster.loseVm("controller-2");
    await lab.setConsole({ isRefused: true });
    const { status, output } = await lab.run("tool", "restore", backup, "--yes");
    expect(output).toContain("CONSOLE_REFUSED");
    expect([status === 0, lab.membersTakenDown()]).toEqual([false, []]);
  });
});

test("a run that is killed while it waits for a new VM's key is finished by the next one", async () => {
  await lab.setConsole({ isEmpty: true });
  const run = lab.startUp("--refresh");
  expect(await run.shows((output) => /Instance controller-2 created/.exec(output)?.[0])).toBeDefined();
  expect(lab.cutNow()).toBe(true);
  await run.ended;
  await lab.unlock();
  await lab.recover();
  await lab.setConsole({});
  const { output } = await lab.run("tool", "status");
  expect(output).toContain("The VM of controller-2 has not been set up yet");
  expect(output).toContain("Next: pulumi up --refresh");
  await lab.mustUp({}, "--refresh");
  await cluster.expectMembers(3);
});

const fingerprintOn = (host: string) => lab.onHost(host, "ssh-keygen", "-l", "-f", KEY_FILE);

async function loseKey(host: string): Promise<void> {
  await lab.onHost(host, "sh", "-c", `rm ${KEY_FILE} && ssh-keygen -q -t ed25519 -N '' -f ${KEY_FILE}`);
  await lab.onHost(host, "sh", "-c", `rm ${KEY_FILE}.pub && systemctl restart ssh`);
}

/** sshd then offers the usual host keys, which the lab's hosts may lack. */
async function dropInclude(host: string): Promise<void> {
  await lab.onHost(host, "sed", "-i", "/^Include /d", "/etc/ssh/sshd_config");
  await lab.onHost(host, "sh", "-c", "ssh-keygen -A && systemctl restart ssh");
}

/** Every controller answers the tool, which pins the keys in the state. */
async function expectReachable(): Promise<void> {
  for (const host of HOSTS) await lab.must("tool", "ssh", host, "true");
}

test.each([
  ["a lost key", loseKey],
  ["an sshd_config without Include", dropInclude],
])("the command that status gives repairs %s, and keeps the VM and the key", async (_, damage) => {
  const host = "controller-1";
  const identity = async () => [
    ((await lab.api("GET", `zones/${zoneOf(host)}/instances/${host}`)) as { id: string }).id,
    await fingerprintOn(host),
  ];
  const before = await identity();
  await damage(host);

  const { nextCommand } = JSON.parse((await lab.run("tool", "status", "--format", "json")).stdout);
  expect(nextCommand).toMatch(/^gcloud compute instances stop controller-1 .* && pulumi up --refresh/);
  await runBlock(lab, nextCommand.replace(" && ", "\n"));
  expect(await identity()).toEqual(before);
  await backups.retryFailed(HOSTS);
  await cluster.expectAsDeclared();
});

test("a run that restarts a VM reinstalls a key that it has lost unnoticed", async () => {
  const before = await fingerprintOn("controller-2");
  await loseKey("controller-2");
  await lab.mustUp({ machineType: "e2-standard-2" });
  expect(await fingerprintOn("controller-2")).toBe(before);
});

describe("--replace of a host key", () => {
  const replacing = (...hosts: string[]) =>
    hosts.flatMap((host) => ["--replace", `**:PrivateKey::${host}-host-key`]);
  const upWithPreview = (...flags: string[]) =>
    lab.run("pulumi", "up", "--yes", "--non-interactive", ...flags);
  const fingerprints = () => Promise.all(HOSTS.map(fingerprintOn));

  test("is refused by the preview if the console is, and the old key still works", async () => {
    await lab.setConsole({ isRefused: true });
    const { status, output } = await upWithPreview(...replacing("controller-1"));
    expect([status === 0, output]).toEqual([false, expect.stringContaining("CONSOLE_REFUSED")]);
    await expectReachable();
  });

  test("replaces all three keys at once, and restarts no VM or member", async () => {
    const [before, pids] = [await fingerprints(), await cluster.pids(HOSTS)];
    const { status, output } = await upWithPreview(...replacing(...HOSTS));
    expect([status, output]).toEqual([0, expect.stringContaining("3 replaced")]);
    expect(new Set([...before, ...(await fingerprints())]).size).toBe(6);
    expect([await cluster.pids(HOSTS), lab.stops()]).toEqual([pids, []]);
    await expectReachable();
    await expectNoKeyPublished(lab, HOSTS);
  });

  test("is finished by a plain up if the console was refused only after the preview", async () => {
    const before = await fingerprintOn("controller-1");
    await lab.setConsole({ isRefused: true });
    expect(await lab.upRefused({}, ...replacing("controller-1"))).toContain("controller-1: CONSOLE_REFUSED");
    expect(await fingerprintOn("controller-1")).toBe(before);
    await lab.setConsole({});
    expect((await upWithPreview()).status).toBe(0);
    expect([(await fingerprintOn("controller-1")) === before, lab.stops()]).toEqual([false, []]);
    await expectReachable();
  });

  test("is finished by a plain up after a kill at each step, each followed by another --replace", async () => {
    const moments = [
      // The VM has the new key, which only its metadata records.
      /member-1-install updating/,
      // The VM has a temporary key, and the metadata still names the last one.
      /waiting for its SSH host key/,
      // The metadata names the new key, which may not have been sent yet.
      /Instance controller-1 updated/,
    ];
    for (const moment of moments) {
      const run = lab.startUp(...replacing("controller-1"));
      expect(await run.shows((output) => moment.exec(output)?.[0])).toBeDefined();
      expect(lab.cutNow()).toBe(true);
      await run.ended;
      await lab.unlock();
    }
    await lab.mustUp();
    expect(lab.stops()).toEqual([]);
    await expectReachable();
  });

  test("keeps the old key on a VM whose sshd_config has a mistake, which the tool can then correct", async () => {
    await lab.onHost("controller-1", "sh", "-c", "echo NoSuchOption yes >>/etc/ssh/sshd_config");
    const before = await fingerprintOn("controller-1");
    expect(await lab.upRefused({}, ...replacing("controller-1"))).toMatch(
      /controller-1: SSHD_CONFIG_INVALID: .*Bad configuration option: NoSuchOption/,
    );
    await lab.must("tool", "ssh", "controller-1", "sudo sed -i /NoSuchOption/d /etc/ssh/sshd_config");
    await lab.mustUp();
    expect(await fingerprintOn("controller-1")).not.toBe(before);
    await expectReachable();
  });

  test("leaves the healthy VMs reachable while the run waits for one that does not answer", async () => {
    await lab.onHost("controller-0", "systemctl", "stop", "ssh");
    const run = lab.startUp(...replacing(...HOSTS));
    expect(await run.shows((output) => /Instance controller-0 updated/.exec(output)?.[0])).toBeDefined();
    for (const host of HOSTS.slice(1)) await lab.must("tool", "ssh", host, "true");
    await lab.onHost("controller-0", "systemctl", "start", "ssh");
    expect(await run.ended).toMatchObject({ status: 0 });
    await expectReachable();
  });

  test("works for all three keys in a run that also changes machineType", async () => {
    const before = await fingerprints();
    await lab.mustUp({ machineType: "e2-standard-4" }, ...replacing(...HOSTS));
    expect(lab.membersTakenDown().sort()).toEqual(HOSTS);
    expect(new Set([...before, ...(await fingerprints())]).size).toBe(6);
    await backups.retryFailed(HOSTS);
    await cluster.expectAsDeclared();
  });
});
