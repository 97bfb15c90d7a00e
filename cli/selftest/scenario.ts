import { randomBytes } from "node:crypto";
import { isInBucket, OFFICIAL_DOWNLOAD_BASE_URL } from "../../core/etcd/releases.ts";
import { MINORS, NEW_CLUSTER_MINOR, recommendedRelease, refuseUpgrade } from "../../core/etcd/upgrades.ts";
import { parseVersion } from "../../core/etcd/version.ts";
import { ownAccountId } from "../../core/plan/vmShape.ts";
import { CA_SETTINGS } from "../../core/settings/copies.ts";
import { noSuchSetting, type Settings, settingNamed } from "../../core/settings/index.ts";
import {
  inNamespace,
  isEncrypted,
  projectSettings,
  type RawSettings,
  readYaml,
  requireValidSettings,
  STARTER_SETTINGS,
} from "../preflight/stackFile.ts";

/** The name of the throwaway Pulumi project, and so the namespace of its settings. */
export const PULUMI_PROJECT = "etcd-on-gce";

/** The settings of a real cluster that the selftest must not take over. */
const IGNORED = [
  // These would protect the throwaway cluster from its clean-up, or belong to one change of the real one.
  "deletionProtection",
  "acceptDataLoss",
  // `verify` would report the alert policies as missing, because the selftest creates none.
  "alerts",
  // These would give it access to the real backups.
  "backupBucket",
  "restoreFrom",
  ...Object.keys(CA_SETTINGS),
];

/** The selftest starts one minor version below new clusters, so that its upgrade ends on the one that they run. */
const FIRST_RELEASE = { etcdVersion: recommendedRelease(NEW_CLUSTER_MINOR - 1) };

export interface ScenarioFlags {
  readonly project: string;
  readonly region?: string;
  /** The path of a stack file. */
  readonly settings?: string;
  readonly upgradeTo?: string;
  readonly upgradeSha256?: string;
  readonly resizeTo?: string;
}

/** What one run creates. It is saved beside the state, so that `--clean-up` can finish the job. */
export interface Footprint {
  readonly project: string;
  /** The `namePrefix`, and the name of the stack. */
  readonly prefix: string;
  readonly bucket: string;
  /** The project of the firewall rules, which is another one in a shared VPC. */
  readonly networkProject: string;
  /** The service account in whose OS Login profile the run registers its SSH key, if it uses OS Login. */
  readonly loginAccount?: string | undefined;
}

export interface Scenario extends Footprint {
  /** The settings to start with, as a stack file has them. */
  readonly raw: RawSettings;
  readonly settings: Settings;
  /** The configuration of Google's provider. */
  readonly provider: RawSettings;
  /** The names of the settings that came from `--settings`. */
  readonly customised: readonly string[];
  /** The project of the stack that `--settings` belongs to, if the file names one. */
  readonly settingsProject: string | undefined;
  readonly upgrade: { readonly etcdVersion: string; readonly etcdSha256: string };
  readonly resizeTo: string;
}

/** Works out a run's names and settings. @throws Error if any step would be refused because of them. */
export function scenarioOf(request: ScenarioFlags): Scenario {
  const { project } = request;
  const { given, provider } = readSettings(request.settings);
  const prefix = `st-${randomBytes(5).toString("hex")}`;
  const wanted: Record<string, unknown> = {
    ...STARTER_SETTINGS,
    ...FIRST_RELEASE,
    ...given,
    namePrefix: prefix,
    deletionProtection: "false",
  };
  if (request.region) wanted.region = request.region;
  // The zones are chosen later, once Google has said which ones exist.
  const zones = [`${wanted.region ?? "us-west1"}-b`];
  const ownUpgrade = upgradeToOwnMinor({ zones, ...wanted }, request);
  const raw = ownUpgrade ? { ...wanted, ...FIRST_RELEASE, etcdSha256: "" } : wanted;
  const valid = { zones, ...raw };
  const settings = requireValidSettings(valid);
  requireSupported(settings);
  const upgrade = ownUpgrade ?? upgradeOf(settings, request);
  const resizeTo =
    request.resizeTo ?? (settings.machineType === "e2-standard-2" ? "e2-medium" : "e2-standard-2");
  if (resizeTo === settings.machineType)
    throw new Error(`--resize-to: got ${resizeTo}, which the VMs start with; give another machine type`);
  const upgraded = requireValidSettings({ ...valid, ...upgrade, machineType: resizeTo });
  return {
    project,
    prefix,
    bucket: `etcd-selftest-${prefix}`,
    networkProject: /projects\/([^/]+)/.exec(settings.subnetwork)?.[1] ?? project,
    loginAccount: settings.osLoginServiceAccount || undefined,
    raw,
    settings,
    provider: { ...provider, project, region: settings.region },
    customised: Object.keys(given),
    settingsProject: typeof provider.project === "string" ? provider.project : undefined,
    upgrade: { etcdVersion: upgraded.etcdVersion, etcdSha256: upgraded.etcdSha256 },
    resizeTo: upgraded.machineType,
  };
}

