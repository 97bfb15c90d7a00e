import type { remote } from "@pulumi/command";
import { Account } from "@pulumi/gcp/serviceaccount";
import * as pulumi from "@pulumi/pulumi";
import type { PrivateKey } from "@pulumi/tls";
import { CONTRACT_VERSION, memberOutputs, type SshAccess } from "../core/contract/outputs";
import { releaseOf } from "../core/etcd/releases";
import { type Controller, controllersOf, INITIAL_CLUSTER_TOKEN } from "../core/etcd/topology";
import { renderAdvisedFlags } from "../core/node/advisedFlags";
import { renderEtcdEnv } from "../core/node/etcdEnv";
import { GATE_SLOT, type IapTarget } from "../core/node/iapTunnel";
import { declaredSettings } from "../core/plan/changes";
import type { Plan } from "../core/plan/plan";
import { ownAccountId } from "../core/plan/vmShape";
import type { Settings } from "../core/settings";
import { acceptedPlan } from "./acceptedPlan";
import { type EtcdClusterArgs, isAwaited, type LaterSettings, partArgs } from "./clusterArgs";
import { connectionTo, sshAccessOf } from "./connection";
import { ControllerVm } from "./controllerVm";
import { throughIap } from "./iapTunnel";
import { MemberNode } from "./memberNode";
import { Network } from "./network";
import { nodeFiles } from "./nodeFiles";
import { showNodeWarnings } from "./nodeWarnings";
import { type ArgsWithLastRun, settingsIn } from "./ownStack";
import { Pki } from "./pki";
import { createSshKey } from "./privateKey";
import { reachable } from "./reach";
import { type EtcdClusterOutputs, requireExport } from "./requireExport";
import { ClusterRestore } from "./restoreCommand";
import { checkedSettings } from "./stackSettings";
import { VmChain } from "./vmChain";
import { vmTurns } from "./vmTurns";

export type { EtcdClusterArgs, EtcdClusterOutputs };

/**
 * A TLS-secured etcd cluster on Compute Engine controllers.
 *
 * Machines, certificates, installation and the first start go in parallel; everything that can restart a member
 * goes through one serial chain, and the membership comes last. When VMs are stopped or replaced, they are in
 * the chain as well: each waits until the member before it has converged.
 *
 * The program must export {@link EtcdCluster.outputs}: the next `up` reads them.
 *
 * @example
 * ```ts
 * const cluster = new EtcdCluster("etcd", { etcdVersion: "3.5.33" });
 * export = cluster.outputs();
 * ```
 */
export class EtcdCluster extends pulumi.ComponentResource {
  readonly network: Network;
  readonly pki: Pki;
  readonly vms: readonly ControllerVm[];
  readonly members: readonly MemberNode[];
  /** As `etcdctl member list` prints it. */
  readonly memberList: pulumi.Output<string>;
  private readonly name: string;
  private readonly settings: Settings;
  private readonly later: Partial<LaterSettings>;
  private readonly controllers: readonly Controller[];
  private readonly plan: pulumi.Output<Plan>;
  private readonly chain: VmChain;
  private readonly deployKey: PrivateKey;

  /** @throws RunError with everything that is wrong with the settings, before any resource is registered. */
  constructor(
    name: string,
    args: EtcdClusterArgs | ArgsWithLastRun = {},
    opts?: pulumi.ComponentResourceOptions,
  ) {
    const { now, later } = partArgs(settingsIn(args));
    const { settings, warnings } = checkedSettings(now);
    let decide: (plan: Promise<Plan>) => void = () => undefined;
    const plan = new Promise<Plan>((resolve) => {
      decide = resolve;
    });
    // Children wait for their parent, and this one for the plan: before it is accepted, nothing is registered.
    super("etcd-on-gce:index:EtcdCluster", name, { plan: plan.then(() => undefined) }, opts);
    for (const warning of warnings) void pulumi.log.warn(warning);
    this.name = name;
    this.settings = settings;
    this.later = later;
    this.controllers = controllersOf(settings);
    decide(acceptedPlan(settings, later, this, name));
    this.plan = pulumi.output(plan);
    this.chain = new VmChain(this.controllers, this.plan);
    this.network = new Network(`${name}-network`, settings, { parent: this });
    this.pki = new Pki(
      `${name}-pki`,
      { ...settings, ...later, controllers: this.controllers },
      { parent: this },
    );
    this.deployKey = createSshKey(`${name}-deploy-key`, this);
    this.vms = this.createVms();
    this.members = this.createMembers();
    this.chain.converge(this.members, this.vms, vmTurns(`${name}-vm-turns`, this.vms, this.plan, this));
    const membership = this.chain.addMembership(`${name}-membership`, this.vms, settings.etcdVersion, this);
    this.memberList = membership.stdout;
    showNodeWarnings(membership, this);
    this.createGate(membership);
    requireExport(name, settings.namePrefix);
    this.registerOutputs({ memberList: this.memberList, etcdVersion: settings.etcdVersion });
  }

