import * as pulumi from "@pulumi/pulumi";
import type { Plan } from "../../core/plan/plan.ts";
import type { Settings } from "../../core/settings/index.ts";
import { endForUnknown } from "../engine/requireCreated.ts";
import { settled } from "../engine/settled.ts";
import { Turn, waitingFor } from "../engine/turn.ts";
import type { ControllerVm } from "../resources/controllerVm.ts";
import type { MemberNode } from "../resources/memberNode.ts";
import { VmAccess } from "../resources/vmAccess.ts";
import { requireConsoleInPreview, requireConsoleInUp } from "./consoleCheck.ts";
import { DrivenCluster } from "./controllerSteps.ts";
import { liveDriver } from "./liveSteps.ts";
import { checkUnpredictedReplacement } from "./previewCheck.ts";
import { admitRestore, missingRestoredData } from "./restoreAdmission.ts";
import { rollOut } from "./rollout.ts";

/** The resources whose order matters. */
export interface Scheduled {
  readonly vms: readonly ControllerVm[];
  readonly members: readonly MemberNode[];
}

/** Connects the cluster's resources to the rollout: each VM and each `converge` waits here for its turn. */
export class Schedule {
  private readonly plan: Promise<Plan>;
  private readonly turns: readonly { readonly vmTurn: Turn; readonly convergeTurn: Turn }[];
  private members: readonly MemberNode[] = [];
  private readonly waits = new Set<string>();
  private cluster: DrivenCluster | undefined;
  private readonly restore = Promise.withResolvers<string>();
  /** The backup that this run restores, once the members have been asked. Empty for none. */
  readonly backupToRestore = this.restore.promise;
  /**
   * When the `restore` command began this restore, if it did. The controllers have prepared their data for the revision
   * that follows from this time. It is set before {@link backupToRestore} resolves.
   */
  restoreBeganMs: number | undefined;
  private readonly rollout = Promise.withResolvers<void>();
  /** Resolves in an `up` once the rollout has waited for its last member, and released the stop lock. */
  readonly finished = this.rollout.promise;

  constructor(controllerCount: number, plan: Promise<Plan>) {
    this.plan = plan;
    this.turns = Array.from({ length: controllerCount }, () => ({
      vmTurn: new Turn(),
      convergeTurn: new Turn(),
    }));
  }

  /** Resolves when this controller's addresses, data disk and VM may be registered with Pulumi. */
  vmTurn(index: number): Promise<void> {
    return (this.turns[index] as Schedule["turns"][number]).vmTurn.begun;
  }

  /** Resolves when this member's `converge` may be registered with Pulumi. */
  convergeTurn(index: number): Promise<void> {
    return (this.turns[index] as Schedule["turns"][number]).convergeTurn.begun;
  }

  /** The controllers that the rollout is waiting for, each with the step that has not finished. */
  currentTurns(): string[] {
    return [...this.waits];
  }

  /** Returns a `dependsOn` that, during a restore, waits until every member has finished the given phase. */
  restoreBarrier(phase: "install" | "restore"): Promise<pulumi.Resource[]> {
    const passed = this.backupToRestore.then(async (backupToRestore) => {
      const outputs = backupToRestore ? this.members.map((member) => member[phase]?.stdout) : [];
      const { isKnown } = await settled(outputs);
      if (!isKnown && !pulumi.runtime.isDryRun())
        await endForUnknown(`a controller's ${phase} phase`, "No member was started");
    });
    return waitingFor(passed);
  }

  /** Returns a line for each of these controllers that does not confirm that it has the backup's data. */
  lacksBackup(backup: string, names: readonly string[]): Promise<string[]> {
    return missingRestoredData(this.cluster, backup, names);
  }

  /** Starts the rollout, which gives the resources their turns. */
  start(settings: Settings, { vms, members }: Scheduled): void {
    this.members = members;
    const controllers = this.turns.map((turns, index) => ({
      ...turns,
      vm: vms[index] as ControllerVm,
      member: members[index] as MemberNode,
    }));
    const parts = { settings, controllers, waits: this.waits };
    const connect = (plan: Plan) => new DrivenCluster(plan, liveDriver({ ...parts, plan }));
    if (pulumi.runtime.isDryRun()) {
      // A preview changes nothing, so it needs no order.
      for (const turn of this.turns.flatMap(Object.values)) turn.begin();
      this.restore.resolve(this.plan.then(({ backupToRestore }) => backupToRestore));
      void this.plan.then((plan) => checkUnpredictedReplacement(plan, vms, () => connect(plan)));
      void this.plan.then((plan) => requireConsoleInPreview(plan, vms));
      return;
    }
    // A rejection is left unhandled on purpose: the SDK then fails the run, as it does for a resource.
    void this.plan.then(async (plan) => {
      const driver = liveDriver({ ...parts, plan });
      const cluster = new DrivenCluster(plan, driver);
      this.cluster = cluster;
      await Promise.all(vms.map((vm) => VmAccess.of(vm).prepare()));
      const { backupToRestore, beganMs } = await admitRestore(plan, cluster);
      await requireConsoleInUp({ ...plan, backupToRestore }, vms);
      this.restoreBeganMs = beganMs;
      this.restore.resolve(backupToRestore);
      await rollOut({ ...plan, backupToRestore, assumesRestarts: await driver.assumesRestarts() }, cluster);
      this.rollout.resolve();
    });
  }
}
