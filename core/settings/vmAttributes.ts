import { OS_LOGIN_USER_KEY } from "../controller/login.ts";
import { HOST_KEY_METADATA } from "../controller/startupScript.ts";
import { controllerTags } from "../etcd/topology.ts";
import { FINGERPRINT_KEY, STACK_LABEL } from "../plan/vmShape.ts";
import type { Settings } from "./index.ts";
import { list, type ReportProblem, texts } from "./kinds.ts";
import { type Loss, lossOf, nothing } from "./losses.ts";
import { NOT_SHOWN } from "./problems.ts";

// Compute Engine's limits. The total leaves room within its 512 KB for the program's own entries.
const MAX_LABELS = 64;
const MAX_TAGS = 64;
const MAX_VALUE_BYTES = 256 * 1024;
const MAX_TOTAL_BYTES = 500 * 1024;

// Compute Engine allows "international characters" in labels, without saying which. These patterns accept everything that
// a script needs for words in lower case, so that they never refuse a label that a running cluster has.
const LABEL_TEXT = /^[\p{Ll}\p{Lo}\p{Lm}\p{M}\p{N}_-]{0,63}$/u;
const LABEL_KEY_START = /^\p{L}/u;

/** The metadata keys that the program sets, and the other names under which the guest agent reads two of them. */
export const RESERVED_METADATA_KEYS: readonly string[] = [
  FINGERPRINT_KEY,
  HOST_KEY_METADATA,
  OS_LOGIN_USER_KEY,
  "block-project-ssh-keys",
  "disable-https-mds-setup",
  "enable-oslogin",
  "serial-port-enable",
  "ssh-keys",
  "sshKeys",
  "startup-script",
  "startup-script-url",
];

/** What an organization's own billing reports, firewall rules, routes and agents look for on a VM. */
export const VM_ATTRIBUTES = {
  labels: texts({
    default: {},
    description:
      "Labels for the VMs, disks and addresses. Keys and values have up to 63 lowercase letters, digits, `_` and `-`. Quote numbers in the stack file, or 0815 becomes 815.",
    effect: "inPlace",
    takesAway: nothing,
    output: "late",
    check: checkLabels,
  }),
  networkTags: list("string", {
    default: [],
    description: "Extra network tags for the VMs, to select them in your own firewall rules and routes.",
    effect: "inPlace",
    takesAway: (was, now) =>
      lossOf(
        "removes a network tag",
        "the VMs no longer match firewall rules and routes that select",
        was.filter((tag) => !now.includes(tag)),
      ),
    output: "checked",
    check: checkTags,
  }),
  vmMetadata: texts({
    default: {},
    description:
      "Extra metadata for the VMs, such as `owner=platform-team`. The values are not secret. Keys that the program sets itself are refused.",
    effect: "inPlace",
    takesAway: lostMetadata,
    output: "checked",
    check: checkMetadata,
  }),
};

function checkLabels(labels: Readonly<Record<string, string>>, report: ReportProblem): void {
  const allowed = "up to 63 lowercase letters, digits, `_` and `-`";
  for (const [key, value] of Object.entries(labels)) {
    if (!LABEL_KEY_START.test(key) || !LABEL_TEXT.test(key))
      report(key, `write keys of ${allowed}, starting with a letter`);
    if (!LABEL_TEXT.test(value)) report(value, `write ${allowed}`, key);
  }
  const keys = Object.keys(labels);
  if (new Set([...keys, STACK_LABEL]).size > MAX_LABELS)
    report(keys, `use at most ${MAX_LABELS - 1} labels, because the program adds one of its own`);
}

function checkTags(tags: readonly string[], report: ReportProblem, all: Settings): void {
  const own = controllerTags(all.namePrefix);
  for (const tag of tags) {
    if (!/^[a-z]([-a-z0-9]{0,61}[a-z0-9])?$/.test(tag))
      report(
        tag,
        "write up to 63 lowercase letters, digits and hyphens, starting with a letter and not ending with a hyphen",
      );
    else if (own.includes(tag)) report(tag, "the program sets this tag itself; remove it");
  }
  if (new Set(tags).size !== tags.length) report(tags, "write each tag once");
  if (tags.length + own.length > MAX_TAGS) report(tags, `use at most ${MAX_TAGS - own.length} tags`);
}

function checkMetadata(metadata: Readonly<Record<string, string>>, report: ReportProblem): void {
  for (const [key, value] of Object.entries(metadata)) {
    if (!/^[-\w]{1,128}$/.test(key)) report(key, "write keys of up to 128 letters, digits, `-` and `_`");
    else if (RESERVED_METADATA_KEYS.some((reserved) => reserved.toLowerCase() === key.toLowerCase()))
      report(NOT_SHOWN, "the program manages this key itself; remove it", key);
    else if (Buffer.byteLength(value) > MAX_VALUE_BYTES) report(NOT_SHOWN, "use at most 256 KB", key);
  }
  if (Buffer.byteLength(Object.entries(metadata).flat().join("")) > MAX_TOTAL_BYTES)
    report(NOT_SHOWN, "use at most 500 KB for all keys and values together");
}

/** An entry can turn on an agent or a safeguard, such as `enable-osconfig` or `enable-oslogin-2fa`. */
function lostMetadata(
  was: Readonly<Record<string, string>>,
  now: Readonly<Record<string, string>>,
): Loss | undefined {
  // Compute Engine accepts all of these for a Boolean value.
  const isOn = (value = "") => /^(true|y|yes|1)$/i.test(value);
  const lost = Object.keys(was).filter(
    (key) => !Object.hasOwn(now, key) || (isOn(was[key]) && !isOn(now[key])),
  );
  return lossOf("removes or turns off VM metadata", "check that nothing on the VMs relies on", lost);
}
