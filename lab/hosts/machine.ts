import { type ChildProcess, spawn } from "node:child_process";
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { stripVTControlCharacters } from "node:util";
import { installWatch } from "../watch/install.ts";
import { recordEvent } from "../watch/record.ts";
import type { AttachedDisk, HostRelease, HostSpec } from "./backend.ts";
import { createCgroups, killProcesses, removeCgroups } from "./cgroups.ts";
import type { Disks } from "./disks.ts";
import { checkInotify } from "./inotify.ts";
import { machineName } from "./names.ts";
import { inHost, nft } from "./namespaces.ts";
import { createHostNetwork, removeHostNetwork } from "./network.ts";
import { RootFs } from "./rootFs.ts";
import { run } from "./run.ts";
import { signal } from "./signal.ts";

const START_MS = 10_000;
const STOP_MS = 20_000;
const POLL_MS = 50;
const CONSOLE_LINES = 15;

/** A line of /proc/net/tcp for a socket that listens (state 0A) on port 22 (0016). */
const SSH_LISTENER = /^ *\d+: \w+:0016 \w+:\w+ 0A /m;

/** One host: a systemd-nspawn machine on its own root, disks, cgroups and network namespace. */
export class Machine {
  private readonly name: string;
  private readonly labDir: string;
  private readonly disks: Disks;
  readonly dir: string;
  private readonly rootFs: RootFs;

  constructor(name: string, labDir: string, baseImageDir: (release: HostRelease) => string, disks: Disks) {
    this.name = name;
    this.labDir = labDir;
    this.disks = disks;
    this.dir = join(labDir, "hosts", name);
    this.rootFs = new RootFs(this.dir, baseImageDir, disks);
  }

  /** The spec with which the host was last started. */
  get spec(): HostSpec {
    const file = join(this.dir, "spec.json");
    if (!existsSync(file)) throw new Error(`there is no host ${this.name}`);
    return JSON.parse(readFileSync(file, "utf8")) as HostSpec;
  }

  /**
   * @param firewall the nft script with the VPC's rules. Each boot gets a new network namespace, and rules that were
   *   added to it later would drop the connections that they have not tracked.
   * @returns the systemd-nspawn process, or undefined if the host was already running.
   */
  async start(spec: HostSpec, firewall: string): Promise<ChildProcess | undefined> {
    if (this.isRunning()) return undefined;
    await killProcesses(machineName(this.name));
    checkInotify();
    mkdirSync(this.dir, { recursive: true });
    writeFileSync(join(this.dir, "spec.json"), JSON.stringify(spec));
    await this.rootFs.mount(spec);
    const disks = await Promise.all(spec.attachedDisks.map((disk) => this.bindArguments(disk)));
    await createHostNetwork(this.name, spec.ip);
    await nft(machineName(this.name), firewall);
    const watch = installWatch(this.rootFs.root, this.labDir);
    const diskIds = spec.attachedDisks.map(({ id }) => id);
    recordEvent(this.labDir, { type: "booted", host: this.name, ip: spec.ip, disks: diskIds });
    const child = this.spawn([...disks.flat(), watch]);
    const end = Date.now() + START_MS;
    while (this.leader() === undefined) {
      // Do not use isRunning here: a process briefly has no command line during exec.
      if (child.exitCode !== null || child.signalCode !== null) throw new Error(describeExit(child));
      if (Date.now() > end) throw new Error(`systemd-nspawn started no init within ${START_MS / 1000} s`);
      await setTimeout(POLL_MS);
    }
    return child;
  }

  async stop(): Promise<void> {
    const pid = this.pid();
    if (pid !== undefined) {
      // systemd-nspawn turns this signal into a clean shutdown of the host.
      signal(pid, "SIGTERM");
      if (!(await this.waitForExit(STOP_MS))) await this.kill();
    }
    await this.clean();
  }

  /** Simulates a power cut. */
  async kill(): Promise<void> {
    const leader = this.leader();
    if (leader !== undefined) signal(leader, "SIGKILL");
    await this.waitForExit(2_000);
    const pid = this.pid();
    if (pid !== undefined) signal(pid, "SIGKILL");
    await this.waitForExit(5_000);
  }

  /** Stops and removes the host, but keeps its disks. */
  async destroy(): Promise<void> {
    await this.stop();
    rmSync(this.dir, { recursive: true, force: true });
  }

  isRunning(): boolean {
    return this.pid() !== undefined;
  }

  /** PID of the host's init, as this machine sees it. */
  leader(): number | undefined {
    const pid = this.pid();
    if (pid === undefined) return undefined;
    const children = readProcessFile(pid, `task/${pid}/children`).trim().split(" ");
    return Number(children[0]) || undefined;
  }

