import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { needs } from "../../../../tests/needs.ts";
import { LAB_DIR } from "../../../checkout.ts";
import { killEngines } from "../../../commands/shared/engine.ts";
import { runQuietly } from "../../../commands/shared/quietRun.ts";
import { start } from "../../../commands/start.ts";
import type { HostSpec } from "../../../hosts/backend.ts";
import { readBootFailures } from "../../../hosts/bootFailures.ts";
import { powerOff } from "../../../hosts/faults.ts";
import { checkInotify } from "../../../hosts/inotify.ts";
import { Machine } from "../../../hosts/machine.ts";
import { createLabNetwork } from "../../../hosts/network.ts";
import { NspawnBackend } from "../../../hosts/nspawnBackend.ts";

// `lab start` on the real backend, with a script in place of systemd-nspawn, and without mounts, networks or cgroups.

jest.mock("../../../checkout", () => ({
  ...jest.requireActual("../../../checkout"),
  LAB_DIR: require("node:fs").mkdtempSync(`${require("node:os").tmpdir()}/boot-failure-`),
}));
jest.mock("../../../hosts/cgroups", () => ({
  createCgroups: () => ["/dev/null"],
  killProcesses: jest.fn(),
  removeCgroups: jest.fn(),
}));
jest.mock("../../../hosts/disks");
jest.mock("../../../hosts/inotify");
jest.mock("../../../hosts/namespaces");
jest.mock("../../../hosts/network");
jest.mock("../../../hosts/rootFs");
jest.mock("../../../watch/install", () => ({ installWatch: () => "--bind=/watch" }));
jest.mock("../../../commands/boot", () => ({ boot: { run: jest.fn() } }));
jest.mock("../../../commands/plugins", () => ({ describePlugins: () => [] }));
jest.mock("../../../commands/shared/engine", () => ({ killEngines: jest.fn() }));
jest.mock("../../../commands/shared/pulumi", () => ({ capturePulumi: () => "" }));
jest.mock("../../../commands/shared/quietRun", () => ({ runQuietly: jest.fn() }));
jest.mock("../../../commands/shared/toolchain", () => ({ pluginKinds: () => [] }));

const { test } = needs("Linux");

const NAME = "controller-0";
const HOST: HostSpec = {
  name: NAME,
  ip: "10.240.0.10",
  bootDiskId: "boot",
  release: "bookworm",
  network: "vpc",
  attachedDisks: [],
  tags: [],
};

/** Like the real one, it has the host's init as its child, and exits with code 1 if that is killed. */
const NSPAWN = `#!/bin/bash
sleep 600 &
trap 'kill $!; exit "$(<"\${0%/*}/exit-code")"' USR1
trap 'kill $!; exit 1' TERM
echo "Failed to mount cgroup at /sys/fs/cgroup/systemd"
touch "\${0%/*}/started"
wait $! || exit 1
`;

const bin = join(LAB_DIR, "bin");
const realNow = Date.now;
let backend: NspawnBackend;
let poweredOff: string[];
let skippedMs: number;

beforeEach(() => {
  mkdirSync(bin, { recursive: true });
  writeFileSync(join(bin, "systemd-nspawn"), NSPAWN, { mode: 0o755 });
  jest.replaceProperty(process, "env", { PATH: `${bin}:${process.env.PATH}` });
  for (const method of ["log", "error"] as const) jest.spyOn(console, method).mockImplementation();
  // The sockets would be this machine's own.
  jest.spyOn(Machine.prototype, "listensForSsh").mockReturnValue(false);
  skippedMs = 0;
  jest.spyOn(Date, "now").mockImplementation(() => realNow() + skippedMs);
  jest.mocked(killEngines).mockReset();
  jest.mocked(createLabNetwork).mockResolvedValue();
  // The previous test's backend can report its host's exit during this test. Give each backend a list of its
  // own, so that such a late report is not mistaken for the exit of this test's host.
  const names: string[] = [];
  poweredOff = names;
  backend = new NspawnBackend({
    labDir: LAB_DIR,
    baseImageDir: () => "",
    bootMs: () => 0,
    poweredOff: (name) => names.push(name),
  });
});
afterEach(async () => {
  await backend.destroy(NAME);
  jest.restoreAllMocks();
  rmSync(LAB_DIR, { recursive: true });
});

async function until(isDone: () => boolean): Promise<void> {
  while (!isDone()) await sleep(10);
}

async function startHost(): Promise<void> {
  await backend.start(HOST);
  await until(() => existsSync(join(bin, "started")));
}

