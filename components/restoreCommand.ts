import type { remote } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { restoreRevision, revisionMismatch, revisionWarning } from "../core/etcd/backup";
import { initialCluster } from "../core/etcd/topology";
import { renderPhase, restoreName } from "../core/node/phases";
import type { Plan } from "../core/plan/plan";
import type { ControllerVm } from "./controllerVm";
import { endRun } from "./endRun";
import { createCommand, type MemberNode, type MemberNodeArgs } from "./memberNode";
import { settled } from "./turn";

/** What a cluster's restore needs. */
export interface ClusterRestoreArgs {
  readonly restoreFrom: string;
  readonly etcdVersion: string;
  /** The backup that this run restores: empty if an earlier run has restored it. */
  readonly restores: Promise<string>;
  readonly plan: Promise<Plan>;
  readonly vms: readonly ControllerVm[];
}

/** The restore of one backup: a Command for each member, and the revision that all of them start at. */
export class ClusterRestore {
  private readonly revision: pulumi.Output<string>;
  private readonly commands: Record<string, remote.Command> = {};
  private agreement: Promise<void> | undefined;

  constructor(
    name: string,
    private readonly args: ClusterRestoreArgs,
    options: pulumi.ResourceOptions,
  ) {
    // Only a run that restores may wait for all disks. In a rolling change, later disks wait for the first member.
    // Reading them through a promise records no dependency, so every run has the same ones.
    const disks = pulumi.output(
      args.restores.then(async (backup) => {
        const { isKnown, value } = await settled(backup ? args.vms.map((vm) => vm.dataDiskCreatedAt) : []);
        return isKnown ? value : (pulumi.unknown as string[]);
      }),
    );
    // The time is unknown in a preview. Otherwise `up --plan` would reject the real run's different time.
    const now = disks.apply(() => (pulumi.runtime.isDryRun() ? pulumi.runtime.unknownValue : Date.now()));
    const began = new pulumi.Stash(
      `${restoreName(name, args.restoreFrom)}-began`,
      { input: now },
      { ...options, ignoreChanges: ["input"] },
    );
    this.revision = pulumi.all([began.output, disks]).apply(([ms, created]) => restoreRevision(ms, created));
    void args.restores.then((backup) => {
      const warning = backup && revisionWarning(args.etcdVersion);
      if (warning) void pulumi.log.warn(warning, options.parent);
    });
  }

  /**
   * Adds a member's Command, which runs only when it is created. A member that loses its data later must join the others
   * rather than come back with old data, and so must a controller that is added later.
   */
  createCommand(member: MemberNode, args: MemberNodeArgs): remote.Command {
    const { controller, controllers, release, connection } = args;
    const create = pulumi.all([this.args.restores, this.revision]).apply(([backup, revision]) =>
      renderPhase("restore", {
        name: controller.name,
        version: release.version,
        members: initialCluster(controllers),
        backup,
        revision,
      }),
    );
    // Wait for every VM, because one that is still booting may start its etcd.
    const after = args.ofAllInRestore("install").then((installs) => [member.install, ...installs]);
    const name = restoreName(controller.member, this.args.restoreFrom);
    const inputs = { connection, create, logging: "stderr" } as const;
    const command = createCommand(name, inputs, member, after, ["create", "connection"]);
    this.commands[controller.name] = command;
    return command;
  }

  /**
   * Returns the stdout of a member's Command. In a run that restores, it resolves only if all members have the same
   * revision: etcd would start with different ones, and its members would silently disagree.
   */
  checkedStdout({ restore }: MemberNode): pulumi.Output<string> {
    this.agreement ??= this.args.restores.then(async (backup) => {
      const stdouts = Object.entries(backup ? this.commands : {}).map(([name, { stdout }]) => [name, stdout]);
      const printed = await settled<Record<string, string>>(Object.fromEntries(stdouts));
      const mismatch = printed.isKnown && revisionMismatch(backup, printed.value);
      if (mismatch) await endRun(mismatch);
    });
    return pulumi.all([restore?.stdout ?? "", this.agreement]).apply(([stdout]) => stdout);
  }
}
