import { Firewall } from "@pulumi/gcp/compute/firewall.js";
import { Network as Vpc } from "@pulumi/gcp/compute/network.js";
import { Router } from "@pulumi/gcp/compute/router.js";
import { RouterNat } from "@pulumi/gcp/compute/routerNat.js";
import { Subnetwork } from "@pulumi/gcp/compute/subnetwork.js";
import * as pulumi from "@pulumi/pulumi";
import { CONTROLLER_TAG, prefixed } from "../../core/etcd/topology.ts";
import { replacedNetworkProblem } from "../../core/plan/foundations.ts";
import { REFUSED_TITLE } from "../../core/plan/messages.ts";
import type { Plan } from "../../core/plan/plan.ts";
import type { SettingInputs } from "../clusterArgs.ts";
import { endRun } from "../engine/endRun.ts";
import { settled } from "../engine/settled.ts";
import { ownStack } from "../engine/stackName.ts";

/** The VPC's description. When a failed first run is retried, this is how it recognizes its own network. */
export const ownNetworkDescription = () => `Made by the Pulumi stack ${ownStack()}`;

/**
 * The lowest sampling rate that satisfies each value of the policy `compute.requireVpcFlowLogs`.
 * https://cloud.google.com/vpc/docs/org-policy-flow-logs
 */
const FLOW_SAMPLING = { essential: 0.1, light: 0.5, comprehensive: 1 };

/**
 * To delete the network or the subnet first, Pulumi would delete every VM. This makes it create the new one first, which
 * fails harmlessly because the name is taken. It must be an explicit `false`: otherwise the provider decides, and it
 * asks to delete first whenever a resource has a fixed name.
 */
const CREATE_FIRST = { deleteBeforeReplace: false } as const;

/** The settings that shape the network. */
export type NetworkArgs = Pick<
  SettingInputs,
  | "namePrefix"
  | "networkName"
  | "subnetName"
  | "subnetwork"
  | "subnetCidr"
  | "subnetFlowLogs"
  | "region"
  | "podCidr"
  | "sshReach"
  | "sshSourceRanges"
  | "apiServerSourceRanges"
  | "metricsSourceRanges"
>;

/**
 * The VPC, subnet, firewall rules and Cloud NAT. With an existing subnet, only the firewall rules are created.
 *
 * Nothing is open to the Internet. etcd's ports admit the controllers and the configured API servers and metrics
 * scrapers. SSH admits the configured ranges and the subnet.
 */
export class Network extends pulumi.ComponentResource {
  private readonly name: string;
  private readonly args: NetworkArgs;
  readonly vpc: Vpc;
  readonly subnet: Subnetwork;
  /** False if the network and subnet exist already, and are only read. */
  readonly isOwned: boolean;
  /** The resources needed for SSH to a controller and for its Internet access. */
  readonly ready: pulumi.Resource[];

  constructor(name: string, args: NetworkArgs, opts?: pulumi.ComponentResourceOptions) {
    super("etcd-on-gce:index:Network", name, {}, opts);
    this.name = name;
    this.args = args;
    this.isOwned = !args.subnetwork;
    if (args.subnetwork) {
      this.subnet = Subnetwork.get(`${name}-subnet`, args.subnetwork, undefined, { parent: this });
      const id = this.subnet.network.apply((link) => link.replace(/^.*(?=projects\/)/, ""));
      this.vpc = Vpc.get(name, id, undefined, { parent: this });
    } else {
      this.vpc = this.createVpc();
      this.subnet = this.createSubnet();
    }
    this.ready = [...this.createFirewall(), ...this.createNat()];
    this.registerOutputs({ vpc: this.vpc.selfLink, subnet: this.subnet.selfLink });
  }

  private named(name: string): string {
    return prefixed(this.args.namePrefix, name);
  }

  private createVpc(): Vpc {
    return new Vpc(
      this.name,
      {
        name: this.named(this.args.networkName),
        autoCreateSubnetworks: false,
        description: ownNetworkDescription(),
      },
      // Changing the description would replace the network, and a network of format f9972ad has none.
      { parent: this, ...CREATE_FIRST, ignoreChanges: ["description"] },
    );
  }

