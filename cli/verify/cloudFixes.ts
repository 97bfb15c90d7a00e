import { shellQuote } from "../../core/controller/shell";
import { KEEP_ONE_LABEL } from "../../core/plan/emptiedLabels";
import type { StateResource } from "../../core/stackExport";
import { deploy, type Fix } from "../health/finding";
import { apiPathOf, nameOf } from "./computeKinds";
import { isEmpty, type PropertyDifference } from "./differences";

// `pulumi up --refresh` reverts most changes that were made by hand. These are the exceptions, according to the
// provider's source: see docs/develop/add-a-gce-resource.md.

/** Returns the words after `gcloud compute`, or undefined if the inputs do not say what to go back to. */
type Removal = (name: string, inputs: StateResource["inputs"]) => string | undefined;

/** How to remove a value that no input declares, where the provider does not. The first match for a resource counts. */
const REMOVALS: Readonly<Record<string, Readonly<Record<string, Removal>>>> = {
  "gcp:compute:Firewall": {
    // Someone has recreated the rule. The provider would update it in place, but a rule's action cannot be changed.
    denies: (name) => `firewall-rules delete ${name}`,
    // The provider takes 0.0.0.0/0 for Google's default, even on a rule with source tags.
    sourceRanges(name, { sourceTags, sourceServiceAccounts }) {
      // A rule without any source admits everyone, so the same command has to put the declared source back.
      const source =
        listFlag("source-tags", sourceTags) ?? listFlag("source-service-accounts", sourceServiceAccounts);
      return source && `firewall-rules update ${name} --source-ranges= ${source}`;
    },
    // This and the following properties are computed: without an input, the provider accepts any value.
    destinationRanges: (name) => `firewall-rules update ${name} --destination-ranges=`,
  },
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

function gcloudRemoval(
  resource: StateResource,
  differences: readonly PropertyDifference[],
): string | undefined {
  const added = differences.filter(({ declared }) => isEmpty(declared)).map(({ path }) => path);
  const [, removal] =
    Object.entries(REMOVALS[resource.type] ?? {}).find(([path]) => added.includes(path)) ?? [];
  const words = removal?.(shellQuote(String(resource.inputs.name)), resource.inputs);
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

function listFlag(flag: string, values: unknown): string | undefined {
  return Array.isArray(values) && values.length > 0 ? `--${flag}=${shellQuote(values.join(","))}` : undefined;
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
