import { Account } from "@pulumi/gcp/serviceaccount";
import * as pulumi from "@pulumi/pulumi";
import type { PrivateKey } from "@pulumi/tls";
import { CONTRACT_VERSION, memberOutputs, type SshAccess } from "../core/contract/outputs";
import { renderAdvisedFlags } from "../core/controller/advisedFlags";
import { renderEtcdEnv } from "../core/controller/etcdEnv";
import { compressedBundle } from "../core/controller/nodeBundle";
import { releaseOf } from "../core/etcd/releases";
import { type Controller, controllersOf, INITIAL_CLUSTER_TOKEN } from "../core/etcd/topology";
import { declaredSettings } from "../core/plan/changes";
import type { ControllerPlan } from "../core/plan/controllerPlan";
import type { Plan } from "../core/plan/plan";
import { ownAccountId } from "../core/plan/vmShape";
import type { Settings } from "../core/settings";
import { type EtcdClusterArgs, type SettingInputs, splitArgs } from "./clusterArgs";
import { type ArgsWithLastRun, settingsIn } from "./compatibility";
import { applyCheck } from "./engine/endRun";
import { failUntilRegistered } from "./engine/failClosed";
import { requireNodeVersion } from "./engine/nodeVersion";
import { requireUsableMocks } from "./engine/plainMocks";
import { requirePulumiPackages } from "./engine/pulumiVersions";
import { dependenciesExist, readableSubnet, warnAboutOptions } from "./engine/resourceOptions";
import { waitingFor } from "./engine/turn";
import { noteRenewals } from "./outputs/renewalNotice";
import {
  type AllOutputs,
  declareCluster,
  type EtcdClusterOutputs,
  requireExport,
} from "./outputs/requireExport";
import { convergedMember, type RecordedOutput, RunRecord } from "./outputs/runRecord";
import { acceptedPlan } from "./planning/acceptedPlan";
import { ClusterRestore } from "./resources/clusterRestore";
import { sshAccessOf } from "./resources/connection";
import { ControllerVm } from "./resources/controllerVm";
import { recordFounders } from "./resources/founders";
import { MemberNode } from "./resources/memberNode";
import { createMembership } from "./resources/membership";
import { Network, requireNetworkKept } from "./resources/network";
import { OsLogin } from "./resources/osLogin";
import { showPhaseWarnings } from "./resources/phaseWarnings";
import { Pki } from "./resources/pki";
import { createSshKey } from "./resources/privateKey";
import { reachable } from "./resources/reach";
import { sentFiles } from "./resources/sentFiles";
import { Schedule } from "./rollout/schedule";

export type { EtcdClusterArgs, EtcdClusterOutputs };

/**
 * A TLS-secured etcd cluster on Compute Engine controllers.
 *
 * A new cluster is created in parallel. In an existing one, anything that can stop a member happens on one controller
 * at a time, whether a setting, a flag or a transform causes it: see components/rollout/rollout.ts.
 *
 * The program must export {@link EtcdCluster.outputs}: the next `up` reads them.
 *
 * @example
 * ```ts
 * const cluster = new EtcdCluster("etcd", { etcdVersion: "3.5.33", sshReach: "iap" });
 * export = cluster.outputs();
 * ```
 */
export class EtcdCluster extends pulumi.ComponentResource {
  readonly network: Network;
  readonly pki: Pki;
  readonly vms: readonly ControllerVm[];
  readonly members: readonly MemberNode[];
  /** The output of `etcdctl member list`. */
  readonly memberList: pulumi.Output<string>;
  private readonly name: string;
  /** The plain values. Read a setting that may be an output from `inputs` instead. */
  private readonly settings: Settings;
  private readonly inputs: SettingInputs;
  private readonly settingsToRecord: Promise<Record<string, unknown>>;
  private readonly controllers: readonly Controller[];
  private readonly plan: Promise<Plan>;
  private readonly founders: Promise<pulumi.Stash>;
  private readonly schedule: Schedule;
  private readonly record: RunRecord;
  private readonly renewals: ReturnType<typeof noteRenewals>;
  private readonly deployKey: PrivateKey;
  private readonly osLogin: OsLogin | undefined;

