import { Address, Disk, Instance } from "@pulumi/gcp/compute";
import * as pulumi from "@pulumi/pulumi";
import type { PrivateKey } from "@pulumi/tls";
import { CONTROLLER_TAG, type Controller, prefixed } from "../core/etcd/topology";
import type { IapTarget } from "../core/node/iapTunnel";
import { DATA_DISK_DEVICE, DEPLOY_USER } from "../core/node/layout";
import { renderStartupScript } from "../core/node/startupScript";
import type { DataDisk } from "../core/plan/dataDisks";
import { STOPPED_TITLE } from "../core/plan/messages";
import type { Plan } from "../core/plan/plan";
import {
  declaredDisk,
  diskShape,
  FINGERPRINT_LABEL,
  STACK_LABEL,
  type VmSettings,
  vmFingerprint,
  vmShape,
} from "../core/plan/vmShape";
import type { Settings } from "../core/settings";
import { seriesOf } from "../core/settings/machineSeries";
import type { LaterSettings } from "./clusterArgs";
import { type Connection, connectionTo } from "./connection";
import { endRun } from "./endRun";
import { throughIap } from "./iapTunnel";
import { lookUpController } from "./look";
import type { Network } from "./network";
import { ownStackLabel } from "./ownStack";
import { createSshKey } from "./privateKey";

/** What a controller's VM is made of. */
export interface ControllerVmArgs
  extends VmSettings<pulumi.Input<string>>,
    Pick<Settings, "namePrefix" | "region" | "deletionProtection" | "bastion" | "sshDialErrorLimit">,
    Pick<LaterSettings, "labels"> {
  readonly controller: Controller;
  readonly network: Network;
  /** Email of the VM's service account. */
  readonly account: pulumi.Input<string>;
  /** The deploy user's. */
  readonly deployKey: PrivateKey;
  readonly plan: pulumi.Output<Plan>;
  /** What must have succeeded before this VM or its data disk may be touched. */
  readonly after: pulumi.Output<pulumi.Resource[]>;
}

/** One controller: reserved addresses and a data disk that outlive the VM, and the VM. */
export class ControllerVm extends pulumi.ComponentResource {
  readonly controller: Controller;
  readonly instance: Instance;
  /** The reserved internal address. */
  readonly ip: string;
  /** GCE's id, which a replaced VM changes. */
  readonly instanceId: pulumi.Output<string>;
  /** When its data disk was created, in RFC 3339. */
  readonly dataDiskCreatedAt: pulumi.Output<string>;
  /** Google Cloud's, which a shared VPC is not in. */
  readonly project: pulumi.Output<string>;
  /** In authorized_keys format. */
  readonly hostKey: pulumi.Output<string>;
  /** How Pulumi reaches it. */
  readonly connection: pulumi.Output<Connection>;
  /** The reserved public address, with `sshReach` external. */
  readonly externalIp: pulumi.Output<string> | undefined;

  constructor(
    private readonly name: string,
    private readonly args: ControllerVmArgs,
    opts?: pulumi.ComponentResourceOptions,
  ) {
    super("etcd-on-gce:index:ControllerVm", name, {}, opts);
    const hostKey = createSshKey(`${name}-host-key`, this);
    this.hostKey = hostKey.publicKeyOpenssh.apply((key) => key.trim());
    const address = this.createAddress();
    this.project = address.project;
    this.externalIp = args.sshReach === "external" ? this.createExternalAddress().address : undefined;
    const disk = this.createDataDisk();
    this.dataDiskCreatedAt = disk.creationTimestamp;
    this.instance = this.createInstance(address, disk, hostKey.privateKeyOpenssh);
    this.controller = args.controller;
    this.ip = args.controller.ip;
    this.connection = connectionTo(args, {
      ...(args.sshReach === "iap"
        ? throughIap(args.controller.index, this.iapTarget, args.namePrefix)
        : { host: this.sshHost }),
      hostKey: this.hostKey,
      privateKey: args.deployKey.privateKeyOpenssh,
    });
    this.instanceId = pulumi.all([this.instance.instanceId, args.plan]).apply(async ([id, { gone, off }]) => {
      // In a preview the start of a VM that is off is yet to come.
      if (gone.includes(name) || (off.includes(name) && !pulumi.runtime.isDryRun())) await this.lookAgain();
      return id;
    });
    this.registerOutputs({ instanceId: this.instanceId });
  }

  /** Where the engine or bastion dials it. */
  get sshHost(): pulumi.Input<string> {
    return this.externalIp ?? this.ip;
  }

  /** @deprecated Its name is {@link ControllerVm.sshHost}. */
  get listeningHost(): pulumi.Input<string> {
    return this.sshHost;
  }

  /** What its data disk is made of. */
  get dataDisk(): pulumi.Output<DataDisk> {
    return this.ofSettings(declaredDisk);
  }

  /** Of what the VM and its data disk are made of. It waits for neither. */
  get fingerprint(): pulumi.Output<string> {
    return this.ofSettings(vmFingerprint);
  }

  /** Where it is for Google's tunnel. */
  get iapTarget(): pulumi.Output<IapTarget> {
    const { name, zone, project } = this.instance;
    return pulumi.output({ name, zone, project });
  }