/** @throws Error for valid settings that a throwaway cluster cannot work with. */
function requireSupported(settings: Settings): void {
  if (settings.controllerCount < 3)
    throw new Error("controllerCount: got 1; the selftest needs at least 3 members to survive a lost VM");
  if (settings.sshReach === "bastion")
    throw new Error("sshReach: got bastion; a bastion does not know the new cluster's key, so use iap");
  if (settings.etcdDownloadBaseUrl.startsWith("gs://") && !settings.serviceAccountEmail)
    throw new Error(
      `etcdDownloadBaseUrl: got ${settings.etcdDownloadBaseUrl}, which the selftest's new service account cannot read. ` +
        "In a copy of the file for --settings, set serviceAccountEmail to an account with roles/storage.objectViewer on that bucket",
    );
}

function readSettings(path: string | undefined): { given: RawSettings; provider: RawSettings } {
  if (!path) return { given: {}, provider: {} };
  const { config } = readYaml(path);
  const own = Object.entries(projectSettings(config, PULUMI_PROJECT));
  const ignored = [
    ...IGNORED,
    ...(namesBackupWriter(Object.fromEntries(own)) ? ["serviceAccountEmail"] : []),
  ];
  const given = Object.fromEntries(own.filter(([name]) => !ignored.includes(name)));
  const provider = inNamespace(config, "gcp");
  if (own.length === 0)
    throw new Error(
      `--settings: ${path} has no settings; write them under \`config:\` as ${PULUMI_PROJECT}:NAME`,
    );
  const unknown = Object.keys(given).filter((name) => !settingNamed(name));
  if (unknown.length > 0)
    throw new Error(
      [
        ...unknown.map((name) => `--settings: ${name}: ${noSuchSetting(name)}`),
        `If your program has keys of its own, use a copy of ${path} without them.`,
      ].join("\n"),
    );
  const encrypted = Object.entries({ ...given, ...provider }).filter(([, value]) => isEncrypted(value));
  if (encrypted.length > 0)
    throw new Error(
      `--settings: only their own stack can decrypt ${encrypted.map(([name]) => name).join(", ")}; use a copy of ${path} without them`,
    );
  return { given, provider };
}

/**
 * Whether the settings name the account that `init --backup-bucket` creates, which can write to the real backups. The
 * selftest then creates its own, unless etcd is downloaded from a bucket, which a new account could not read.
 */
function namesBackupWriter({
  serviceAccountEmail,
  namePrefix = "",
  backupBucket,
  etcdDownloadBaseUrl,
}: RawSettings): boolean {
  const hasOwnName = String(serviceAccountEmail).startsWith(`${ownAccountId(String(namePrefix))}@`);
  return hasOwnName && !!backupBucket && !isInBucket(String(etcdDownloadBaseUrl));
}

/**
 * Settings on the minor version of new clusters have no recommended release to upgrade to, so the upgrade ends on their
 * minor version instead: on their own release, or on the one that `--upgrade-to` names. Returns `undefined` otherwise.
 */