  /** @throws RunError that lists every invalid setting, before any resource is registered. */
  constructor(
    name: string,
    args: EtcdClusterArgs | ArgsWithLastRun = {},
    opts?: pulumi.ComponentResourceOptions,
  ) {
    const registration = failUntilRegistered(name);
    requireNodeVersion();
    requirePulumiPackages();
    const { settings, warnings, inputs, late, resolved, sources } = splitArgs(settingsIn(args));
    requireUsableMocks(settings);
    declareCluster(name, settings.namePrefix);
    let resolvePlan: (plan: Promise<Plan>) => void = () => undefined;
    const plan = new Promise<Plan>((resolve) => {
      resolvePlan = resolve;
    });
    // Children wait for their parent, and the parent waits for the plan, so nothing is registered until the plan is
    // accepted. The promise is one element of a list, which the SDK flattens. Otherwise `mergeOptions` would drop the
    // program's own `dependsOn` from a preview in which one of the sources is unknown.
    const dependsOn = [plan.then(() => sources as unknown as pulumi.Resource)];
    super(
      "etcd-on-gce:index:EtcdCluster",
      name,
      {},
      pulumi.mergeOptions(opts, { dependsOn, transformations: [registration.track] }),
    );
    for (const warning of warnings) void pulumi.log.warn(warning);
    warnAboutOptions(this, opts);
    this.name = name;
    this.settings = settings;
    this.inputs = inputs;
    this.settingsToRecord = resolved.then((known) => recordedSettings(known.settings, late));
    this.controllers = controllersOf(settings);
    const dependencies = dependenciesExist(this, opts);
    resolvePlan(
      Promise.all([resolved, dependencies]).then(([{ settings: known, unknown }, exist]) =>
        acceptedPlan(known, { unknown, dependenciesExist: exist }, this, name),
      ),
    );
    this.plan = plan;
    this.schedule = new Schedule(this.controllers.length, plan);
    this.founders = plan.then((accepted) =>
      recordFounders(`${name}-founders`, this.controllers, accepted, this),
    );
    const subnetwork = readableSubnet(inputs.subnetwork, dependencies, plan);
    this.network = new Network(
      `${name}-network`,
      { ...inputs, subnetwork },
      {
        parent: this,
        dependsOn: waitingFor(this.founders),
      },
    );
    // Everything else waits for the network. `--replace '**'` fails there, before it can replace the CA.
    const afterNetwork = { parent: this, dependsOn: waitingFor(requireNetworkKept(this.network, plan)) };
    this.pki = new Pki(`${name}-pki`, { ...inputs, controllers: this.controllers }, afterNetwork);
    void this.pki.requireCaKept(plan);
    this.deployKey = createSshKey(`${name}-deploy-key`, this, afterNetwork.dependsOn);
    const account = this.createAccountUnlessGiven(afterNetwork);
    this.osLogin = this.createOsLogin(account, afterNetwork);
    this.vms = this.createVms(account, afterNetwork);
    this.members = this.createMembers(afterNetwork);
    this.schedule.start(settings, this, this.osLogin?.privateKey ?? this.deployKey.privateKeyOpenssh);
    const membership = createMembership(
      `${name}-membership`,
      this.vms,
      this.members,
      settings.etcdVersion,
      this,
    );
    this.memberList = membership.stdout;
    const phases = this.members.flatMap((member) => [member.bootstrap, member.convergeCommand]);
    this.record = new RunRecord(plan, [...phases, membership]);
    this.renewals = noteRenewals(this.pki, plan);
    showPhaseWarnings(membership, this);
    requireExport(name, settings.namePrefix, plan);
    this.registerOutputs({ memberList: this.memberList, etcdVersion: settings.etcdVersion });
    registration.constructed(() => this.schedule.currentTurns());
  }

  /**
   * Returns the outputs that the control-plane stack and the next `up` read. The object is flat, because Pulumi marks
   * each top-level output as secret or not as a whole.
   */
  outputs(): AllOutputs {
    return {
      contractVersion: CONTRACT_VERSION,
      memberList: this.memberList,
      members: applyCheck(this.memberList, memberOutputs),
      endpoints: this.controllers.map((c) => c.clientUrl),
      clusterToken: INITIAL_CLUSTER_TOKEN,
      etcdVersion: this.settings.etcdVersion,
      caCertPem: this.afterMembership(this.pki.caBundlePem),
      kubernetesCertPem: this.afterMembership(this.pki.kubernetes.certPem),
      kubernetesKeyPem: pulumi.secret(this.afterMembership(this.pki.kubernetes.keyPem)),
      etcdClientCertPem: this.afterMembership(this.pki.etcdClient.certPem),
      etcdClientKeyPem: pulumi.secret(this.afterMembership(this.pki.etcdClient.keyPem)),
      certificateExpiry: this.pki.expiry,
      networkSelfLink: this.network.vpc.selfLink,
      subnetSelfLink: this.network.subnet.selfLink,
      settings: this.recorded("settings", this.settingsToRecord),
      vmFingerprints: this.recorded(
        "vmFingerprints",
        this.byController((vm) => vm.fingerprint),
      ),
      convergedMembers: this.recorded(
        "convergedMembers",
        this.byController((vm) => convergedMember(vm, this.members[vm.controller.index] as MemberNode)),
      ),
      appliedVms: this.afterMembership(this.byController((vm) => vm.applied)),
      // A preview tells the exports of several clusters apart by this value, so it must be known there.
      clusterUrn: pulumi.runtime.isDryRun() ? this.urn : this.afterMembership(this.urn),
      generation: this.recorded(
        "generation",
        this.plan.then(({ generation }) => generation),
      ),
      restoredBackups: this.recorded(
        "restoredBackups",
        this.plan.then(({ restoredBackups }) => restoredBackups),
      ),
      dataDisks: this.recorded(
        "dataDisks",
        this.byController((vm) => vm.dataDisk),
      ),
      replacedCertificateExpiry: this.afterMembership(this.renewals),
      externalAddresses: pulumi.all(this.vms.flatMap((vm) => vm.externalIp ?? [])),
      ...(this.inputs.metricsSourceRanges.length > 0
        ? { metricsTargets: this.afterMembership(pulumi.output(this.controllers.map((c) => `${c.ip}:2381`))) }
        : {}),
      ...(this.settings.exportCaKey ? { caKeyPem: pulumi.secret(this.pki.activeCaKeyPem) } : {}),
      ...(this.settings.exportSshAccess ? { sshAccess: this.sshAccess() } : {}),
    };
  }