function exitWith(code: number): void {
  writeFileSync(join(bin, "exit-code"), String(code));
  rmSync(join(bin, "started"));
  process.kill(Number(readFileSync(join(LAB_DIR, "hosts", NAME, "pid"), "utf8")), "SIGUSR1");
}

/** Runs `lab start` with an engine that does this, and then waits for two minutes of lab time unless it is killed. */
function startWithEngine(act: () => Promise<unknown>): Promise<number> {
  jest.mocked(runQuietly).mockImplementation(async () => {
    // The time of a host's start comes from a file, and can lag a few milliseconds behind the clock.
    await sleep(20);
    await act();
    for (let polls = 0; polls < 3; polls++) {
      await sleep(510);
      if (jest.mocked(killEngines).mock.calls.length > 0) return 137;
      skippedMs += 61_000;
    }
    return 0;
  });
  return start.run([]);
}

const failure = () => readBootFailures(LAB_DIR)[0]?.reason;

test("a host that exits just after it has started ends the run, with its console and what to try", async () => {
  const run = startWithEngine(async () => {
    await startHost();
    exitWith(255);
    await until(() => poweredOff.length > 0);
  });
  await expect(run).rejects.toThrow(
    /^controller-0 failed to boot: systemd-nspawn exited with code 255.*its console:\n {4}Failed to mount cgroup.*What to try:.*lab -- down && npm start$/s,
  );
  expect([skippedMs, poweredOff]).toEqual([0, [NAME]]);
});

test.each([
  ["hangs", () => undefined, "lab -- logs controller-0.*npm start\n.*without this limit instead.*pulumi up$"],
  ["shuts down", () => exitWith(0), "dmesg"],
])("a host that %s before its sshd listens ends the run after a minute", async (_, act, advice) => {
  const run = startWithEngine(async () => {
    await startHost();
    act();
  });
  await expect(run).rejects.toThrow(new RegExp(`its sshd did not start within 60 s.*${advice}`, "s"));
  expect(skippedMs).toBe(61_000);
});

test("a host that cannot be started at all is reported, even if it is deleted and the engine fails first", async () => {
  jest.mocked(checkInotify).mockImplementationOnce(() => {
    throw new Error("too few inotify instances");
  });
  jest.mocked(runQuietly).mockImplementation(async () => {
    await expect(backend.start(HOST)).rejects.toThrow(
      "controller-0 did not start: too few inotify instances",
    );
    // The API removes a new VM whose host could not be started.
    await backend.destroy(NAME);
    return 255;
  });
  await expect(start.run([])).rejects.toThrow("controller-0 failed to boot: too few inotify instances");
});

test("a host fails if the lab's network cannot be created", async () => {
  jest.mocked(createLabNetwork).mockRejectedValueOnce(new Error("no bridge"));
  await expect(backend.start(HOST)).rejects.toThrow("controller-0 did not start: no bridge");
  expect(failure()).toBe("no bridge");
});

test("a host whose sshd listens never ends the run", async () => {
  jest.mocked(Machine.prototype.listensForSsh).mockReturnValue(true);
  expect(await startWithEngine(startHost)).toBe(0);
});

test("a host that failed before this run is left to Pulumi, and its next boot clears the failure", async () => {
  await startHost();
  exitWith(1);
  await until(() => poweredOff.length > 0);
  await sleep(20);
  expect(await startWithEngine(async () => undefined)).toBe(0);
  expect(failure()).toBe("systemd-nspawn exited with code 1");
  await startHost();
  expect(failure()).toBeUndefined();
});

test.each([
  ["shuts itself down", async () => exitWith(0)],
  ["loses power", () => powerOff(LAB_DIR, NAME)],
  ["is stopped through the API", () => backend.stop(NAME)],
])("a host that %s is off, and has not failed", async (_, act) => {
  await startHost();
  await act();
  await until(() => poweredOff.length > 0);
  expect(failure()).toBeUndefined();
});

test("a host that reboots itself comes back", async () => {
  await startHost();
  exitWith(133);
  await until(() => existsSync(join(bin, "started")));
  expect([poweredOff, failure()]).toEqual([[], undefined]);
});

test("a host that cannot come back from a reboot is off, and does not crash the daemon", async () => {
  await startHost();
  jest.mocked(checkInotify).mockImplementationOnce(() => {
    throw new Error("too few inotify instances");
  });
  exitWith(133);
  await until(() => poweredOff.length > 0);
  expect(failure()).toBe("too few inotify instances");
});
