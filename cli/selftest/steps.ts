import type { Access } from "../../client/ssh/access.ts";
import { type Controller, controllersOf } from "../../core/etcd/topology.ts";
import { readStackExport } from "../../core/stackExport.ts";
import { baseName, gcloudJson } from "../gcloud.ts";
import { accessOf } from "../ssh/access.ts";
import type { StatusReport } from "../status/report.ts";
import { checkAlerts } from "./alerts.ts";
import { Backups } from "./backups.ts";
import { etcdctl, expectAcknowledged, expectData, KEY_PREFIX, randomData, readPrefix } from "./keys.ts";
import { type DiskLatency, diskLatencies } from "./report.ts";
import type { Scenario } from "./scenario.ts";
import type { Workspace } from "./workspace.ts";
import { WRITER_PREFIX, type Writer } from "./writer.ts";

const KEY_COUNT = 100;

/** What a step adds to its line in the report, if anything. */
type Remark = string | undefined;

export interface Step {
  readonly title: string;
  /** Set if the cluster is meant to stop serving during this step. */
  readonly hasDowntime?: boolean;
  readonly run: () => Promise<Remark>;
}

/** What the selftest does to its cluster, from creating it to testing its alerts. */
export class ScenarioRun {
  private readonly scenario: Scenario;
  private readonly workspace: Workspace;
  private readonly writer: Writer;
  private readonly signal: AbortSignal;
  /** From the last `status` of the healthy cluster. */
  disks: readonly DiskLatency[] = [];
  private readonly controllers: readonly Controller[];
  private readonly backups: Backups;
  private readonly data = randomData(KEY_COUNT);
  private access: readonly Access[] = [];
  /** The writer's keys that the backup must contain. */
  private backedUp: readonly string[] = [];

  constructor(scenario: Scenario, workspace: Workspace, writer: Writer, signal: AbortSignal) {
    this.scenario = scenario;
    this.workspace = workspace;
    this.writer = writer;
    this.signal = signal;
    this.controllers = controllersOf(scenario.settings);
    this.backups = new Backups(scenario, workspace, signal);
  }

  steps(): Step[] {
    const { settings, upgrade, resizeTo } = this.scenario;
    return [
      { title: "Create the cluster", run: () => this.create() },
      { title: "Run `status` and `verify`", run: () => this.inspect() },
      { title: "Run an `up` that changes nothing", run: () => this.up("--expect-no-changes") },
      { title: `Write ${KEY_COUNT} keys`, run: () => this.writeKeys() },
      { title: "Turn on backups, and take one", run: () => this.turnOnBackups() },
      { title: `Upgrade etcd to ${upgrade.etcdVersion}`, run: () => this.change(upgrade) },
      {
        title: `Change the machine type from ${settings.machineType} to ${resizeTo}`,
        run: () => this.resize(),
      },
      { title: "Delete a VM, and recover", run: () => this.replaceVm() },
      { title: "Check every acknowledged write", run: () => this.checkData(this.acknowledged()) },
      { title: "Back up, damage the data, and restore", hasDowntime: true, run: () => this.restore() },
      { title: "Read the keys back", run: () => this.checkData(this.backedUp) },
      // This comes last, because `verify` would report the policies as missing from then on.
      { title: "Turn on alerts, and run their queries", run: () => this.checkAlerts() },
    ];
  }

  private async create(): Promise<string> {
    const { workspace, signal } = this;
    await workspace.pulumi(["stack", "init"], { signal });
    await this.up();
    const state = readStackExport(await workspace.exportState({ signal }));
    this.access = this.controllers.map(({ name }) => accessOf(state, name));
    this.writer.start(this.access);
    return `${state.length} resources`;
  }

  private async inspect(): Promise<Remark> {
    this.disks = diskLatencies(await this.status());
    return this.verify();
  }

  private async writeKeys(): Promise<undefined> {
    await etcdctl(
      this.firstController(),
      [...this.data].map((entry) => ["put", ...entry]),
    );
  }

  private async turnOnBackups(): Promise<Remark> {
    await this.backups.createBucket();
    await this.set({ backupBucket: this.scenario.bucket });
    await this.up();
    await this.backups.take();
    return this.verify();
  }

  private async resize(): Promise<Remark> {
    const { resizeTo } = this.scenario;
    const remark = await this.change({ machineType: resizeTo });
    const vms = await this.vms();
    const isResized = ({ name }: Controller) => baseName(vms.get(name)?.machineType ?? "") === resizeTo;
    const unchanged = this.controllers.find((controller) => !isResized(controller));
    if (unchanged) throw new Error(`Google does not list ${unchanged.name} as ${resizeTo}`);
    return remark;
  }