  private ofSettings<T>(of: (settings: VmSettings, controller: Controller) => T): pulumi.Output<T> {
    const { serviceAccountEmail, diskKmsKey, controller } = this.args;
    const later = pulumi.output({ serviceAccountEmail, diskKmsKey });
    return later.apply((known) => of({ ...this.args, ...known }, controller));
  }

  /**
   * Something of the controller was off or gone as the run began. Pulumi compares with its state, which may not know it,
   * and a run with `--target` leaves VMs out.
   */
  private async lookAgain(): Promise<void> {
    const { name, zone } = this.args.controller;
    const { vm, disk } = await lookUpController(name, zone, this);
    const wayOut = "and Pulumi's state does not know it; run `pulumi up --refresh`, which brings it back";
    if (!vm || !disk)
      await endRun(`${STOPPED_TITLE}\n${name}: its ${vm ? "data disk" : "VM"} is gone, ${wayOut}`);
    else if (vm.isOff)
      void pulumi.log.warn(`${name}: its VM is still off; \`pulumi up --refresh\` starts it`);
  }

  private createAddress(): Address {
    const { controller, network, region } = this.args;
    return new Address(
      `${this.name}-address`,
      {
        name: controller.name,
        region,
        addressType: "INTERNAL",
        address: controller.ip,
        subnetwork: network.subnet.selfLink,
        ...labelled(this.args),
      },
      { parent: this, deleteBeforeReplace: true },
    );
  }

  private createExternalAddress(): Address {
    const { controller, region } = this.args;
    return new Address(
      `${this.name}-external-address`,
      { name: `${controller.name}-external`, region, addressType: "EXTERNAL", ...labelled(this.args) },
      { parent: this, deleteBeforeReplace: true },
    );
  }

  private createDataDisk(): Disk {
    const { controller, labels, deletionProtection } = this.args;
    return new Disk(
      `${this.name}-data`,
      { ...diskShape(this.args, controller), labels },
      { parent: this, deleteBeforeReplace: true, protect: deletionProtection, dependsOn: this.args.after },
    );
  }

  private createInstance(address: Address, disk: Disk, hostPrivateKey: pulumi.Output<string>): Instance {
    const { args } = this;
    const {
      accessConfigs,
      scopes,
      bootDisk,
      serviceAccountEmail: _,
      ...shape
    } = vmShape(args, args.controller);
    const initializeParams = { ...bootDisk.initializeParams, ...labelled(args) };
    const own = { [FINGERPRINT_LABEL]: this.fingerprint, [STACK_LABEL]: ownStackLabel() };
    return new Instance(
      this.name,
      {
        ...shape,
        bootDisk: { ...bootDisk, initializeParams },
        tags: ["kubernetes-the-hard-way", prefixed(args.namePrefix, CONTROLLER_TAG)],
        labels: pulumi.output(args.labels).apply((labels) => pulumi.output({ ...labels, ...own })),
        deletionProtection: args.deletionProtection,
        // A changed machine type stops the VM; `after` sees to it that it is one VM at a time.
        allowStoppingForUpdate: true,
        // Only a changed property makes the provider start a VM, so it is set while the VM is off.
        desiredStatus: args.plan.apply(({ off }) =>
          off.includes(args.controller.name) ? "RUNNING" : undefined,
        ) as pulumi.Output<string>,
        attachedDisks: [{ source: disk.selfLink, deviceName: DATA_DISK_DEVICE, mode: "READ_WRITE" }],
        networkInterfaces: [
          {
            subnetwork: args.network.subnet.selfLink,
            networkIp: address.address,
            ...(this.externalIp
              ? {
                  accessConfigs: accessConfigs.map((config) => ({
                    ...config,
                    natIp: this.externalIp as pulumi.Output<string>,
                  })),
                }
              : {}),
          },
        ],
        serviceAccount: { email: args.account, scopes },
        metadata: {
          "enable-oslogin": "FALSE",
          "block-project-ssh-keys": "TRUE",
          // The project may have it on: a console where whoever may look at VMs logs in from anywhere.
          "serial-port-enable": "FALSE",
          // Google's guest agent would keep a key to the metadata server that every process can read.
          "disable-https-mds-setup": "TRUE",
          "ssh-keys": args.deployKey.publicKeyOpenssh.apply((key) => `${DEPLOY_USER}:${key.trim()}`),
          "startup-script": hostPrivateKey.apply(renderStartupScript),
        },
      },
      {
        parent: this,
        deleteBeforeReplace: true,
        protect: args.deletionProtection,
        dependsOn: args.after,
        // The provider would grow the disk, and the file system only at the next boot.
        replaceOnChanges: ["bootDisk.initializeParams.size"],
        // GCE refuses the change in place, after the provider has stopped the VM.
        replacementTrigger: seriesOf(args.machineType)?.lineage,
        // A new data disk under an old name is no change to the VM, which would keep the mount of the one that is gone.
        replaceWith: [disk],
      },
    );
  }
}

/** Labels, where there are any: an empty map is a change to what has none. */
function labelled({ labels }: Pick<LaterSettings, "labels">): Partial<Pick<LaterSettings, "labels">> {
  return pulumi.Output.isInstance(labels) || Object.keys(labels).length > 0 ? { labels } : {};
}
