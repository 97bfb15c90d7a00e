import { EtcdCluster, type EtcdClusterArgs } from "../../../components/etcdCluster.ts";
import { HOST_KEY_METADATA } from "../../../core/controller/startupScript.ts";
import { controllersOf } from "../../../core/etcd/topology.ts";
import { declaredSettings } from "../../../core/plan/changes.ts";
import { declaredDisk, FINGERPRINT_KEY, vmFingerprint } from "../../../core/plan/vmShape.ts";
import { settingsArgs } from "../../../core/settings/index.ts";
import { parseSettings, REQUIRED } from "../core/settings/parsed.ts";
import {
  CLOUD,
  type Cloud,
  DISK_CREATED_AT,
  type Graph,
  graphOf,
  MEMBER_LIST,
  type Scenario,
} from "./mocks.ts";

type Raw = Record<string, string>;

function declaredBy(raw: Raw) {
  const { settings } = parseSettings(raw);
  return {
    settings,
    controllers: controllersOf(settings),
  };
}

/** The output `vmFingerprints` of a cluster with these settings. */
export function marksOf(raw: Raw = {}): Record<string, string> {
  const { settings, controllers } = declaredBy(raw);
  return Object.fromEntries(controllers.map((c) => [c.name, vmFingerprint(settings, c)]));
}

const hostKeyOf = (controller: string) => `ssh-ed25519 PUBLIC(${controller}-host-key)`;

/** The outputs that an `up` with these settings leaves for the next one. */
export function outputsOf(raw: Raw = {}): Record<string, unknown> {
  const { settings, controllers } = declaredBy(raw);
  const member = { bootstrapRun: MEMBER_LIST.trim() };
  return {
    settings: declaredSettings(settings),
    vmFingerprints: marksOf(raw),
    endpoints: controllers.map((c) => c.clientUrl),
    dataDisks: Object.fromEntries(controllers.map((c) => [c.name, declaredDisk(settings, c)])),
    convergedMembers: Object.fromEntries(
      controllers.map(({ name }) => [
        name,
        { ...member, instanceId: `id-of-${name}`, hostKey: hostKeyOf(name) },
      ]),
    ),
  };
}

/** A mock of Google Cloud after an `up` with these settings. `changed` overrides properties of the second VM. */
export function cloudOf(raw: Raw = {}, changed: Record<string, unknown> = {}): Cloud {
  const { settings } = declaredBy(raw);
  const marks = marksOf(raw);
  return (token, asked) => {
    const { name = "" } = asked;
    if (token.endsWith(":getInstance") && name in marks)
      return {
        ...asked,
        currentStatus: "RUNNING",
        machineType: settings.machineType,
        deletionProtection: settings.deletionProtection,
        metadata: { [FINGERPRINT_KEY]: marks[name], [HOST_KEY_METADATA]: hostKeyOf(name) },
        networkInterfaces: [
          { accessConfigs: settings.sshReach === "external" ? [{ natIp: `live-${name}` }] : [] },
        ],
        ...(name === "controller-1" ? changed : {}),
      };
    if (token.endsWith(":getDisk") && name.replace("-etcd-data", "") in marks) {
      const { dataDiskType: type, dataDiskSizeGb: size, diskKmsKey: kmsKeySelfLink } = settings;
      return {
        ...asked,
        type,
        size,
        creationTimestamp: DISK_CREATED_AT,
        diskEncryptionKeys: kmsKeySelfLink ? [{ kmsKeySelfLink }] : [],
      };
    }
    return CLOUD(token, asked);
  };
}

/** Adds a subnet with the default range to a cloud. */
export function withSubnet(cloud: Cloud): Cloud {
  return (token, asked) =>
    token.endsWith(":getSubnetwork") ? { ...asked, ipCidrRange: "10.240.0.0/24" } : cloud(token, asked);
}

/** The resource graph for these settings. `last` holds the settings of the last successful `up`, if there was one. */
export function build(
  raw: Raw = {},
  last?: Raw,
  cloud: Cloud = last ? cloudOf(last) : CLOUD,
  scenario: Scenario = {},
): Promise<Graph> {
  return graphOf(
    () => new EtcdCluster("etcd", settingsArgs({ ...REQUIRED, ...raw }) as EtcdClusterArgs),
    last ? outputsOf(last) : {},
    cloud,
    scenario,
  );
}

/** The Commands that a resource waits for. */
export function commandsBefore(graph: Graph, name: string): string[] {
  return graph
    .optionsOf(name)
    .dependencies.filter((d) => /^(member-|etcd-membership)/.test(d))
    .sort();
}
