import { join } from "node:path";
import { mayGrowFileSystems } from "../../../lab/hosts/capabilities.ts";
import { CLIENTS_MAY_REACH } from "../../e2e/harness/cluster.ts";
import type { Lab, Ran } from "../../e2e/harness/lab.ts";
import { RECOMMENDED } from "../../e2e/harness/recommended.ts";
import { describeStop } from "../../e2e/harness/stopWatcher.ts";
import type { Transcript } from "./transcript.ts";
import { pathOf, withFailure } from "./walkFailures.ts";
import { type Change, SETTINGS, type Setting, type Step } from "./walkSteps.ts";

const VM = "**gcp:compute/instance:Instance::controller-";
const DATA_DISK = "**gcp:compute/disk:Disk::controller-";
const CONSENT = /acceptDataLoss ([0-9a-f]{16})/;
/** A member whose failure has just ended may need a moment, and a refusal may ask for consent first. */
const REPAIR_ATTEMPTS = 4;

/** Takes the steps of a walk, and repairs the cluster with the commands in docs/operate. */
export class Walker {
  private readonly lab: Lab;
  private readonly transcript: Transcript;
  /** The settings that the walk has switched from their first value to their second. */
  private readonly switched = new Set<Setting>();
  /** Files with the states of earlier repairs, newest first. */
  private olderStates: string[] = [];
  private exportCount = 0;
  private dataDiskSizeGb = 50;
  private bootDiskSizeGb = 20;
  private hasConsent = false;
  private isRepaired = true;
  /** Whether a VM was changed by hand, or an older state was imported, since the last repair. */
  private hasDrifted = false;
  private needsRefresh = false;

  constructor(lab: Lab, transcript: Transcript) {
    this.lab = lab;
    this.transcript = transcript;
  }

  /** Starts the lab and creates three members. */
  async begin(): Promise<void> {
    await this.transcript.must("boot");
    // Fewer attempts to connect make a run against a stopped VM fail in seconds instead of minutes.
    const settings = { ...CLIENTS_MAY_REACH, etcdVersion: RECOMMENDED, sshDialErrorLimit: "12" };
    for (const [name, value] of Object.entries(settings)) await this.transcript.set(name, value);
    if ((await this.up([])).status !== 0) throw new Error("The first up failed.");
    await this.exportState();
  }

  /** Takes one step. Its `up` may fail. @throws Error if it crashes, if stops overlap, or if a repair does not work. */
  async take({ change, failure, refreshes, killAfterSeconds, isRepaired }: Step): Promise<void> {
    // An older state is imported into a healthy cluster, and gets no failure on top. A wipe also begins on a healthy one.
    const isOlderState = change.kind === "older state";
    const injected = isOlderState ? undefined : failure;
    const wiped = injected?.kind === "wiped" ? injected.member : undefined;
    const risksData = isOlderState || wiped !== undefined;
    if (risksData) await this.repair();
    this.isRepaired = false;
    const flags = await this.prepare(change);
    if (refreshes) flags.push("--refresh");
    await withFailure(this.transcript, injected, () => this.up(flags, killAfterSeconds));
    const restartsMembers = change.kind === "setting" && change.name === "quotaBackendBytes";
    if (wiped !== undefined && restartsMembers) await this.rejoinWithout(change.name, wiped);
    if (isRepaired || risksData) await this.repair(wiped);
  }

  /**
   * Brings the cluster to a state in which every member is healthy and `up` has nothing to do.
   *
   * @param wiped a member that has lost its data, and must be told to join again.
   */
  async repair(wiped?: number): Promise<void> {
    if (this.isRepaired) return;
    this.transcript.comment("repair");
    const rejoin = wiped === undefined ? [] : ["--replace", `**::member-${wiped}-converge`];
    await this.retry("up --refresh keeps failing.", async () => {
      const ran = await this.up(["--refresh", ...rejoin]);
      if (ran.status !== 0) await this.consentIfAsked(ran);
      // Starting a VM sets its desiredStatus, which the next up removes again.
      return ran.status === 0 && ran.output.includes("is stopped, and will be started") ? this.up([]) : ran;
    });
    if (this.hasConsent) {
      this.hasConsent = false;
      await this.transcript.set("acceptDataLoss", undefined);
    }
    await this.retry("up has succeeded, but a member stays unhealthy.", async () => {
      const ran = await this.transcript.run("etcdctl", "endpoint", "health", "--cluster");
      return { status: ran.output.match(/is healthy/g)?.length === this.memberCount ? ran.status : 1 };
    });
    if ((await this.up(["--expect-no-changes"])).status !== 0) throw new Error("up still has changes.");
    this.isRepaired = true;
    this.hasDrifted = false;
    await this.exportState();
  }

  /** A pending upgrade or CA change can keep a member from joining, so docs/operate/replace-member.md reverts the setting first. */
  private async rejoinWithout(pending: Setting, member: number): Promise<void> {
    await this.switchSetting(pending);
    const flags = ["--replace", `**::member-${member}-install`];
    await this.retry("The member does not join again after the change was reverted.", () => this.up(flags));
    await this.switchSetting(pending);
  }

