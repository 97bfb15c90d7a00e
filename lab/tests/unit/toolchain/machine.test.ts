import { execFileSync, spawnSync } from "node:child_process";
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { needs } from "../../../../tests/needs.ts";
import type { Toolchain } from "../../../commands/shared/toolchain.ts";
import { machineOfSize } from "./machineOfSize.ts";

// Tests machine.sh on this machine, minus whatever each test takes away.

const ROOT = resolve(import.meta.dirname, "../../../..");
const MACHINE = join(ROOT, "lab/toolchain/machine.sh");
const SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "machine-"));
  mkdirSync(join(directory, "bin"));
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Runs a command with the test's fakes first on the PATH, and with an empty cache. */
function run(argv: string[], env: Record<string, string> = {}) {
  const [command = "", ...args] = argv;
  const { status, stdout, stderr } = spawnSync(command, args, {
    encoding: "utf8",
    env: {
      HOME: directory,
      ETCD_LAB_CACHE: join(directory, "cache/not/yet"),
      PATH: `${directory}/bin:${process.execPath.replace(/\/node$/, "")}:${SYSTEM_PATH}`,
      ...env,
    },
  });
  return { status, stdout, stderr };
}

const lines = (argv: string[]) => run(argv).stdout.split("\n").filter(Boolean);

function fake(program: string, script: string): void {
  const file = join(directory, "bin", program);
  writeFileSync(file, `#!/bin/bash\n${script}\n`);
  chmodSync(file, 0o755);
}

const testOnLinux = needs("Linux").test;

/** Only root can drop capabilities, and machine.sh probes cgroups only as root. */
const testAsRoot = needs("Linux", "root").test;

const without = (...capabilities: string[]) => [
  "setpriv",
  `--bounding-set=${capabilities.map((name) => `-${name}`).join(",")}`,
  "--inh-caps=-all",
];

/** The capabilities that the test dropped, plus any that this machine never had. */
const LACKING = /^(?: {2}- )?capabilities: CAP_SYS_ADMIN, CAP_NET_ADMIN(, CAP_\w+)*$/m;

testAsRoot.each(["mknod", "sys_chroot"])("CAP_%s is needed", (name) => {
  expect(lines([...without(name), MACHINE])[0]).toMatch(
    new RegExp(`^capabilities: .*CAP_${name.toUpperCase()}`),
  );
});

testOnLinux("an ordinary user is told that the lab needs root", () => {
  // Copy the scripts, because other users may not be able to read the checkout.
  cpSync(join(ROOT, "lab/toolchain"), join(directory, "toolchain"), { recursive: true });
  execFileSync("chmod", ["-R", "a+rX", directory]);
  const become = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"];
  const machine = [...(process.getuid?.() === 0 ? become : []), join(directory, "toolchain/machine.sh")];
  expect(lines(machine)[0]).toBe("root: the lab creates network namespaces and mounts");
});

testAsRoot("read-only cgroups are reported", () => {
  fake("mkdir", '[[ $1 != */etcd-lab-probe-* ]] && exec /bin/mkdir "$@"');
  expect(run([MACHINE]).stdout).toMatch(/cgroups: \/sys\/fs\/cgroup.* is not writable/);
});

describe.each([
  ["without Pulumi", "exit 1"],
  ["with Pulumi installed", "echo v3.999.0"],
])("%s", (_, pulumi) => {
  /** The lines about memory and disk space on a machine of this size. */
  function shortages(memoryMb: number, freeMb: number, ...args: string[]): string[] {
    for (const name of ["pulumi", "pulumi-language-nodejs"]) fake(name, pulumi);
    for (const [program, script] of Object.entries(machineOfSize(memoryMb, freeMb))) fake(program, script);
    return lines([MACHINE, ...args]).filter((line) => /^(memory|disk space):/.test(line));
  }

  testOnLinux("too little disk space and memory are reported", () => {
    expect(shortages(512, 100)).toEqual([
      expect.stringMatching(/^disk space: .* has 100 MB free and needs 1500 MB; set ETCD_LAB_CACHE/),
      "memory: this machine has 512 MB and needs 1500 MB",
    ]);
  });

  testOnLinux("a VM with 2 GB of memory and a 10 GB disk can run the lab, but cannot build Pulumi", () => {
    expect(shortages(1970, 6800)).toEqual([]);
    expect(shortages(1970, 6800, "build")).toEqual([
      expect.stringMatching(/^disk space: .* has 6800 MB free and needs 7000 MB/),
      "memory: this machine has 1970 MB and needs 3500 MB",
    ]);
  });
});

// machine.sh skips these probes if a capability is missing.
const testWithCapabilities = needs("Linux", "root", {
  what: "the lab's capabilities",
  isMet: () => !/^capabilities: /m.test(spawnSync(MACHINE, { encoding: "utf8" }).stdout),
}).test;

