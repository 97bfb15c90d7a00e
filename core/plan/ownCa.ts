import { whyEtcdRejects } from "../etcd/caUsability.ts";
import { memberSans } from "../etcd/certificates.ts";
import { caName, describeCa, validityOf } from "../etcd/ownCa.ts";
import { controllersOf } from "../etcd/topology.ts";
import type { Settings } from "../settings/index.ts";
import type { Observed } from "./observed.ts";

const PAGE = "docs/operate/certificates.md";

/** Why the CAs that the user supplies cannot be used in this run, each with the fix. */
export function ownCaProblems(observed: Observed, settings: Settings, now: Date): string[] {
  const last = observed.last?.settings ?? {};
  return settings.caTrusted
    .flatMap((generation) => [
      swapProblem(generation, last, settings, now),
      validityProblem(generation, last, settings, now),
      isInUse(generation, last, settings)
        ? newReleaseProblem(generation, last, settings)
        : usabilityProblem(generation, settings),
    ])
    .concat(observed.unknown?.includes("caPrivateKeys") ? [] : missingKeyProblem(settings))
    .filter(Boolean);
}

/** A cluster of format 9ceef1f may have any CA, so one that is already in use gets a warning instead of a refusal. */
export function ownCaWarnings(observed: Observed, settings: Settings): string[] {
  const last = observed.last?.settings ?? {};
  return settings.caTrusted
    .filter((generation) => isInUse(generation, last, settings))
    .map((generation) => usabilityProblem(generation, settings))
    .filter(Boolean);
}

/** Whether the members already trust this certificate, and this run does not begin to sign with it. */
function isInUse(generation: number, last: Partial<Settings>, settings: Settings): boolean {
  const name = caName(generation);
  const beginsToSign = generation === settings.caActive && generation !== last.caActive;
  return last.caCertificates?.[name] === settings.caCertificates[name] && !beginsToSign;
}

/** Another etcd release may reject a certificate that the running one accepts. */
function newReleaseProblem(generation: number, last: Partial<Settings>, settings: Settings): string {
  const problem = last.etcdVersion === settings.etcdVersion ? "" : usabilityProblem(generation, settings);
  return (
    problem &&
    `${problem}. First set etcdVersion back to ${last.etcdVersion}, and rotate the CA on that release`
  );
}

function usabilityProblem(generation: number, settings: Settings): string {
  const name = caName(generation);
  const pem = settings.caCertificates[name];
  if (!pem) return "";
  const members = controllersOf(settings).map((controller) =>
    memberSans(controller, settings.memberDnsNames),
  );
  const reason = whyEtcdRejects(pem, members);
  return reason ? `caCertificates.${name}: got ${describeCa(pem)}, but ${reason}: ${PAGE}` : "";
}

/** Members that had the new CA and members that still had the old one would not trust each other. */
function swapProblem(generation: number, last: Partial<Settings>, settings: Settings, now: Date): string {
  const name = caName(generation);
  const [before, after] = [last.caCertificates?.[name], settings.caCertificates[name]];
  if (!last.caTrusted?.includes(generation) || before === after) return "";
  // No connection depends on an expired CA any more, and a rotation needs members that can talk to each other.
  if (before && after && hasExpired(before, now)) return "";
  const got = after ? describeCa(after) : "nothing";
  const inUse = before ? describeCa(before) : "a CA that this program created";
  const fix = `${before ? "set it back" : "remove it"}, and rotate to a new generation: ${PAGE}`;
  return `caCertificates.${name}: got ${got}, but the members trust ${inUse} as generation ${generation}, and a CA cannot be swapped in one step; ${fix}`;
}

function validityProblem(generation: number, last: Partial<Settings>, settings: Settings, now: Date): string {
  const name = caName(generation);
  const pem = settings.caCertificates[name];
  // A CA that is being rotated out may expire before the last step.
  if (!pem || (generation !== settings.caActive && pem === last.caCertificates?.[name])) return "";
  const { from, until } = validityOf(pem);
  const got = `caCertificates.${name}: got ${describeCa(pem)}`;
  if (hasExpired(pem, now))
    return `${got}, which expired at ${until}; set a certificate that is valid: ${PAGE}`;
  return new Date(from) > now ? `${got}, which is not valid before ${from}; run again after that time` : "";
}

/** This is not checked with the other settings, because the key may be an output that has to be awaited. */
function missingKeyProblem({ caActive, caCertificates, caPrivateKeys }: Settings): string {
  const name = caName(caActive);
  if (!caCertificates[name] || caPrivateKeys[name]) return "";
  return `caPrivateKeys.${name}: got nothing, but this CA signs the certificates (caActive is ${caActive}); set its private key with --secret: ${PAGE}`;
}

function hasExpired(pem: string, now: Date): boolean {
  return new Date(validityOf(pem).until) <= now;
}