function upgradeToOwnMinor(
  raw: RawSettings,
  { upgradeTo, upgradeSha256 = "" }: ScenarioFlags,
): Scenario["upgrade"] | undefined {
  const isOwnMinor = (version: string) => parseVersion(version)?.minor === NEW_CLUSTER_MINOR;
  const { etcdVersion, etcdSha256 } = requireValidSettings(
    upgradeSha256 && upgradeTo === undefined ? { ...raw, etcdSha256: upgradeSha256 } : raw,
  );
  if (!isOwnMinor(etcdVersion)) return undefined;
  if (upgradeTo === undefined) return { etcdVersion, etcdSha256 };
  return isOwnMinor(upgradeTo) ? { etcdVersion: upgradeTo, etcdSha256: upgradeSha256 } : undefined;
}

function upgradeOf(
  { etcdVersion }: Settings,
  { upgradeTo, upgradeSha256 = "" }: ScenarioFlags,
): Scenario["upgrade"] {
  const from = parseVersion(etcdVersion);
  const next = (from?.minor ?? 0) + 1;
  const text = upgradeTo ?? MINORS[next]?.recommended;
  if (text === undefined)
    throw new Error(
      `etcdVersion: got ${etcdVersion}; start from an older minor version, or give --upgrade-to`,
    );
  const to = parseVersion(text);
  if (!from || to?.minor !== next)
    throw new Error(`--upgrade-to: got ${JSON.stringify(text)}; give a release of etcd 3.${next}`);
  if (refuseUpgrade(from, to))
    throw new Error(
      `etcdVersion: got ${etcdVersion}; upgrading to ${text} needs ${MINORS[next]?.from} or later`,
    );
  return { etcdVersion: text, etcdSha256: upgradeSha256 };
}

/** What the user agrees to. */
export function describeScenario({ project, prefix, bucket, settings, upgrade, resizeTo }: Scenario): string {
  const { controllerCount, machineType, bootDiskSizeGb, dataDiskSizeGb, subnetwork, sshReach } = settings;
  const nat = sshReach === "external" ? "public addresses" : "Cloud NAT";
  const items = [
    `${controllerCount} VMs in ${settings.region} (${machineType}, later ${resizeTo}), each with an address and ${bootDiskSizeGb + dataDiskSizeGb} GB of disks`,
    subnetwork
      ? `firewall rules in the network of ${subnetwork}`
      : `a network with a subnet, firewall rules and ${nat}`,
    ...(settings.serviceAccountEmail
      ? []
      : ["a service account, whose only role in the project is to write metrics for one of the steps"]),
    `the bucket gs://${bucket}, for backups`,
  ];
  const mirror =
    settings.etcdDownloadBaseUrl === OFFICIAL_DOWNLOAD_BASE_URL
      ? ""
      : `It downloads etcd from your etcdDownloadBaseUrl, which must have both ${settings.etcdVersion} and ${upgrade.etcdVersion}.\n`;
  return `The selftest creates these in the project ${project}, with ${prefix} in every name:
${items.map((item) => `  - ${item}\n`).join("")}${describeSharing(settings)}
It upgrades etcd from ${settings.etcdVersion} to ${upgrade.etcdVersion}, changes the machine type, deletes one of its VMs and restores a backup.
${mirror}Then it deletes everything, also after a failure or Ctrl-C. Allow an hour. Google bills the resources for that time.
`;
}

/** What the throwaway cluster has in common with resources that exist already, and what that lets it do. */
function describeSharing({
  osLoginServiceAccount,
  serviceAccountEmail,
  subnetwork,
  subnetCidr,
}: Settings): string {
  const lines = [
    osLoginServiceAccount &&
      `Its SSH key is added to ${osLoginServiceAccount}, and until the clean-up opens every VM that this account may log in to.`,
    serviceAccountEmail &&
      `Its VMs run as ${serviceAccountEmail}, and have that account's access to Cloud Storage, including any backup bucket.`,
    subnetwork &&
      `Its VMs take addresses from ${subnetCidr} in ${subnetwork}, and can reach whatever admits that range.`,
  ].filter(Boolean);
  if (lines.length === 0) return "";
  return `\nBecause of --settings, it also uses what exists already:\n${lines.map((line) => `  - ${line}\n`).join("")}`;
}