testWithCapabilities.each([
  ["namespaces", "unshare", "exit 1"],
  ["overlayfs", "mount", '[[ $* == *overlay* ]] && exit 1; exec /bin/mount "$@"'],
  ["loop devices", "losetup", "exit 1"],
])("a failed probe for %s is reported", (what, program, script) => {
  const report = expect.stringMatching(`^${what}: `);
  expect(lines([MACHINE])).not.toContainEqual(report);
  fake(program, script);
  expect(lines([MACHINE])).toContainEqual(report);
});

testWithCapabilities("the probes work with the PATH of an ordinary user on Debian, which has no sbin", () => {
  expect(run([MACHINE], { PATH: "/usr/local/bin:/usr/bin:/bin" }).stdout).not.toContain("losetup");
});

testWithCapabilities("a container gets the loop devices that were created after it started", () => {
  const dev = join(directory, "dev");
  const container = `mkdir ${dev} && mount -t tmpfs none ${dev} && cp -a /dev/null /dev/urandom /dev/loop-control ${dev} &&
    ln -s /proc/self/fd ${dev}/fd && mount --move ${dev} /dev && exec "$0"`;
  const found = lines(["unshare", "--mount", "sh", "-c", container, MACHINE]);
  expect(found.filter((line) => line.startsWith("loop devices"))).toEqual([]);
});

testWithCapabilities.each([
  ["11/bullseye", true],
  ["12/bookworm", false],
])("a keyring whose newest key is for Debian %s is too old: %s", (release, isTooOld) => {
  const withKeyring = `mount -t tmpfs none /usr/share && mkdir /usr/share/keyrings &&
    echo "Debian Archive Automatic Signing Key (${release})" >/usr/share/keyrings/debian-archive-keyring.gpg && exec "$0"`;
  const { stdout, stderr } = run(["unshare", "--mount", "sh", "-c", withKeyring, MACHINE]);
  expect([stdout.includes("Debian 12's signing keys: "), stderr]).toEqual([isTooOld, ""]);
});

/** Copies the lab into a checkout with setup's manifest, without which it would only report that it is not set up. */
function labAfterSetup(): string {
  const checkout = join(directory, "checkout");
  cpSync(join(ROOT, "lab"), join(checkout, "lab"), { recursive: true });
  for (const name of readdirSync(ROOT).filter((one) => !["lab", "node_modules"].includes(one)))
    symlinkSync(join(ROOT, name), join(checkout, name));
  // Node.js also looks for packages above the checkout.
  symlinkSync(join(ROOT, "node_modules"), join(directory, "node_modules"));
  const [cacheDir, engineDir] = [join(directory, "cache"), join(directory, "bin")];
  fake("pulumi", "exit 1");
  const manifest: Toolchain = { cacheDir, engineDir, pulumiHome: "", mirrorDir: "", workload: "" };
  const modules = join(checkout, "node_modules");
  mkdirSync(join(modules, ".cache/etcd-lab"), { recursive: true });
  writeFileSync(join(modules, ".package-lock.json"), "{}");
  writeFileSync(join(modules, ".cache/etcd-lab/toolchain.json"), JSON.stringify(manifest));
  return join(checkout, "lab/bin/lab");
}

testAsRoot("lab boot and lab start report what is missing, and leave nothing behind", () => {
  const program = labAfterSetup();
  for (const command of ["boot", "start"]) {
    const lab = join(directory, "lab");
    const argv = [...without("sys_admin", "net_admin"), program, command];
    const { status, stderr } = run(argv, { ETCD_LAB_DIR: lab });
    expect([status, stderr.split("\n")[0]]).toEqual([
      1,
      "error: this machine cannot run the lab. It is missing:",
    ]);
    expect(stderr).toMatch(LACKING);
    expect(stderr).not.toContain(" at ");
    expect(existsSync(lab)).toBe(false);
  }
});

testAsRoot("setup lists everything that is missing, and a way to get it, before it installs anything", () => {
  fake("df", "printf 'head\\n/dev/x 1 1 100 1 /\\n'");
  const setup = [...without("sys_admin", "net_admin"), join(ROOT, "lab/bin/setup")];
  const { status, stdout, stderr } = run(setup, { container: "docker" });
  expect([status, stdout]).toEqual([1, ""]);
  expect(stderr.split("\n").slice(0, 3)).toEqual([
    "error: this machine cannot run the lab. It is missing:",
    expect.stringMatching(LACKING),
    expect.stringMatching(/^ {2}- /),
  ]);
  expect(stderr).toContain("  - disk space: ");
  expect(stderr).toContain(
    `docker run --privileged --rm -it -v "$PWD:/src" -w /src node:26-bookworm bash -c 'npm start; exec bash'`,
  );
  expect(existsSync(join(directory, "cache"))).toBe(false);
});
