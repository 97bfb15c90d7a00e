import { isDeepStrictEqual } from "node:util";
import { UNKNOWN, type Wire, type WireMap } from "../conformance/harness/wire.ts";
import { leavesOf } from "./paths.ts";
import type { Observed } from "./side.ts";

/** Values that differ from one run to the next. Only whether they are present and known is compared. */
const VOLATILE = /fingerprint|timestamp|time$|etag|Pem|Openssh/i;

/** A number that Google has assigned, a certificate's serial number, or the hash that identifies a key. */
const GENERATED_ID = /^(\d{19,}|[0-9a-f]{40})$/;

/** It stands for the script that holds a VM's private host key. */
const STARTUP_SCRIPT = "<startup script>";

/** How a stand-in says that it does not model something. */
const REFUSAL = /the lab (does not support|cannot)/;

/** The words in a lookup's error by which the program tells a missing resource from a failure. */
const NOT_FOUND = /not found|\b404\b/;

function comparable(path: string, value: Wire | undefined): Wire {
  if (value === UNKNOWN) return "(unknown)";
  // Terraform's state does not tell a zero value from an absent one.
  if (!value) return value === "" && path.includes("abels.") ? "" : null;
  // The two APIs have handed out different external addresses.
  if (VOLATILE.test(path) || GENERATED_ID.test(String(value)) || /^203\.0\.113\./.test(String(value)))
    return "(some value)";
  return value;
}

/** Pulumi's plugin renames the provider's attribution label. */
function asPulumi(observed: Observed): Observed {
  return JSON.parse(
    JSON.stringify(observed).replaceAll("goog-terraform-provisioned", "goog-pulumi-provisioned"),
  );
}

/** Google and the provider order the items of a set differently, and the program relies on neither order. */
function sorted(value: WireMap | undefined): WireMap | undefined {
  const sort = (_key: string, inner: unknown) =>
    Array.isArray(inner) && inner.every((item) => typeof item === "string") ? inner.sort() : inner;
  return value && JSON.parse(JSON.stringify(value), sort);
}

/**
 * How the stand-in differs from the provider in one case, with a line for each difference. The stand-in may return fewer
 * outputs, and may refuse to carry out what it does not model, once it has planned the same.
 */
export function differencesBetween(standIn: Observed, observed: Observed): string[] {
  const provider = asPulumi(observed);
  const differences: string[] = [];
  const compare = (what: string, own: unknown, real: unknown) => {
    if (!isDeepStrictEqual(own, real))
      differences.push(`${what}: stand-in ${JSON.stringify(own)}, provider ${JSON.stringify(real)}`);
  };
  const compareValues = (part: "preview" | "outputs" | "cloud") => {
    const [own = {}, real = {}] = [standIn[part], provider[part]].map((values) =>
      part === "cloud" ? values : leavesOf(sorted(values)),
    );
    for (const path of Object.keys(part === "cloud" ? { ...own, ...real } : own)) {
      // A value inside an unknown list or object is unknown too.
      const isInUnknown = Object.keys(real).some(
        (other) => real[other] === UNKNOWN && path.startsWith(`${other}.`),
      );
      compare(
        `${part} ${path}`,
        comparable(path, own[path]),
        comparable(path, isInUnknown ? UNKNOWN : real[path]),
      );
    }
  };

  // The engine encrypts only the output that has the name of the secret input.
  const copies = Object.entries(leavesOf({ ...provider.preview, ...provider.outputs })).filter(
    ([path, value]) => value === STARTUP_SCRIPT && path !== "metadata.startup-script",
  );
  for (const [path] of copies) differences.push(`the provider returns the secret startup script as ${path}`);
  compare("plan", standIn.plan, provider.plan);
  if (differences.length > 0) return differences;
  compareValues("preview");
  if (REFUSAL.test(standIn.error ?? "")) return differences;
  const failure = ({ error }: Observed) =>
    error === undefined ? "succeeds" : NOT_FOUND.test(error) ? "not found" : "fails";
  compare("result", failure(standIn), failure(provider));
  if (failure(standIn) !== failure(provider))
    return [`${differences.pop()}: ${standIn.error ?? provider.error}`];
  compare("stops a VM", standIn.stopsVm, provider.stopsVm);
  compare("next plan", standIn.nextPlan, provider.nextPlan);
  compareValues("outputs");
  compareValues("cloud");
  return differences;
}