  private recorded<T>(name: RecordedOutput, declared: pulumi.Input<T>): pulumi.Output<T> {
    return this.record.output(name, this.afterMembership(declared));
  }

  /** Collects one value per controller, keyed by the controller's name. */
  private byController<T>(of: (vm: ControllerVm) => pulumi.Output<T>) {
    return pulumi.all(Object.fromEntries(this.vms.map((vm) => [vm.controller.name, of(vm)])));
  }

  /** The SSH details for other stacks. They resolve once the controllers are members. */
  private sshAccess(): pulumi.Output<SshAccess[]> {
    const access = this.vms.map((vm) => sshAccessOf(vm, this.settings.sshReach === "iap"));
    return pulumi.secret(this.afterMembership(pulumi.all(access)));
  }

  /**
   * Delays a value until the last phase is done, so that clients get a certificate only once every member accepts it.
   */
  private afterMembership<T>(value: pulumi.Input<T>): pulumi.Output<T> {
    return pulumi.all([value, this.memberList]).apply(([given]) => given) as pulumi.Output<T>;
  }

  private createAccountUnlessGiven(options: pulumi.ResourceOptions): Account | undefined {
    if (this.inputs.serviceAccountEmail) return undefined;
    const accountId = ownAccountId(this.settings.namePrefix);
    return new Account(
      `${this.name}-service-account`,
      { accountId, displayName: "etcd controllers (no roles)" },
      options,
    );
  }

  private createOsLogin(
    vmAccount: Account | undefined,
    options: pulumi.ResourceOptions,
  ): OsLogin | undefined {
    const { deployKey, plan } = this;
    const email = this.settings.osLoginServiceAccount;
    return email
      ? new OsLogin(`${this.name}-os-login`, { email, deployKey, vmAccount, plan }, options)
      : undefined;
  }

  private createVms(ownAccount: Account | undefined, options: pulumi.ResourceOptions): ControllerVm[] {
    const account = ownAccount?.email ?? this.inputs.serviceAccountEmail;
    return this.controllers.map(
      (controller) =>
        new ControllerVm(
          controller.name,
          {
            ...this.inputs,
            controller,
            network: this.network,
            account,
            deployKey: this.deployKey,
            osLogin: this.osLogin,
            plan: this.plan.then((plan) => plan.controllers[controller.index] as ControllerPlan),
            founders: this.founders,
            turn: this.schedule.vmTurn(controller.index),
          },
          options,
        ),
    );
  }

  private createMembers(options: pulumi.ResourceOptions): MemberNode[] {
    const founders = pulumi.output(this.founders).apply(({ output }) => output as pulumi.Output<string[]>);
    const release = releaseOf(this.settings);
    const files = sentFiles(renderEtcdEnv(this.inputs), renderAdvisedFlags(this.settings.etcdVersion));
    const bundle = compressedBundle(files);
    const { plan, schedule, vms } = this;
    const restore = this.settings.restoreFrom
      ? new ClusterRestore(this.name, { ...this.settings, plan, schedule, vms }, options)
      : undefined;
    return this.vms.map((vm) => {
      const { index } = vm.controller;
      const reach = { vm, network: this.network.ready };
      return new MemberNode(
        vm.controller.member,
        {
          controller: vm.controller,
          controllers: this.controllers,
          founders,
          isFounded: this.plan.then((plan) => plan.isFounded),
          release,
          dataDiskSizeGb: this.settings.dataDiskSizeGb,
          backupBucket: this.inputs.backupBucket,
          backupIntervalMinutes: this.settings.backupIntervalMinutes,
          restoreFrom: this.settings.restoreFrom,
          restore,
          restoreBarrier: (phase) => this.schedule.restoreBarrier(phase),
          files,
          bundle,
          connection: vm.connection,
          reachable: reachable(this.settings, reach, this.deployKey.privateKeyOpenssh),
          dataDiskCopiedAt: vm.dataDiskCopiedAt,
          instanceId: vm.instanceId,
          vmFingerprint: vm.fingerprint,
          convergeTurn: schedule.convergeTurn(index),
          certificate: this.pki.member(index),
          caBundlePem: this.pki.caBundlePem,
        },
        options,
      );
    });
  }
}

/** The settings that the next run compares against. Outputs that the plan does not wait for are left out. */
function recordedSettings(settings: Settings, late: readonly string[]): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(declaredSettings(settings)).filter(([name]) => !late.includes(name)),
  );
}
