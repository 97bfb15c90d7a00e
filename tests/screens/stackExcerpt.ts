// Reduces a stack's resources to what `status` and `verify` read, so that a recording holds no key or certificate.

import { renderCertificateFiles } from "../../core/controller/certificateFiles.ts";
import { contentHash } from "../../core/controller/contentHash.ts";
import { parseNodeBundle, renderNodeBundle } from "../../core/controller/nodeBundle.ts";
import { COMMAND_TYPE, parseCommandName } from "../../core/controller/phases.ts";
import { at } from "../../core/json.ts";
import type { StateResource } from "../../core/stackExport.ts";

const STACK_OUTPUTS = ["vmFingerprints", "certificateExpiry", "replacedCertificateExpiry", "dataDisks"];
const GOOGLE_OUTPUTS = ["selfLink", "project", "region", "zone", "router", "serviceAccount", "email"];
const HAS_KEY = /-----BEGIN|ssh-ed25519|ssh-rsa/;

export function excerptOf(state: readonly StateResource[]): Record<string, StateResource> {
  return Object.fromEntries(
    state.flatMap((resource) => {
      const { urn, type, name, isBeingChanged } = resource;
      const parts = partsOf(resource);
      return parts
        ? [[`${type} ${name}`, { urn, type, name, ...(isBeingChanged && { isBeingChanged }), ...parts }]]
        : [];
    }),
  );
}

/** A replacer for `JSON.stringify`. Equal texts stay equal, so that a VM's metadata can still be compared. */
export function withoutKeys(_name: string, value: unknown): unknown {
  return typeof value === "string" && HAS_KEY.test(value) ? `<${contentHash([value.trim()])}>` : value;
}

function partsOf(resource: StateResource): Pick<StateResource, "inputs" | "outputs"> | undefined {
  const { type, inputs, outputs } = resource;
  if (type === "pulumi:pulumi:Stack") return { inputs: {}, outputs: pick(outputs, STACK_OUTPUTS) };
  if (type === COMMAND_TYPE) return { inputs: commandInputs(resource), outputs: pick(outputs, ["stdout"]) };
  if (!type.startsWith("gcp:") || resource.isExternal) return undefined;
  const ofVm = type === "gcp:compute:Instance" && {
    bootDisk: { initializeParams: { image: at(outputs, "bootDisk", "initializeParams", "image") } },
    networkInterfaces: [{ networkIp: at(outputs, "networkInterfaces", "0", "networkIp") }],
  };
  return { inputs, outputs: { ...pick(outputs, GOOGLE_OUTPUTS), ...ofVm } };
}

function commandInputs({ name, inputs }: StateResource): StateResource["inputs"] {
  const stdin = String(inputs.stdin ?? "");
  switch (parseCommandName(name)?.phase) {
    case "install":
      return { stdin: renderNodeBundle({}, parseNodeBundle(stdin).command) };
    case "bootstrap": {
      const [beforeFiles = ""] = stdin.split(/^=== /m);
      return {
        stdin: renderCertificateFiles(beforeFiles, { "ca.pem": "<CA>", "kubernetes.pem": "<certificate>" }),
      };
    }
    default:
      return pick(inputs, ["create", "stdin"]);
  }
}

function pick(values: Readonly<Record<string, unknown>>, names: readonly string[]): Record<string, unknown> {
  return Object.fromEntries(Object.entries(values).filter(([name]) => names.includes(name)));
}
