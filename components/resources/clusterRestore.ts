import * as pulumi from "@pulumi/pulumi";
import {
  type RestoreLimits,
  renderPhase,
  restoreName,
  restoreStashName,
} from "../../core/controller/phases.ts";
import { restoreRevision, revisionMismatch, revisionWarning } from "../../core/etcd/backup.ts";
import { initialCluster } from "../../core/etcd/topology.ts";
import { CHANGES_TITLE, listed, STOPPED_TITLE } from "../../core/plan/messages.ts";
import type { Plan } from "../../core/plan/plan.ts";
import { firstRestoreLine, restoreLine } from "../../core/plan/restore.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { endRun } from "../engine/endRun.ts";
import { reachesControllers } from "../engine/mockRun.ts";
import { settled } from "../engine/settled.ts";
import type { Schedule } from "../rollout/schedule.ts";
import type { ControllerVm } from "./controllerVm.ts";
import type { MemberNode, MemberNodeArgs } from "./memberNode.ts";
import { PhaseCommand } from "./phaseCommand.ts";

/** The arguments of {@link ClusterRestore}. */
export interface ClusterRestoreArgs extends RestoreLimits {
  readonly restoreFrom: string;
  readonly schedule: Pick<Schedule, "backupToRestore" | "restoreBeganMs" | "lacksBackup">;
  readonly plan: Promise<Plan>;
  readonly vms: readonly ControllerVm[];
}

/** The restore of one backup: a Command for each member, and the revision that all of them start at. */
export class ClusterRestore {
  private readonly args: ClusterRestoreArgs;
  private readonly revision: pulumi.Output<string>;
  private readonly commands: Record<string, PhaseCommand> = {};
  private agreement: Promise<void> | undefined;

  constructor(name: string, args: ClusterRestoreArgs, options: pulumi.ResourceOptions) {
    this.args = args;
    // Only a run that restores may wait for all disks. In a rolling change, later disks wait for the first member.
    // Reading them through a promise records no dependency, so every run has the same ones.
    const disks = pulumi.output(
      args.schedule.backupToRestore.then(async (backup) => {
        const { isKnown, value } = await settled(backup ? args.vms.map((vm) => vm.dataDiskCreatedAt) : []);
        return isKnown ? value : (pulumi.unknown as string[]);
      }),
    );
    // The time is unknown in a preview. Otherwise `up --plan` would reject the real run's different time.
    const now = disks.apply(() =>
      pulumi.runtime.isDryRun() ? pulumi.runtime.unknownValue : (args.schedule.restoreBeganMs ?? Date.now()),
    );
    const began = new pulumi.Stash(
      restoreStashName(name, args.restoreFrom, "began"),
      { input: now },
      { ...options, ignoreChanges: ["input"] },
    );
    this.revision = pulumi.all([began.output, disks]).apply(([ms, created]) => restoreRevision(ms, created));
    // The `restore` command reads these from a preview, because a program may set them in its code.
    const { etcdVersion, quotaBackendBytes, dataDiskSizeGb } = args;
    const limits: RestoreLimits = { etcdVersion, quotaBackendBytes, dataDiskSizeGb };
    // The tool takes this Stash as a sign that the restore has begun, so a run that is refused must not record it.
    const input = args.schedule.backupToRestore.then(() => limits);
    new pulumi.Stash(restoreStashName(name, args.restoreFrom, "limits"), { input }, options);
    void this.announce(options.parent);
  }

  /** Reports the restore and its consequences, unless an earlier run completed it and failed afterwards. */
  private async announce(component: pulumi.Resource | undefined): Promise<void> {
    const [backup, plan] = await Promise.all([this.args.schedule.backupToRestore, this.args.plan]);
    if (!backup) return;
    // A preview knows the stdout only of a Command that will not run.
    const stdouts = Object.values(this.commands).map(({ stdout }) => stdout);
    if (pulumi.runtime.isDryRun() && (await settled(stdouts)).isKnown) return;
    // After the loss of every disk, the backup in an old `restoreFrom` is rarely the newest one.
    const line = plan.hasDisks || plan.hasLastRun ? restoreLine(backup) : firstRestoreLine(backup);
    void pulumi.log.info(listed(CHANGES_TITLE, [line]));
    const warning = revisionWarning(this.args.etcdVersion);
    if (warning) void pulumi.log.warn(warning, component);
  }

  /**
   * Adds a member's Command, which runs only when it is created. A member that loses its data later must join the others
   * rather than come back with old data, and so must a controller that is added later.
   */
  createCommand(member: MemberNode, args: MemberNodeArgs): PhaseCommand {
    const { controller, controllers, release, connection } = args;
    const create = pulumi
      .all([this.args.schedule.backupToRestore, this.revision])
      .apply(([backup, revision]) =>
        renderPhase("restore", {
          name: controller.name,
          version: release.version,
          members: initialCluster(controllers),
          backup,
          revision,
        }),
      );
    // Wait for every VM, because one that is still booting may start its etcd.
    const after = args.restoreBarrier("install").then((installs) => [member.install, ...installs]);
    const name = restoreName(controller.member, this.args.restoreFrom);
    const inputs = { connection, create, logging: "stderr" } as const;
    const command = new PhaseCommand(name, inputs, {
      parent: member,
      dependsOn: after,
      ignoreChanges: ["create", "connection"],
      // Once every disk is lost, the restore has to run again, although Pulumi's state still has this Command.
      replacementTrigger: this.args.plan.then(({ generation }) => String(generation)),
    });
    this.commands[controller.name] = command;
    return command;
  }

  /**
   * Returns the stdout of a member's Command. In a run that restores, it resolves only once all members may start.
   */
  checkedStdout({ restore }: MemberNode): pulumi.Output<string> {
    this.agreement ??= this.args.schedule.backupToRestore.then(async (backup) => {
      const stdouts = Object.entries(backup ? this.commands : {}).map(([name, { stdout }]) => [name, stdout]);
      const printed = await settled<Record<string, string>>(Object.fromEntries(stdouts));
      const mismatch = printed.isKnown && revisionMismatch(backup, printed.value);
      // etcd would start with different revisions, and its members would silently disagree.
      if (mismatch) await endRun(mismatch);
      if (backup && printed.isKnown && reachesControllers()) await this.requireData(backup, printed.value);
    });
    return pulumi.all([restore?.stdout ?? "", this.agreement]).apply(([stdout]) => stdout);
  }

  /**
   * Pulumi skips a Command that has succeeded once, even if that restore was aborted and the old data is back. Without
   * this check, the members would start on the old data and record it as restored.
   */
  private async requireData(
    backup: string,
    stdouts: Readonly<Record<string, string | undefined>>,
  ): Promise<void> {
    // With older versions of Pulumi, a Command that `--target` has left out has no stdout.
    const done = Object.keys(stdouts).filter((name) => stdouts[name] !== undefined);
    const problems = await this.args.schedule.lacksBackup(backup, done);
    if (problems.length === 0) return;
    const title = `restoreFrom: not every controller has the data of ${backup}, so no member was started:`;
    await endRun(
      `${STOPPED_TITLE}\n${listed(title, problems, `Run \`${toolCommand(`restore ${backup}`)}\`.`)}`,
    );
  }
}
