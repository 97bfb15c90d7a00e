import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { execa } from "execa";
import { processesWith, procList, signal } from "../../lab/commands/shared/processes.ts";
import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers, etcdctlFor } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { mustType } from "../e2e/harness/typePage.ts";
import { manualBlock } from "../manual/blocks.ts";

// `etcdctl --backup`, which runs etcdctl on a temporary copy of a backup.

const HOSTS = controllers(3);
const HOST = "controller-1";
const BINARY = Buffer.concat([randomBytes(900_000), Buffer.from("\0\r\n\n")]);
const ODD_KEY = 'it\'s "$(touch /tmp/injected)" `id` \\ é\n; *';
const COPIES = "/var/tmp/etcd-temporary-copy-*";
const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);
let address: string;
let pids: unknown;

const onHost = (script: string, host = HOST) => lab.onHost(host, "bash", "-c", script);
const roles = () => readFileSync(join(lab.dir, `${backups.bucket}.roles`), "utf8");
const readArgs = (source: string, words: string[]) => ["tool", "etcdctl", "--backup", source, ...words];

beforeAll(async () => {
  await backups.boot();
  await lab.mustUp({ backupBucket: backups.bucket, etcdVersion: RECOMMENDED });
  for (const host of HOSTS) await onHost("systemctl stop 'etcd-backup*.timer'", host);
  writeFileSync(await lab.pathOn(HOST, "/root/value"), BINARY);
  await onHost(`${etcdctlFor()} put binary </root/value`);
  await backups.put(ODD_KEY, "odd");
  await backups.put("key", "in the backup");
  address = await backups.save(HOST);
  await backups.put("key", "live");
  pids = await cluster.pids(HOSTS);
});
afterAll(() => lab.down());

/** However a read has ended, it leaves no copy, process or grant. */
afterEach(async () => {
  const left = `compgen -G '${COPIES}' || pgrep -a -f '^/opt/etcd/|[r]ead-backup'`;
  const wait = `for _ in {1..50}; do { ${left}; } >/dev/null || break; sleep 0.1; done; ${left} || true`;
  expect(await Promise.all(HOSTS.map((host) => onHost(wait, host)))).toEqual(["", "", ""]);
  expect(roles()).not.toContain("objectViewer");
});

/** Also prints the output, so that it can be read as an operator would see it. */
async function read(exitCode: number, source: string, ...words: string[]) {
  const ran = await lab.run(...readArgs(source, words));
  process.stderr.write(`\n$ etcdctl --backup ${source} ${words.join(" ")}\n${ran.output}\n`);
  expect(ran.status).toBe(exitCode);
  return ran;
}

function readBytes(input: string, ...words: string[]) {
  const options = {
    env: { ETCD_LAB_DIR: lab.dir },
    input,
    encoding: "buffer",
    stripFinalNewline: false,
  } as const;
  return execa(join(import.meta.dirname, "../../lab/bin/lab"), readArgs(address, words), options);
}

/** Starts a read that lasts until it is stopped, and returns when its grant has been revoked. */
async function startLastingRead() {
  const running = lab.start(...readArgs(address, ["--on", HOST, "watch", "key", "--rev=1"]));
  expect(await running.shows((output) => /in the backup/.exec(output)?.[0])).toBeDefined();
  while (roles().includes("objectViewer")) await onHost("sleep 0.2");
  return running;
}

/** Signals the tool and the programs that it has started, as a terminal does. */
function signalReaders(name: NodeJS.Signals): void {
  for (const pid of processesWith(`ETCD_LAB_DIR=${lab.dir}`))
    if (procList(pid, "cmdline").some((word) => word === "--backup" || word.startsWith("sudo bash -c")))
      signal(pid, name);
}

test("a follower reads the backup, and stdout has only etcdctl's output", async () => {
  const { stdout, output } = await read(0, "latest", "get", "key", "--print-value-only");
  expect(stdout).toBe("in the backup");
  expect(output).toMatch(new RegExp(`Reading ${address}.*Letting.*Revoking`, "s"));
  expect(output).not.toContain(`directory on ${await cluster.leader(HOSTS)}`);
});

