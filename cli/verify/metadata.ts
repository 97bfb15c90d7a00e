import { at, record } from "../../core/json.ts";
import { RESERVED_METADATA_KEYS } from "../../core/settings/vmAttributes.ts";
import { deploy, type Finding } from "../health/finding.ts";

/**
 * Compares a VM's metadata with Google's answer. Never prints a value: someone may have put a secret there, and
 * up to format f8d4cd7d the startup script contains the private host key.
 *
 * @param refresh the command line of `pulumi up --refresh`.
 */
export function metadataDifferences(
  vm: string,
  metadata: unknown,
  answer: unknown,
  refresh: string,
): Finding[] {
  const declared = record(metadata);
  const items = at(answer, "items");
  const actual = Object.fromEntries(
    (Array.isArray(items) ? items : []).map((item) => [String(at(item, "key")), at(item, "value")]),
  );
  return Object.keys({ ...declared, ...actual }).flatMap((key) => {
    const [want = "", have = ""] = [declared[key], actual[key]].map((value) => String(value ?? "").trim());
    if (want === have) return [];
    const users = /^ssh-?keys$/i.test(key) ? extraUsers(want, have) : "";
    const problem = users
      ? `extra keys for ${users}`
      : have
        ? `${want ? "a different" : "a"} value`
        : "not set";
    return [
      {
        id: "metadata-differs",
        row: ["metadata", `metadata ${key} of ${vm}`, want ? "as Pulumi set it" : "not set"],
        problem,
        ...(want === "" && isAllowedInSettings(key)
          ? {
              advice:
                "That run removes the key. If you want the key, add it to the setting vmMetadata first.",
              command: refresh,
              deploys: true,
            }
          : deploy(refresh)),
      },
    ];
  });
}

function isAllowedInSettings(key: string): boolean {
  return !RESERVED_METADATA_KEYS.some((reserved) => reserved.toLowerCase() === key.toLowerCase());
}

/** Each line is `USER:KEY`. `gcloud compute ssh` appends one, which grants root access. */
function extraUsers(declared: string, live: string): string {
  const extra = live.split("\n").filter((line) => line.trim() && !declared.split("\n").includes(line));
  return extra.map((line) => line.split(":")[0]).join(", ");
}
