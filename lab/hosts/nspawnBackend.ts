import type { ChildProcess } from "node:child_process";
import { existsSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { readEvents } from "../watch/record.ts";
import type { DiskSpec, FirewallRule, HostBackend, HostRelease, HostSpec } from "./backend.ts";
import { baseImageDir, MissingImageError } from "./baseImage.ts";
import { clearBootFailure, recordBootFailure } from "./bootFailures.ts";
import { Disks } from "./disks.ts";
import { renderFirewall } from "./firewall.ts";
import { describeExit, Machine } from "./machine.ts";
import { machineName } from "./names.ts";
import { nft } from "./namespaces.ts";
import { createLabNetwork, translateExternalAddresses } from "./network.ts";

/** The backend's options. */
export interface NspawnOptions {
  readonly labDir: string;
  /** The directory of a release's base image, which is the read-only lower layer of each host's root. */
  readonly baseImageDir: (release: HostRelease) => string;
  /** The simulated boot time. If it is 0, `start` returns when the host is running. */
  readonly bootMs: () => number;
  /** Called when a host is off: it has shut down, lost power or failed. */
  readonly poweredOff: (name: string) => void;
}

/** Opens a host of the lab in this folder, for `lab logs`, the fault commands and the like. */
export function openMachine(labDir: string, name: string): Machine {
  return new Machine(name, labDir, baseImageDir, new Disks(labDir));
}

/** Names of the hosts that the lab in this folder knows. */
export function knownHosts(labDir: string): string[] {
  const dir = join(labDir, "hosts");
  return existsSync(dir) ? readdirSync(dir).sort() : [];
}

/** systemd-nspawn exits with this code when the host reboots itself. */
const REBOOT_EXIT_CODE = 133;

/** Runs each host as a local systemd-nspawn container. This needs root. */
export class NspawnBackend implements HostBackend {
  private readonly options: NspawnOptions;
  private readonly disks: Disks;
  /** Operations on a host are queued, because the API's clients do not wait for each other. */
  private readonly queues = new Map<string, Promise<unknown>>();
  private readonly booting = new Set<string>();
  /** What {@link applyFirewall} was last given, for the hosts that boot afterwards. */
  private vpc: { rules: readonly FirewallRule[]; hosts: readonly HostSpec[] } = { rules: [], hosts: [] };
  private networkReady: Promise<void> | undefined;

  constructor(options: NspawnOptions) {
    this.options = options;
    mkdirSync(options.labDir, { recursive: true });
    this.disks = new Disks(options.labDir);
  }

  async createDisk(disk: DiskSpec): Promise<void> {
    this.disks.create(disk);
  }

  resizeDisk(disk: DiskSpec): Promise<void> {
    return this.disks.resize(disk);
  }

  deleteDisk(id: string): Promise<void> {
    return this.disks.delete(id);
  }

  async start(host: HostSpec): Promise<void> {
    const { name } = host;
    const waitMs = this.machine(name).isRunning() ? 0 : this.options.bootMs();
    if (waitMs === 0) return this.enqueue(name, () => this.boot(host));
    this.booting.add(name);
    const booted = this.enqueue(name, async () => {
      await sleep(waitMs);
      await this.boot(host);
    });
    // A failure has been logged and recorded. On GCE, too, it shows only on the serial console.
    void booted.catch(() => undefined).finally(() => this.booting.delete(name));
  }

  stop(name: string): Promise<void> {
    return this.enqueue(name, () => this.machine(name).stop());
  }

  reset(name: string): Promise<void> {
    return this.enqueue(name, async () => {
      const machine = this.machine(name);
      const { spec } = machine;
      await machine.kill();
      await machine.stop();
      await this.boot(spec);
    });
  }

  consoleOutput(name: string): string {
    return this.booting.has(name) ? "" : this.machine(name).consoleOutput();
  }

  destroy(name: string): Promise<void> {
    return this.enqueue(name, () => this.machine(name).destroy());
  }

  async applyFirewall(rules: readonly FirewallRule[], hosts: readonly HostSpec[]): Promise<void> {
    this.vpc = { rules, hosts };
    this.networkReady ??= createLabNetwork();
    await this.networkReady;
    // Queue this call: each one replaces all addresses, so the last one must win.
    await this.enqueue("", () => translateExternalAddresses(hosts));
    await Promise.all(
      hosts.map((host) => {
        const applied = this.enqueue(host.name, async () => {
          const netns = machineName(host.name);
          if (!existsSync(`/run/netns/${netns}`)) return;
          await nft(netns, this.firewallOf(host));
        });
        // Do not wait for a host that is still booting. It gets the rules before it starts.
        return this.booting.has(host.name) ? undefined : applied;
      }),
    );
  }

  private async boot(host: HostSpec): Promise<void> {
    this.networkReady ??= createLabNetwork();
    const machine = this.machine(host.name);
    const started = this.networkReady.then(() => machine.start(host, this.firewallOf(host)));
    const init = await started.catch((error: Error) => {
      this.recordFailure(host.name, error.message);
      if (error instanceof MissingImageError) throw error;
      throw new Error(`${host.name} did not start: ${error.message}\n${machine.describeConsole()}`);
    });
    clearBootFailure(this.options.labDir, host.name);
    const startedAt = machine.startedAt();
    // Queue the handler behind any operation that stopped the host on purpose.
    init?.once("exit", () =>
      this.enqueue(host.name, () => this.handleExit(host, init, startedAt)).catch((error: Error) => {
        console.error(`lab: ${host.name} did not reboot: ${error.message}`);
        this.options.poweredOff(host.name);
      }),
    );
  }

  private async handleExit(host: HostSpec, init: ChildProcess, startedAt?: number): Promise<void> {
    const { name } = host;
    const machine = this.machine(name);
    if (machine.isRunning()) return;
    if (init.exitCode === REBOOT_EXIT_CODE) {
      await machine.stop();
      return this.boot(host);
    }
    const wasStoppedByLab = machine.startedAt() !== startedAt || this.hasLostPower(name);
    if (init.exitCode !== 0 && !wasStoppedByLab) this.recordFailure(name, describeExit(init));
    // Google's API does not say why a VM is off, so a failed host is TERMINATED too.
    this.options.poweredOff(name);
  }

  /** `lab power-off` kills a host from another process, which systemd-nspawn reports like a crash. */
  private hasLostPower(name: string): boolean {
    const last = readEvents(this.options.labDir).findLast(
      (event) => (event.type === "booted" || event.type === "power cut") && event.host === name,
    );
    return last?.type === "power cut";
  }

  private recordFailure(host: string, reason: string): void {
    const failure = { host, reason, console: this.machine(host).describeConsole(), at: Date.now() };
    console.error(`lab: ${host} failed: ${reason}\n${failure.console}`);
    recordBootFailure(this.options.labDir, failure);
  }

  private firewallOf(host: HostSpec): string {
    const { rules, hosts } = this.vpc;
    // A host that reboots keeps the spec that it was started with, but its network tags may have changed since.
    return renderFirewall(rules, hosts.find(({ name }) => name === host.name) ?? host, hosts);
  }

  private machine(name: string): Machine {
    return new Machine(name, this.options.labDir, this.options.baseImageDir, this.disks);
  }

  private enqueue<T>(name: string, work: () => Promise<T>): Promise<T> {
    const before = this.queues.get(name) ?? Promise.resolve();
    const mine = before.then(work, work);
    this.queues.set(
      name,
      mine.catch(() => undefined),
    );
    return mine;
  }
}
