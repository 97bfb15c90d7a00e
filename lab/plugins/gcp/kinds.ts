import { containsRange } from "../../../core/cidr.ts";
import { account } from "./account.ts";
import { accountMember } from "./accountMember.ts";
import { detachFromVms } from "./detachDisk.ts";
import {
  byHand,
  type Field,
  type Fields,
  fromRest,
  type JsonObject,
  kmsKey,
  link,
  named,
  type Props,
  texts,
  toRest,
} from "./fields.ts";
import { instance } from "./instance.ts";
import type { Kind } from "./kind.ts";
import { routerNat } from "./routerNat.ts";
import { sshPublicKey } from "./sshPublicKey.ts";

const name = {};
const project = { rest: false, computed: true } as const;
const region = { ...named("global/regions"), computed: true } as const;
const zone = { ...named("global/zones"), computed: true } as const;
/** The program manages only the labels that it sets. */
const labels = { rest: false } as const;
const network = link("global/networks");
const RULES: Fields = { protocol: { rest: "IPProtocol" }, ports: {} };
const FLOW_LOGS: Fields = {
  aggregationInterval: { default: "INTERVAL_5_SEC" },
  filterExpr: { default: "true" },
  flowSampling: { default: 0.5 },
  metadata: { default: "INCLUDE_ALL_METADATA" },
};
/** The API has an `enable` field. In the plugin, flow logs are on exactly when the property is set. */
const flowLogs: Field = {
  fields: FLOW_LOGS,
  to: (value, place) => ({ enable: true, ...toRest(FLOW_LOGS, value as Props, place), metadataFields: [] }),
  from: (value) => ((value as JsonObject).enable ? fromRest(FLOW_LOGS, value as JsonObject) : undefined),
};

/**
 * Every kind of resource that this program creates, with the properties that it sets. Any other property is rejected as
 * unsupported. To support one, add it here with what the official plugin does when it changes.
 */
