import { shellQuote } from "../../core/controller/shell.ts";
import { KEEP_ONE_LABEL } from "../../core/plan/emptiedLabels.ts";
import type { StateResource } from "../../core/stackExport.ts";
import { deploy, type Finding, type Fix } from "../health/finding.ts";
import { apiPathOf, COMPUTE_KINDS, nameOf } from "./computeKinds.ts";
import { isEmpty, type PropertyDifference } from "./differences.ts";
import { firewallRepair, openRangeSplit } from "./firewallFixes.ts";

// `pulumi up --refresh` reverts most changes that were made by hand. These are the exceptions, according to the
// provider's source: see docs/develop/add-a-gce-resource.md.

const FIREWALL = "gcp:compute:Firewall";

/** Returns the words after `gcloud compute`. */
type Removal = (name: string, inputs: StateResource["inputs"]) => string;

/** How to remove the value of a computed property that no input declares. The provider accepts any value for those. */
const REMOVALS: Readonly<Record<string, Readonly<Record<string, Removal>>>> = {
  "gcp:compute:RouterNat": {
    natIps: (name, { router }) =>
      `routers nats update ${name} --router=${shellQuote(nameOf(router))} --auto-allocate-nat-external-ips`,
  },
  "gcp:compute:Subnetwork": {
    privateIpGoogleAccess: (name) => `networks subnets update ${name} --no-enable-private-ip-google-access`,
  },
};

/**
 * The fix for a resource's differences. They share one, because a single exception can make Pulumi's whole update fail.
 *
 * @param refresh the command line of `pulumi up --refresh`.
 */
export function cloudFix(
  resource: StateResource,
  differences: readonly PropertyDifference[],
  refresh: string,
): Fix {
  const removal = gcloudRemoval(resource, differences) ?? bootDiskLabelFix(resource, differences);
  // If a refresh has put the value into the state, the provider would send it again with its next update.
  if (removal) return deploy(`${removal} && ${refresh}`);
  const advice = differences
    .map((difference) => settingFix(resource.type, difference, refresh))
    .find(Boolean);
  return advice ? { advice } : deploy(refresh);
}

/**
 * The commands that revert what a refresh has recorded in the state.
 *
 * @param differences how Google Cloud has changed since that refresh.
 */
export function refreshedStateFix(
  state: readonly StateResource[],
  differences: readonly Finding[],
  refresh: string,
): string {
  // The command would reopen a rule that someone has closed since, and fail for one that is gone.
  const hasChangedSince = ({ inputs }: StateResource) => {
    const subject = `${COMPUTE_KINDS[FIREWALL]?.noun} ${inputs.name}`;
    return differences.some(({ row }) => [subject, `${subject} (sourceRanges)`].includes(row?.[1] ?? ""));
  };
  const splits = state
    .filter(({ type, urn }) => type === FIREWALL && urn.includes(":EtcdCluster$"))
    .filter((rule) => !hasChangedSince(rule))
    .flatMap((rule) => gcloudCommand(rule, openRangeSplit(rule.inputs)) ?? []);
  return [...splits, refresh].join(" && ");
}

function gcloudRemoval(
  resource: StateResource,
  differences: readonly PropertyDifference[],
): string | undefined {
  if (resource.type === FIREWALL)
    return gcloudCommand(resource, firewallRepair(resource.inputs, differences));
  const added = differences.filter(({ declared }) => isEmpty(declared)).map(({ path }) => path);
  const [, removal] =
    Object.entries(REMOVALS[resource.type] ?? {}).find(([path]) => added.includes(path)) ?? [];
  return gcloudCommand(resource, removal?.(shellQuote(String(resource.inputs.name)), resource.inputs));
}

function gcloudCommand(resource: StateResource, words: string | undefined): string | undefined {
  if (!words) return undefined;
  const [, project = "", scope, region = ""] = apiPathOf(resource).split("/");
  const place = scope === "regions" ? [`--region=${shellQuote(region)}`] : [];
  return ["gcloud compute", words, ...place, `--project=${shellQuote(project)}`].join(" ");
}

/**
 * The provider cannot empty a boot disk's label, and does not remove its last one either. The VM's own labels come
 * first, because their fix may be all that it takes.
 */
function bootDiskLabelFix(
  resource: StateResource,
  differences: readonly PropertyDifference[],
): string | undefined {
  const paths = differences.filter(({ declared }) => declared === "").map(({ path }) => path);
  const labels = paths.flatMap((path) => /^bootDisk\.initializeParams\.labels\.(.+)/.exec(path)?.[1] ?? []);
  if (labels.length === 0 || paths.some((path) => path.startsWith("labels."))) return undefined;
  // Google names a boot disk after its VM.
  const [, project = "", , zone = "", , name = ""] = apiPathOf(resource).split("/");
  const emptied = shellQuote(labels.map((label) => `${label}=`).join(","));
  return `gcloud compute disks add-labels ${shellQuote(name)} --labels=${emptied} --zone=${shellQuote(zone)} --project=${shellQuote(project)}`;
}

/** These differences need other settings: the provider ignores them, or the program refuses the replacement that they take. */
function settingFix(
  type: string,
  { path, declared, found }: PropertyDifference,
  refresh: string,
): string | undefined {
  const adopt = (setting: string) =>
    `it cannot be shrunk, so set ${setting} to ${found}, and run \`${refresh}\``;
  const [, label] = /^labels\.(.+)/.exec(path) ?? [];
  if (label && declared === "" && !isEmpty(found))
    return `the provider cannot empty a label, so remove ${label} from labels, and run \`${refresh}\`. Then add it again, and run that once more. ${KEEP_ONE_LABEL}`;
  if (type === "gcp:compute:Subnetwork" && path === "ipCidrRange") return adopt("subnetCidr");
  if (type !== "gcp:compute:Disk") return undefined;
  if (path === "size" && Number(found) > Number(declared)) return adopt("dataDiskSizeGb");
  if (path === "type" || path.startsWith("diskEncryptionKey"))
    return `only a new, empty disk can change this. \`${refresh}\` prints the value of acceptDataLoss that allows it: docs/operate/replace-member.md#smaller-or-other-data-disks`;
  return undefined;
}