  /** The steps of docs/operate/replace-member.md. */
  private async replaceVm(): Promise<Remark> {
    const { name, zone } = this.controllers[1] as Controller;
    const before = (await this.vms()).get(name);
    await this.workspace.gcloud(["compute", "instances", "delete", name, `--zone=${zone}`], {
      signal: this.signal,
    });
    await this.expectReportedDown(name);
    await this.up("--refresh");
    const after = (await this.vms()).get(name);
    if (!after || after.id === before?.id) throw new Error(`Google does not list a new VM ${name}`);
    return this.inspect();
  }

  private async expectReportedDown(lost: string): Promise<void> {
    // If the lost member was the leader, the others have to elect a new one first.
    await this.writer.nextWrite(this.signal);
    const { members, hasQuorum } = await this.status(1);
    const down = members.filter(({ health }) => health !== "healthy").map(({ name }) => name);
    if (down.join() !== lost || !hasQuorum)
      throw new Error(
        `\`status\` should report a quorum with only ${lost} down, but reports ${hasQuorum ? "a" : "no"} quorum with ${down.join(", ") || "no member"} down`,
      );
  }

  /** The first backup is from the previous minor version, so this takes another. */
  private async restore(): Promise<Remark> {
    this.backedUp = this.acknowledged();
    const backup = await this.backups.take();
    await etcdctl(this.firstController(), [
      ["del", "--prefix", KEY_PREFIX],
      ["put", `${KEY_PREFIX}after-the-backup`, "x"],
    ]);
    await this.backups.restore(backup);
    return this.verify();
  }

  private checkAlerts(): Promise<string> {
    return checkAlerts(this.scenario, this.workspace, this.signal, async () => {
      await this.set({ alerts: "true" });
      await this.up();
    });
  }

  private async checkData(acknowledged: readonly string[]): Promise<string> {
    for (const controller of this.access) {
      this.signal.throwIfAborted();
      expectData(await readPrefix(controller, KEY_PREFIX), this.data);
      expectAcknowledged(await readPrefix(controller, WRITER_PREFIX), acknowledged);
    }
    return `all ${this.access.length} members have the ${KEY_COUNT} keys and ${acknowledged.length} of the writer's`;
  }

  private acknowledged(): string[] {
    return this.writer.writes.map(({ key }) => key);
  }

  private firstController(): Access {
    return this.access[0] as Access;
  }

  private async vms(): Promise<Map<string, { id: string; machineType: string }>> {
    type Vm = { name: string; id: string; machineType: string };
    const vms = await gcloudJson<Vm[]>("compute", "instances", "list", `--project=${this.scenario.project}`);
    return new Map(vms.map((vm) => [vm.name, vm]));
  }

  private async change(settings: Readonly<Record<string, string>>): Promise<Remark> {
    await this.set(settings);
    await this.up();
    return this.verify();
  }

  private async set(settings: Readonly<Record<string, string>>): Promise<void> {
    const pairs = Object.entries(settings).flatMap(([name, value]) => ["--plaintext", `${name}=${value}`]);
    await this.workspace.pulumi(["config", "set-all", ...pairs], { signal: this.signal });
  }

  private async up(...flags: string[]): Promise<undefined> {
    // The outputs have nothing that helps in a bug report, and would push the error out of it.
    await this.workspace.pulumi(["up", "--yes", "--suppress-outputs", ...flags], { signal: this.signal });
  }

  private async status(expectedExitCode = 0): Promise<StatusReport> {
    const limits = { signal: this.signal, expectedExitCode };
    return JSON.parse(await this.workspace.tool(["status", "--format=json"], limits)) as StatusReport;
  }

  /**
   * A backup fails without any fault if it runs before its permission has propagated, or if the timer fires while a step
   * has etcd stopped. `verify` reports that until the same member has made another one.
   */
  private async verify(): Promise<Remark> {
    const verify = () => this.workspace.tool(["verify"], { signal: this.signal });
    try {
      await verify();
      return undefined;
    } catch (drift) {
      // If the cluster is unhealthy, `status` fails too, and `verify` has said more about it.
      const { members } = await this.status().catch(() => Promise.reject(drift));
      const failed = members.filter(({ backups }) => backups === "failed").map(({ name }) => name);
      if (failed.length === 0) throw drift;
      for (const name of failed) await this.backups.backUp(`--on=${name}`);
      await verify();
      return `repeated a failed backup on ${failed.join(", ")}`;
    }
  }
}
