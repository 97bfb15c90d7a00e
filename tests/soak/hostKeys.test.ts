import { Backups } from "../e2e/harness/backups";
import { Cluster, controllers, SEED_IDS, zoneOf } from "../e2e/harness/cluster";
import { Lab } from "../e2e/harness/lab";
import { runBlock } from "../e2e/harness/page";
import { expectNoKeyPublished } from "../e2e/harness/published";

// A new VM's host key arrives through a console that is late, empty, refused, cleared or forged, or the run says why not.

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

test("the command that status gives reinstalls a lost key, and keeps the VM and the key", async () => {
  const host = "controller-1";
  const identity = async () => [
    ((await lab.api("GET", `zones/${zoneOf(host)}/instances/${host}`)) as { id: string }).id,
    await lab.onHost(host, "ssh-keygen", "-l", "-f", KEY_FILE),
  ];
  const before = await identity();
  await lab.onHost(host, "sh", "-c", `rm ${KEY_FILE} && ssh-keygen -q -t ed25519 -N '' -f ${KEY_FILE}`);
  await lab.onHost(host, "sh", "-c", `rm ${KEY_FILE}.pub && systemctl restart ssh`);

  const { nextCommand } = JSON.parse((await lab.run("tool", "status", "--format", "json")).stdout);
  expect(nextCommand).toMatch(/^gcloud compute instances stop controller-1 .* && pulumi up --refresh/);
  await runBlock(lab, nextCommand.replace(" && ", "\n"));
  expect(await identity()).toEqual(before);
  await backups.retryFailed(HOSTS);
  await cluster.expectAsDeclared();
});
