import { at, record } from "../../core/json";
import type { StateResource } from "../../core/stackExport";
import type { Difference } from "./checks";
import type { ReadResource } from "./computeApi";
import type { Finding } from "./report";

/** The changes that were made in Google Cloud outside Pulumi. */
export interface CloudResult {
  readonly findings: readonly Finding[];
  /** The checks that could not run, each with the reason. */
  readonly unchecked: Readonly<Record<string, string>>;
}

const CHECKS = [
  { check: "firewall", type: "gcp:compute:Firewall", differences: firewallDifferences },
  { check: "metadata", type: "gcp:compute:Instance", differences: metadataDifferences },
] as const;

/** The rows that these checks add to the table. */
export const CLOUD_CHECKS: readonly string[] = CHECKS.map(({ check }) => check);

/** Metadata that decides who can log in or run code as root. It is drift even if the program does not set it. */
const ACCESS_KEYS = ["ssh-keys", "sshKeys", "startup-script-url", "shutdown-script", "shutdown-script-url"];

// A plain `pulumi up` compares the settings with its state, and would not notice any of these changes.
const FIX = "pulumi up --refresh";

/** Compares the cluster's firewall rules and VM metadata in Google Cloud with the state. */
export async function checkCloud(state: readonly StateResource[], read: ReadResource): Promise<CloudResult> {
  const unchecked: Record<string, string> = {};
  const results = CHECKS.flatMap(({ check, type, differences }) => {
    const resources = state.filter((one) => one.type === type && one.urn.includes(":EtcdCluster$"));
    if (resources.length === 0) unchecked[check] = "the state has no such resources";
    return resources.map(async (resource): Promise<Finding[]> => {
      const where = check === "metadata" ? resource.name : "cluster";
      try {
        const live = await read(String(resource.outputs.selfLink).replace(/^.*?(?=projects\/)/, ""));
        const what = `${check === "metadata" ? "VM" : "firewall rule"} ${resource.inputs.name}`;
        const found = live
          ? differences(what, resource, live)
          : [{ what, declared: "exists", found: "deleted" }];
        return found.map((difference) => ({ where, check, ...difference, fix: FIX }));
      } catch (error) {
        unchecked[check] = (error as Error).message;
        return [];
      }
    });
  });
  return { findings: (await Promise.all(results)).flat(), unchecked };
}

const list = (value: unknown): unknown[] => (Array.isArray(value) ? value : []);

function firewallDifferences(what: string, { inputs }: StateResource, live: unknown): Difference[] {
  const declared = describeRule(inputs, inputs.allows);
  const found = describeRule(record(live), at(live, "allowed"));
  return declared === found ? [] : [{ what, declared, found }];
}

/** Describes a rule in the same words, whether it is in Pulumi's form or in the API's. */
function describeRule(rule: Readonly<Record<string, unknown>>, allowed: unknown): string {
  const sorted = (...lists: unknown[]) => lists.flatMap(list).map(String).sort().join(",");
  const ports = list(allowed).map(
    (one) => `${at(one, "protocol") ?? at(one, "IPProtocol")}:${sorted(at(one, "ports")) || "all"}`,
  );
  const sources = sorted(rule.sourceRanges, rule.sourceTags, rule.sourceServiceAccounts);
  const targets = sorted(rule.targetTags, rule.targetServiceAccounts) || "all VMs";
  return `${rule.disabled ? "disabled: " : ""}${sorted(ports)} from ${sources} to ${targets}`;
}

/** Never prints a value: the startup script contains the private host key. */
function metadataDifferences(vm: string, { inputs }: StateResource, live: unknown): Difference[] {
  const declared = record(inputs.metadata);
  const items = list(at(live, "metadata", "items"));
  const actual = new Map(items.map((item) => [at(item, "key"), at(item, "value")]));
  return [...new Set([...Object.keys(declared), ...ACCESS_KEYS])].flatMap((key) => {
    const [want, have] = [declared[key], actual.get(key)].map((value) => String(value ?? "").trim());
    if (want === have) return [];
    const users = /^ssh-?keys$/i.test(key) ? extraUsers(want ?? "", have ?? "") : "";
    const found = users ? `extra keys for ${users}` : have ? "a different value" : "not set";
    return [{ what: `metadata ${key} of ${vm}`, declared: want ? "as Pulumi set it" : "not set", found }];
  });
}

/** Each line is `USER:KEY`. `gcloud compute ssh` appends one, which grants root access. */
function extraUsers(declared: string, live: string): string {
  const extra = live.split("\n").filter((line) => line.trim() && !declared.split("\n").includes(line));
  return extra.map((line) => line.split(":")[0]).join(", ");
}