test("the block in restore.md prints a key only if the backup has it", async () => {
  await backups.put("later", "live");
  const blocks = [manualBlock("select-backup"), manualBlock("read-backup")];
  expect(await mustType(lab.dir, blocks, { BACKUP: address, KEY: "key" })).toMatch(/^key$/m);
  expect(await mustType(lab.dir, blocks, { BACKUP: address, KEY: "later" })).not.toMatch(/^later$/m);
});

test("two readers and a dry run work at once, and values, arguments and stdin arrive unchanged", async () => {
  const [binary, odd, dryRun] = await Promise.all([
    readBytes("", "get", "binary", "--print-value-only"),
    readBytes("", "get", ODD_KEY, "--print-value-only").then(async (first) => ({
      first,
      second: await readBytes("\nput key changed\nget key\n\n\n", "txn"),
    })),
    lab.must("tool", "restore", address, "--dry-run"),
  ]);
  expect(Buffer.concat([BINARY, Buffer.from("\n")]).equals(binary.stdout)).toBe(true);
  expect(Buffer.from(odd.first.stdout).toString()).toBe("odd\n");
  expect(Buffer.from(odd.second.stdout).toString()).toContain("key\nchanged\n");
  expect(dryRun.output).toMatch(/Test restore: +succeeded/);
  expect(await backups.valueOf("key")).toBe("live");
});

test("the exit code is etcdctl's, and --cluster finds only the copy", async () => {
  expect((await read(1, address, "get", "key", "--rev=99999")).output).toContain("is a future revision");
  const { stdout } = await read(0, address, "endpoint", "status", "--cluster");
  expect(stdout).toMatch(/^https:\/\/127\.0\.0\.1:2379, [^\n]*$/);
});

test("the copy is isolated and limited, and Ctrl-C removes it", async () => {
  const running = await startLastingRead();
  const programs = (await onHost("pgrep -f ^/opt/etcd/")).split("\n");
  expect(programs).toHaveLength(2);
  for (const pid of programs) {
    expect(await onHost(`nsenter -t ${pid} -n ip -o address | awk '{ print $2 }' | uniq`)).toBe("lo");
    expect(await onHost(`nsenter -t ${pid} -n ip route`)).toBe("");
    expect(await onHost(`cat /proc/${pid}/oom_score_adj`)).toBe("1000");
    expect(await onHost(`cat /proc/${pid}/limits`)).toMatch(/^Max data size +\d+ +\d+ /m);
    const asCopy = `setpriv --reuid=$(stat -c %u ${COPIES}) --regid=$(stat -c %g ${COPIES}) --clear-groups`;
    expect(await onHost(`ps -o uid= -p ${pid} | tr -d ' '`)).toBe(await onHost(`stat -c %u ${COPIES}`));
    await expect(onHost(`${asCopy} ls /var/lib/etcd/member`)).rejects.toThrow("Permission denied");
  }
  // The throttle pauses the server most of the time.
  const states = await onHost(`for _ in {1..20}; do ps -o state= -p ${programs[0]}; sleep 0.01; done`);
  expect(states).toContain("T");
  for (const user of ["nobody", "etcd"])
    await expect(onHost(`runuser -u ${user} -- ls ${COPIES}`)).rejects.toThrow("Permission denied");
  await backups.save(HOST);

  signalReaders("SIGINT");
  expect(await running.ended).toMatchObject({ status: 130, output: expect.stringContaining("Interrupted") });
});

test("etcdctl's stderr is shown while it runs, so Ctrl-C does not lose it", async () => {
  const complains = ["watch", "key", "--rev=1", "--", "sh", "-c", "echo $((6 * 7)) problems >&2"];
  const running = lab.start(...readArgs(address, complains));
  expect(await running.shows((output) => /42 problems/.exec(output)?.[0])).toBeDefined();
  signalReaders("SIGINT");
  expect((await running.ended).status).toBe(130);
});

