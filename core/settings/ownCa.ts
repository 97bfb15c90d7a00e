import {
  caCertificateProblem,
  caKeyProblem,
  caName,
  canonicalCertificate,
  type PemByCa,
} from "../etcd/ownCa.ts";
import { isObject } from "../json.ts";
import type { Settings } from "./index.ts";
import { parseJson, type ReportProblem, type Setting, type WithRule } from "./kinds.ts";
import { type Loss, lossOf, nothing } from "./losses.ts";
import type { OutputRule } from "./outputRules.ts";
import { NOT_SHOWN } from "./problems.ts";

const CA_NAME = /^ca-[1-9]\d{0,14}$/;

/** CA generations that the user supplies. core/plan/ownCa.ts has the checks that need the time or the last run. */
export const OWN_CA = {
  caCertificates: pemMap(canonicalCertificate, {
    description:
      "Your own CA certificates in PEM format, by generation, such as `ca-2`. The program creates a CA for each trusted generation that is not listed here.",
    effect: "ownCa",
    takesAway: replacedCas,
    check: checkCertificates,
  }),
  caPrivateKeys: pemMap((pem) => pem, {
    description:
      "The private keys of caCertificates in PEM format, under the same names. Set them with `--secret`. Only the active CA needs one.",
    effect: "ownCaKey",
    takesAway: nothing,
    output: "planned",
    check: checkKeys,
  }),
};

function pemMap<R extends OutputRule = never>(
  normalize: (pem: string) => string,
  about: Pick<Setting<PemByCa>, "description" | "effect" | "takesAway" | "check"> & WithRule<R>,
): Setting<PemByCa> & WithRule<NoInfer<R>> {
  const is = (value: unknown): value is PemByCa =>
    isObject(value) && Object.values(value).every((pem) => typeof pem === "string");
  const read = (value: unknown) => {
    const map = parseJson(value);
    return is(map)
      ? Object.fromEntries(Object.entries(map).map(([name, pem]) => [name, normalize(pem)]))
      : value;
  };
  const fix = "write a map from CA generations, such as ca-1, to PEM strings: docs/operate/certificates.md";
  return { ...about, default: {}, fix, read, is };
}

function checkCertificates(certificates: PemByCa, report: ReportProblem, { caTrusted }: Settings): void {
  const trusted = new Set(caTrusted.map(caName));
  const untrusted = `its generation is not in caTrusted, which is ${JSON.stringify(caTrusted)}; add it there, or remove this certificate and its key`;
  for (const [name, pem] of wellNamed(certificates, report)) {
    // Ignoring it would hide a typo, and the program would create a CA of its own for the generation that was meant.
    const problem = trusted.has(name) ? caCertificateProblem(pem) : untrusted;
    if (problem) report(NOT_SHOWN, problem, name);
  }
}

function checkKeys(keys: PemByCa, report: ReportProblem, { caCertificates }: Settings): void {
  for (const [name, pem] of wellNamed(keys, report)) {
    const certificate = caCertificates[name];
    const problem =
      certificate === undefined
        ? `there is no certificate for it; set caCertificates.${name}, or remove this key`
        : caKeyProblem(pem, certificate);
    if (problem) report(NOT_SHOWN, problem, name);
  }
}

/** Reports entries with other names without printing the name, which could be a misplaced key. */
function wellNamed(map: PemByCa, report: ReportProblem): [string, string][] {
  const entries = Object.entries(map).filter(([name]) => CA_NAME.test(name));
  if (entries.length < Object.keys(map).length)
    report(NOT_SHOWN, "name each entry after its CA generation: ca-1, ca-2 and so on");
  return entries;
}

/** A generation that is removed also leaves `caTrusted`, which reports that loss. */
function replacedCas(was: PemByCa, now: PemByCa): Loss | undefined {
  const replaced = Object.keys(was).filter((name) => name in now && now[name] !== was[name]);
  return lossOf("replaces a CA", "every client needs the new certificate of", replaced);
}