  /** When the host was last started. It is undefined after {@link stop}, but not after any other exit. */
  startedAt(): number | undefined {
    return statSync(join(this.dir, "pid"), { throwIfNoEntry: false })?.mtimeMs;
  }

  /** Reads the host's sockets instead of connecting, so that the answer does not depend on its firewall. */
  listensForSsh(): boolean {
    const leader = this.leader();
    return leader !== undefined && SSH_LISTENER.test(readProcessFile(leader, "net/tcp"));
  }

  /** What the host has written to its console since it was last started. */
  consoleOutput(): string {
    const file = join(this.dir, "console.log");
    return existsSync(file) ? readFileSync(file, "utf8") : "";
  }

  /** The last lines of the host's console, as a paragraph of an error message. */
  describeConsole(): string {
    const text = stripVTControlCharacters(this.consoleOutput());
    const lines = text.split(/[\r\n]+/).filter(Boolean);
    if (lines.length === 0) return "Its console is empty.";
    return ["The last lines of its console:", ...lines.slice(-CONSOLE_LINES)].join("\n    ");
  }

  /** Runs a program in the host, without SSH. */
  async inside(argv: readonly string[]): Promise<string> {
    const leader = this.leader();
    if (leader === undefined) throw new Error(`${this.name} is not running`);
    const [program = "", ...args] = inHost(leader, argv);
    return run(program, args);
  }

  private async bindArguments({ id, deviceName }: AttachedDisk): Promise<string[]> {
    const device = await this.disks.attach(id);
    return [`--bind=${device}`, `--bind=${device}:/dev/disk/by-id/google-${deviceName}`];
  }

  private spawn(binds: readonly string[]): ChildProcess {
    const machine = machineName(this.name);
    const cgroups = createCgroups(machine);
    const nspawn = [
      "systemd-nspawn",
      "--quiet",
      "--boot",
      "--register=no",
      "--keep-unit",
      "--resolv-conf=off",
      "--timezone=off",
      // With `pipe`, the host would have no /dev/console, and a boot that hangs would leave nothing in console.log.
      "--console=read-only",
      // systemd needs this, as on a VM, to set up the loopback device of a unit with a private network.
      "--capability=CAP_NET_ADMIN",
      `--machine=${machine}`,
      `--hostname=${this.name}`,
      `--directory=${this.rootFs.root}`,
      `--network-namespace-path=/run/netns/${machine}`,
      ...binds,
    ];
    const enter = cgroups.map((file) => `echo $$ >'${file}'`).join(" && ");
    const console = openSync(join(this.dir, "console.log"), "w", 0o600);
    const child = spawn("/bin/sh", ["-c", `${enter} && exec "$@"`, "sh", ...nspawn], {
      stdio: ["ignore", console, console],
      detached: true,
      env: { PATH: process.env.PATH, SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: "1" },
    });
    closeSync(console);
    child.unref();
    writeFileSync(join(this.dir, "pid"), String(child.pid));
    return child;
  }

  private async clean(): Promise<void> {
    await this.rootFs.unmount();
    const spec = existsSync(join(this.dir, "spec.json")) ? this.spec : undefined;
    for (const disk of spec?.attachedDisks ?? []) await this.disks.detach(disk.id);
    if (spec) await this.disks.detach(spec.bootDiskId);
    await removeHostNetwork(this.name);
    removeCgroups(machineName(this.name));
    rmSync(join(this.dir, "pid"), { force: true });
  }

  private pid(): number | undefined {
    try {
      const pid = Number(readFileSync(join(this.dir, "pid"), "utf8"));
      return runsMachine(pid, machineName(this.name)) ? pid : undefined;
    } catch (error) {
      // Checking that the file exists would be a race, because the daemon can remove it at any time.
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
      throw error;
    }
  }

  private async waitForExit(ms: number): Promise<boolean> {
    const end = Date.now() + ms;
    while (this.isRunning()) {
      if (Date.now() > end) return false;
      await setTimeout(POLL_MS);
    }
    return true;
  }
}

/** Says how a host's systemd-nspawn process ended. */
export function describeExit({ exitCode, signalCode }: ChildProcess): string {
  return `systemd-nspawn ${signalCode ? `was killed by ${signalCode}` : `exited with code ${exitCode}`}`;
}

/** PIDs are reused, so check that the process's command line names this machine. */
function runsMachine(pid: number, machine: string): boolean {
  return readProcessFile(pid, "cmdline").includes(`--machine=${machine}`);
}

/** Returns an empty string if the process has exited. */
function readProcessFile(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch {
    return "";
  }
}