test("Ctrl-C while the bucket is open to the controllers revokes the grant", async () => {
  const running = lab.start(...readArgs(address, ["watch", "key"]));
  await running.shows((output) => /Letting.*Restoring/s.exec(output)?.[0]);
  expect(roles()).toContain("objectViewer");
  signalReaders("SIGINT");
  expect((await running.ended).status).toBe(130);
});

test("the controller removes the copy of a tool that was killed", async () => {
  const running = await startLastingRead();
  expect(await onHost(`ls ${COPIES}`)).toContain("data");
  lab.killCommands("--backup");
  await running.ended;
});

test("a lost connection is reported", async () => {
  const running = await startLastingRead();
  await onHost("kill $(pgrep -f '^sshd.*@notty')");
  expect(await running.ended).toMatchObject({ status: 255, output: expect.stringContaining("was lost") });
});

test("a read that needs too much memory ends the copy or etcdctl, and not the member", async () => {
  await cluster.writeMegabytes(100);
  const large = await backups.save(HOST);
  // The lab's hosts see all of this machine's memory.
  await onHost(
    "sed -E 's/^MemAvailable:.*/MemAvailable: 750000 kB/' /proc/meminfo >/run/meminfo && mount --bind /run/meminfo /proc/meminfo",
  );
  try {
    expect((await read(0, large, "--on", HOST, "get", "key")).stdout).toBe("key\nlive");
    const { output } = await read(1, large, "--on", HOST, "get", "key-", "--prefix", "--sort-by=VALUE");
    expect(output).toContain("ran out of memory");
    // In that read, either program can be the first to reach its limit. This value only ever reaches etcdctl.
    await expect(readBytes("x".repeat(300e6), "--on", HOST, "put", "key")).rejects.toThrow(
      /^(?!.*goroutine).*etcdctl ran out of memory/s,
    );
  } finally {
    await onHost("umount /proc/meminfo");
  }
  expect(await cluster.pids(HOSTS)).toEqual(pids);
});

test("a damaged and a missing backup are reported", async () => {
  const file = join(lab.dir, basename(address));
  writeFileSync(file, readFileSync(backups.fileOf(address)).fill(0, 500_000, 500_100));
  const damaged = `gs://${backups.bucket}/damaged/${basename(address)}`;
  await mustType(lab.dir, [`gcloud storage cp ${file} ${damaged}`]);
  expect((await read(2, damaged, "get", "key")).output).toMatch(/BACKUP_DAMAGED.*choose another backup/);
  expect((await read(2, damaged.replace("damaged", "gone"), "get", "key")).output).toContain(
    "does not exist",
  );
});

test("too little room is reported", async () => {
  await onHost("mount -t tmpfs -o size=100m tmpfs /var/tmp");
  const { output } = await read(2, address, "--on", HOST, "get", "key").finally(() =>
    onHost("umount /var/tmp"),
  );
  expect(output).toMatch(/BOOT_DISK_FULL: a copy of the backup needs/);
});

test("a copy does not survive a reset of its VM", async () => {
  const running = await startLastingRead();
  expect(await onHost(`ls ${COPIES}`)).toContain("kubernetes-key.pem");
  // Otherwise the reading process could remove the copy when its connection closes.
  await onHost("kill -STOP $(pgrep -f '[r]ead-backup')");
  await lab.must("reset", HOST);
  lab.killCommands("--backup");
  await running.ended;
  await untilWell(lab, HOST);
  expect(await onHost(`compgen -G '${COPIES}' || true`)).toBe("");
});

test("a backup with authentication on is read while the cluster is down", async () => {
  const steps = ["user add root:x", "role add root", "user grant-role root root"];
  const member = ["user add etcd-member --no-password", "user grant-role etcd-member root", "auth enable"];
  await onHost([...steps, ...member].map((words) => `${etcdctlFor()} ${words}`).join(" && "));
  const guarded = await backups.save(HOST);
  await backups.turnOff(HOSTS);
  expect((await read(0, guarded, "auth", "status")).stdout).toContain("Authentication Status: true");
  expect((await read(0, "latest", "get", "key", "--print-value-only")).stdout).toBe("live");
});