const KINDS: Readonly<Record<string, Kind>> = {
  "gcp:compute/network:Network": {
    label: "Network",
    id: "projects/{project}/global/networks/{name}",
    fields: {
      name,
      project,
      description: {},
      autoCreateSubnetworks: { default: true },
      enableUlaInternalIpv6: byHand(),
    },
    always: { networkFirewallPolicyEnforcementOrder: "AFTER_CLASSIC_FIREWALL" },
    replaces: /^(?!enableUlaInternalIpv6)/,
  },
  "gcp:compute/subnetwork:Subnetwork": {
    label: "Subnetwork",
    id: "projects/{project}/regions/{region}/subnetworks/{name}",
    fields: {
      name,
      project,
      region,
      network,
      description: byHand(),
      ipCidrRange: {},
      privateIpGoogleAccess: { computed: true },
      logConfig: flowLogs,
    },
    always: { logConfig: { enable: false } },
    replaces: /^(?!ipCidrRange|logConfig|privateIpGoogleAccess)/,
    forcesReplacement: (live, { ipCidrRange }) =>
      typeof ipCidrRange === "string" && !containsRange(ipCidrRange, String(live.ipCidrRange)),
    steps: [
      { properties: ["ipCidrRange"], verb: "/expandIpCidrRange" },
      {
        properties: ["logConfig"],
        method: "PATCH",
        absent: { logConfig: { enable: false } },
        sendsFingerprint: true,
      },
    ],
  },
  "gcp:compute/firewall:Firewall": {
    label: "Firewall",
    id: "projects/{project}/global/firewalls/{name}",
    fields: {
      name,
      project,
      network,
      description: {},
      direction: { computed: true },
      allows: { rest: "allowed", fields: RULES },
      sourceRanges: texts,
      sourceTags: texts,
      targetTags: texts,
      disabled: byHand(),
      priority: { ...byHand(), default: 1000 },
      logConfig: {
        ...byHand(),
        from: (value) => ((value as JsonObject).enable ? { metadata: (value as Props).metadata } : undefined),
      },
    },
    always: { logConfig: { enable: false } },
    replaces: /^(name|project|direction)/,
    // The official plugin takes this range for Google's default, even on a rule with source tags. Before version 10.5,
    // it also keeps it beside a rule's only range. The stand-in does so in every version, which is the stricter choice.
    kept({ sourceRanges }, inputs) {
      const declared = (inputs.sourceRanges ?? []) as string[];
      if (String(sourceRanges) !== "0.0.0.0/0" || !Array.isArray(declared) || declared.length > 1) return {};
      return { sourceRanges: [...new Set(["0.0.0.0/0", ...declared])] };
    },
    steps: [
      {
        properties: [
          "network",
          "description",
          "allows",
          "sourceRanges",
          "sourceTags",
          "targetTags",
          "disabled",
          "priority",
          "logConfig",
        ],
        method: "PATCH",
        absent: {
          denied: [],
          description: "",
          destinationRanges: [],
          disabled: false,
          logConfig: { enable: false },
          sourceRanges: [],
          sourceServiceAccounts: [],
          sourceTags: [],
          targetServiceAccounts: [],
          targetTags: [],
        },
      },
    ],
    forgetsFailure: true,
  },
  "gcp:compute/address:Address": {
    label: "Address",
    id: "projects/{project}/regions/{region}/addresses/{name}",
    fields: {
      name,
      project,
      region,
      description: byHand(),
      addressType: { default: "EXTERNAL" },
      address: { computed: true },
      subnetwork: { ...link("regions/{region}/subnetworks"), computed: true },
      labels,
    },
    replaces: /^(?!\w*[lL]abels)/,
    labels: "afterwards",
  },
  "gcp:compute/disk:Disk": {
    label: "Disk",
    id: "projects/{project}/zones/{zone}/disks/{name}",
    fields: {
      name,
      project,
      zone,
      type: { ...named("zones/{zone}/diskTypes"), default: "pd-standard" },
      size: { rest: "sizeGb", from: Number, computed: true },
      description: {},
      snapshot: link("global/snapshots", { rest: "sourceSnapshot" }),
      diskEncryptionKey: { fields: { kmsKeySelfLink: kmsKey } },
      labels,
    },
    replaces: /^(?!size|\w*[lL]abels)/,
    outputs: { creationTimestamp: "creationTimestamp" },
    // The official plugin takes an unknown size for zero.
    forcesReplacement: (live, { size }) => typeof size === "symbol" || Number(size) < Number(live.size),
    labels: "at once",
    steps: [{ properties: ["size"], verb: "/resize" }],
    beforeDelete: detachFromVms,
  },
  "gcp:compute/router:Router": {
    label: "Router",
    id: "projects/{project}/regions/{region}/routers/{name}",
    fields: { name, project, region, network, description: byHand(), bgp: byHand() },
    replaces: /^(?!description|bgp)/,
  },
  "gcp:compute/routerNat:RouterNat": routerNat,
  "gcp:serviceaccount/account:Account": account,
  "gcp:serviceaccount/iAMMember:IAMMember": accountMember,
  "gcp:oslogin/sshPublicKey:SshPublicKey": sshPublicKey,
  "gcp:compute/instance:Instance": instance,
};

/**
 * The kinds as a version of the plugin treats them. The types of version 10 say that it moves a disk from one KMS key to
 * another in place. The lab's API does not support that call, so such an update fails.
 */
export function kindsOf(version: string): Readonly<Record<string, Kind>> {
  if (Number.parseInt(version, 10) < 10) return KINDS;
  const type = "gcp:compute/disk:Disk";
  const disk = KINDS[type] as Kind;
  const replaces = new RegExp(`^(?!diskEncryptionKey\\.kmsKeySelfLink)${disk.replaces.source}`);
  const steps = [...(disk.steps ?? []), { properties: ["diskEncryptionKey"], verb: "/updateKmsKey" }];
  return { ...KINDS, [type]: { ...disk, replaces, steps } };
}