  private get memberCount(): number {
    return Number(this.valueOfSetting("controllerCount"));
  }

  private valueOfSetting(name: Setting): string {
    return SETTINGS[name][this.switched.has(name) ? 1 : 0];
  }

  /** Makes a change, and returns the flags that it needs on `up`. */
  private async prepare(change: Change): Promise<string[]> {
    const { transcript } = this;
    switch (change.kind) {
      case "setting":
        await this.switchSetting(change.name);
        return change.target === undefined ? [] : ["--target", VM + change.target];
      case "grow data disks":
        if (mayGrowFileSystems()) {
          this.dataDiskSizeGb += 10;
          await transcript.set("dataDiskSizeGb", String(this.dataDiskSizeGb));
        } else transcript.comment("skipped: this machine cannot grow a mounted file system");
        return [];
      case "replace VM":
        return ["--replace", VM + change.member];
      case "replace data disk":
        return ["--replace", `${DATA_DISK}${change.member === "*" ? "" : change.member}*`];
      case "grow boot disk by hand": {
        this.hasDrifted = true;
        this.bootDiskSizeGb += 5;
        const size = JSON.stringify({ sizeGb: this.bootDiskSizeGb });
        for (const member of change.member === "*" ? Array(this.memberCount).keys() : [change.member])
          await transcript.run("api", "POST", `${pathOf("disks", member)}/resize`, size);
        return [];
      }
      case "machine type by hand": {
        this.hasDrifted = true;
        const vm = pathOf("instances", change.member);
        const machineType = vm.replace(/instances.*/, "machineTypes/e2-standard-8");
        await transcript.run("api", "POST", `${vm}/stop`);
        await transcript.run("api", "POST", `${vm}/setMachineType`, JSON.stringify({ machineType }));
        await transcript.run("api", "POST", `${vm}/start`);
        return [];
      }
      case "older state": {
        this.hasDrifted = true;
        const file = this.olderStates[change.age] ?? this.olderStates.at(-1) ?? "";
        await transcript.must("pulumi", "stack", "import", "--file", file);
        return [];
      }
    }
  }

  private async switchSetting(name: Setting): Promise<void> {
    if (!this.switched.delete(name)) this.switched.add(name);
    await this.transcript.set(name, this.valueOfSetting(name));
    // The program cannot adopt VMs, so a state from before they were added is of no use.
    if (name === "controllerCount") this.olderStates = [];
    if (name === "dataDiskType")
      await this.consentIfAsked(await this.transcript.run("pulumi", "preview", "--non-interactive"));
  }

  private async consentIfAsked({ output }: Ran): Promise<void> {
    const consent = CONSENT.exec(output)?.[1];
    if (consent === undefined) return;
    this.hasConsent = true;
    await this.transcript.set("acceptDataLoss", consent);
  }

  /** Runs `up`, and after a kill the commands of docs/operate/troubleshooting.md#finish-a-run-that-failed. @throws Error if stops overlap. */
  private async up(given: readonly string[], killAfterSeconds?: number): Promise<Ran> {
    const flags = this.needsRefresh && !given.includes("--refresh") ? [...given, "--refresh"] : given;
    const beganAt = Date.now();
    const ran = await this.transcript.up(flags, killAfterSeconds);
    const replacesByFlag = flags.some(
      (flag, index) => flags[index - 1] === "--replace" && flag.includes("gcp:"),
    );
    if (this.hasDrifted || replacesByFlag) this.allowFirstVmStop(beganAt);
    const overlapping = this.lab.overlappingStops().map(describeStop);
    if (overlapping.length > 0)
      throw new Error(["Two members were down at once:", ...overlapping].join("\n"));
    this.needsRefresh = ran.wasKilled;
    if (ran.wasKilled) {
      await this.transcript.must("pulumi", "cancel", "--yes");
      await this.transcript.must("recover");
    }
    return ran;
  }

  /** Declares the documented limit for one run: the first running member that it stops, if it stops the whole VM. */
  private allowFirstVmStop(runBeganAt: number): void {
    const first = this.lab
      .stops()
      .find(({ at, by, wasRunning }) => at >= runBeganAt && by === "product" && wasRunning);
    if (!first?.what.startsWith("VM")) return;
    this.lab.allowsOverlappingStops(
      "a change that the program cannot predict may stop its first VM without a health check",
      ({ at, host }) => at === first.at && host === first.host,
    );
  }

  private async retry(problem: string, attempt: () => Promise<Pick<Ran, "status">>): Promise<void> {
    for (let count = 1; (await attempt()).status !== 0; count++) {
      if (count === REPAIR_ATTEMPTS) throw new Error(problem);
      await this.transcript.pause(10);
    }
  }

  private async exportState(): Promise<void> {
    const file = join(this.lab.dir, `state-${this.exportCount++}.json`);
    await this.transcript.must("pulumi", "stack", "export", "--file", file);
    this.olderStates.unshift(file);
  }
}