  private createSubnet(): Subnetwork {
    const { subnetFlowLogs } = this.args;
    return new Subnetwork(
      `${this.name}-subnet`,
      {
        name: this.named(this.args.subnetName),
        network: this.vpc.selfLink,
        region: this.args.region,
        ipCidrRange: this.args.subnetCidr,
        privateIpGoogleAccess: true,
        ...(subnetFlowLogs === "none" ? {} : { logConfig: { flowSampling: FLOW_SAMPLING[subnetFlowLogs] } }),
      },
      { parent: this, ...CREATE_FIRST },
    );
  }

  private createFirewall(): Firewall[] {
    const { podCidr, subnetCidr, sshSourceRanges, apiServerSourceRanges, metricsSourceRanges } = this.args;
    const rules = [
      this.allow("etcd", "etcd clients and peers, among the controllers only", ["2379", "2380"], {
        sourceTags: [this.named(CONTROLLER_TAG)],
      }),
      this.allow("ssh", "SSH, from the configured ranges and the subnet", ["22"], {
        sourceRanges: [...sshSourceRanges, subnetCidr],
      }),
      this.allow("api", "kube-apiserver, from the subnet and the pods", ["6443"], {
        sourceRanges: [subnetCidr, podCidr],
      }),
    ];
    if (apiServerSourceRanges.length > 0) {
      rules.push(
        this.allow("etcd-clients", "etcd clients, from the API servers' ranges", ["2379"], {
          sourceRanges: [...apiServerSourceRanges],
        }),
      );
    }
    if (metricsSourceRanges.length > 0) {
      rules.push(
        this.allow("metrics", "etcd's metrics, from the scrapers' ranges", ["2381"], {
          sourceRanges: [...metricsSourceRanges],
        }),
      );
    }
    return rules;
  }

  private allow(
    role: string,
    description: string,
    ports: string[],
    source: { sourceTags: string[] } | { sourceRanges: pulumi.Input<string>[] },
  ): Firewall {
    return new Firewall(
      `${this.name}-${role}`,
      {
        name: this.named(`${this.args.networkName}-${role}`),
        description,
        network: this.vpc.selfLink,
        // A shared VPC is in another project.
        ...(this.args.subnetwork ? { project: this.vpc.project } : {}),
        direction: "INGRESS",
        allows: [{ protocol: "tcp", ports }],
        targetTags: [this.named(CONTROLLER_TAG)],
        ...source,
      },
      { parent: this, deleteBeforeReplace: true },
    );
  }

  /**
   * Controllers without public addresses download etcd through Cloud NAT. An existing subnet provides its own egress.
   */
  private createNat(): pulumi.Resource[] {
    if (this.args.sshReach === "external" || this.args.subnetwork) return [];
    const router = new Router(
      `${this.name}-router`,
      {
        name: this.named(`${this.args.networkName}-router`),
        network: this.vpc.selfLink,
        region: this.args.region,
      },
      { parent: this, deleteBeforeReplace: true },
    );
    const nat = new RouterNat(
      `${this.name}-nat`,
      {
        name: this.named(`${this.args.networkName}-nat`),
        router: router.name,
        region: this.args.region,
        natIpAllocateOption: "AUTO_ONLY",
        sourceSubnetworkIpRangesToNat: "LIST_OF_SUBNETWORKS",
        subnetworks: [{ name: this.subnet.selfLink, sourceIpRangesToNats: ["ALL_IP_RANGES"] }],
      },
      { parent: this, deleteBeforeReplace: true },
    );
    return [nat];
  }
}

/**
 * Fails the run if Pulumi would replace the network or subnet of a cluster that has VMs. For any cluster that has data
 * disks, it resolves only once the network is in place. That must not depend on the last outputs, because
 * `--replace '**'` empties them.
 */
export async function requireNetworkKept(
  { vpc, subnet, isOwned }: Network,
  plan: Promise<Plan>,
): Promise<void> {
  const { hasDisks, isFounded, controllers, widenedSubnet } = await plan;
  // Pulumi never replaces what it only reads. Newer SDKs also leave the ID of a read unknown in an older CLI's preview.
  const mustBeKept = isOwned && isFounded && controllers.some(({ vm }) => vm);
  if (!hasDisks && !mustBeKept) return;
  for (const [what, resource] of Object.entries({ network: vpc, subnet })) {
    // A preview knows the ID of every resource that it does not create.
    const { isKnown } = await settled(resource.id);
    const cause = resource === subnet ? widenedSubnet : "";
    if (!isKnown && mustBeKept) await endRun(`${REFUSED_TITLE}\n${replacedNetworkProblem(what, cause)}`);
  }
}