  /** The contract with the control-plane stack, and what the next `up` reads: flat, since secrecy is tracked by output. */
  outputs(): EtcdClusterOutputs {
    return {
      contractVersion: CONTRACT_VERSION,
      memberList: this.memberList,
      members: this.memberList.apply(memberOutputs),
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
      settings: this.afterMembership(this.declared()),
      vmFingerprints: this.afterMembership(this.ofEach((vm) => vm.fingerprint)),
      dataDisks: this.afterMembership(this.ofEach((vm) => vm.dataDisk)),
      externalAddresses: pulumi.all(this.vms.flatMap((vm) => vm.externalIp ?? [])),
      ...(this.settings.metricsSourceRanges.length > 0
        ? { metricsTargets: this.afterMembership(pulumi.output(this.controllers.map((c) => `${c.ip}:2381`))) }
        : {}),
      ...(this.settings.exportCaKey ? { caKeyPem: pulumi.secret(this.pki.activeCaKeyPem) } : {}),
      ...(this.settings.exportSshAccess ? { sshAccess: this.sshAccess() } : {}),
    };
  }

  /** The next run compares what its plan knows. */
  private declared(): Record<string, unknown> {
    const all = Object.entries({ ...declaredSettings(this.settings), ...this.later });
    return Object.fromEntries(all.filter(([name]) => !(name in this.later) || isAwaited(name)));
  }

  /** Something of each controller, by its name. */
  private ofEach<T>(of: (vm: ControllerVm) => pulumi.Output<T>) {
    return pulumi.all(Object.fromEntries(this.vms.map((vm) => [vm.controller.name, of(vm)])));
  }

  /** How another stack reaches the controllers, once they are members. */
  private sshAccess(): pulumi.Output<SshAccess[]> {
    const access = this.vms.map((vm) => sshAccessOf(vm, this.settings.sshReach === "iap"));
    return pulumi.secret(this.afterMembership(pulumi.all(access)));
  }

  /** Clients get certificates once every member takes them. */
  private afterMembership<T>(value: pulumi.Input<T>): pulumi.Output<T> {
    return pulumi.all([value, this.memberList]).apply(([given]) => given) as pulumi.Output<T>;
  }

  /** The second controller is asked where it is before any VM is changed. */
  private createGate(membership: remote.Command): void {
    const [first, vm] = this.vms;
    if (!first || !vm) return;
    const { name, zone } = vm.controller;
    const target: pulumi.Output<IapTarget> = pulumi
      .all([this.plan, vm.project])
      .apply(([{ secondIsAt = zone }, project]) => ({ name, zone: secondIsAt, project }));
    const host = pulumi
      .all([this.plan, vm.sshHost])
      .apply(([{ secondIsAt }, declared]) => secondIsAt ?? declared);
    const connection = connectionTo(this.settings, {
      ...(this.settings.sshReach === "iap"
        ? throughIap(GATE_SLOT, target, this.settings.namePrefix)
        : { host }),
      hostKey: vm.hostKey,
      privateKey: this.deployKey.privateKeyOpenssh,
    });
    this.chain.addGate(`${this.name}-vm-gate`, first, connection, membership, this);
  }

  private createVms(): ControllerVm[] {
    const account =
      this.later.serviceAccountEmail ||
      this.settings.serviceAccountEmail ||
      new Account(
        `${this.name}-service-account`,
        {
          accountId: ownAccountId(this.settings.namePrefix),
          displayName: "etcd controllers (no roles)",
        },
        { parent: this },
      ).email;
    return this.controllers.map(
      (controller) =>
        new ControllerVm(
          controller.name,
          {
            ...this.settings,
            ...this.later,
            controller,
            network: this.network,
            account,
            deployKey: this.deployKey,
            plan: this.plan,
            after: this.chain.beforeVm(controller.index),
          },
          { parent: this },
        ),
    );
  }

  private createMembers(): MemberNode[] {
    // Who founded the cluster is decided once: later changes of the declared controllers do not reach it.
    const founders = new pulumi.Stash(
      `${this.name}-founders`,
      { input: this.controllers.map((c) => c.name) },
      { parent: this, ignoreChanges: ["input"] },
    );
    const release = releaseOf(this.settings);
    const files = nodeFiles(renderEtcdEnv(this.settings), renderAdvisedFlags(this.settings.etcdVersion));
    const restores = this.plan.apply((plan) => plan.restores);
    const restore = this.settings.restoreFrom
      ? new ClusterRestore(this.name, { ...this.settings, restores, vms: this.vms }, this)
      : undefined;
    return this.vms.map((vm) => {
      const { index } = vm.controller;
      const reach = { vm, network: this.network.ready };
      return new MemberNode(
        vm.controller.member,
        {
          controller: vm.controller,
          controllers: this.controllers,
          founders: founders.output as pulumi.Output<string[]>,
          release,
          dataDiskSizeGb: this.settings.dataDiskSizeGb,
          backupBucket: this.settings.backupBucket,
          restoreFrom: this.settings.restoreFrom,
          restore,
          ofAllInRestore: (phase) => this.chain.ofAllInRestore(phase),
          files,
          connection: vm.connection,
          reachable: reachable(this.settings, reach, this.deployKey.privateKeyOpenssh),
          instanceId: vm.instanceId,
          certificate: this.pki.member(index),
          caBundlePem: this.pki.caBundlePem,
        },
        { parent: this },
      );
    });
  }
}
