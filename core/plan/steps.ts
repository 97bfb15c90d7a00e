import { MINORS, refuseUpgrade } from "../etcd/upgrades.ts";
import { parseVersion, type Version } from "../etcd/version.ts";
import { allowsKeys, hasTlsMinVersion, needsTls13, requiredSuite } from "../settings/etcdFlags.ts";
import type { Settings } from "../settings/index.ts";
import type { LastRun } from "./lastRun.ts";

/** Refuses changes that take several runs on an existing cluster. Returns one line each, with the next step. */
export function stepProblems(
  { settings: last, addresses }: LastRun,
  settings: Settings,
  isRestoring: boolean,
): string[] {
  return [
    // A restore replaces the data with a backup of the declared minor version, so the old version does not matter.
    ...(isRestoring ? [] : versionProblem(last.etcdVersion, settings.etcdVersion)),
    ...caProblem(last, settings),
    // A restore starts all members together, so members with old and new settings never run side by side.
    ...(isRestoring ? [] : [...tlsVersionProblem(last, settings), ...cipherProblem(last, settings)]),
    ...countProblem(addresses.length, settings.controllerCount),
  ];
}

/**
 * Checks the upgrade path from the last successful run. The controllers also check the versions that their members are
 * actually running, because a run that failed halfway may be rolled back.
 */
function versionProblem(was: string | undefined, now: string): string[] {
  const [from, to] = [parseVersion(was ?? ""), parseVersion(now)];
  // A patch upgrade or downgrade needs only a rolling restart.
  if (!from || !to || from.minor === to.minor) return [];
  const refusal = refuseUpgrade(from, to);
  if (!refusal) return [];
  const got = `etcdVersion: got "${now}", but the cluster runs ${was}`;
  if (refusal === "minor-skipped")
    return [`${got}: minor versions cannot be skipped; set it to ${releaseOf(from.minor + 1)} first`];
  if (refusal === "below-floor")
    return [
      `${got}: every member must run ${MINORS[to.minor]?.from} or later before 3.${to.minor}; set it to ${releaseOf(from.minor)} first`,
    ];
  return [`${got}: ${downgradeAdvice(from)}`];
}

function releaseOf(minor: number): string {
  return MINORS[minor]?.recommended ?? `a release of 3.${minor}`;
}

function downgradeAdvice({ minor }: Version): string {
  const oldest = MINORS[minor]?.from;
  return oldest
    ? `from 3.${minor}, etcd can only be downgraded to ${oldest} or later; set it to ${releaseOf(minor - 1)}`
    : `etcd cannot be downgraded from 3.${minor}; keep the current version, or restore a backup of the older release: docs/operate/restore.md#restore-to-another-stack-or-an-older-version`;
}

/**
 * Members change one at a time, so the old trust list must include the new signing CA, and the new list the old one.
 */
function caProblem(
  { caTrusted: trusted, caActive: active }: Partial<Settings>,
  settings: Settings,
): string[] {
  const { caTrusted, caActive } = settings;
  if (!trusted || !active || (caTrusted.includes(active) && trusted.includes(caActive))) return [];
  const next = trusted.includes(caActive)
    ? `caTrusted ${JSON.stringify(trusted)} and caActive ${caActive}`
    : `caTrusted ${JSON.stringify([active, caActive])} and caActive ${active}`;
  return [
    `caTrusted, caActive: got ${JSON.stringify(caTrusted)} and ${caActive}, but the members trust ${JSON.stringify(trusted)} and their certificates are signed by CA ${active}; ` +
      `the next step is ${next}: docs/operate/certificates.md`,
  ];
}

/** Some etcd versions without `--tls-min-version` only speak TLS 1.2, so they could not talk to a member that needs 1.3. */
function tlsVersionProblem(last: Partial<Settings>, { etcdVersion, etcdFlags }: Settings): string[] {
  if (needsTls13(etcdFlags) && !hasTlsMinVersion(last.etcdVersion ?? etcdVersion))
    return [
      `etcdFlags.tls-min-version: got "TLS1.3", but the members still run ${last.etcdVersion}; upgrade first, and set the flag in the next run`,
    ];
  if (needsTls13(last.etcdFlags) && !hasTlsMinVersion(etcdVersion))
    return [
      `etcdVersion: got "${etcdVersion}", but the members still require TLS 1.3; remove etcdFlags.tls-min-version first, and change the version in the next run`,
    ];
  return [];
}

/** While certificates of both algorithms are in use, the old and the new cipher suites must each allow both. */
function cipherProblem(last: Partial<Settings>, { certKeyAlgorithm, etcdFlags }: Settings): string[] {
  const { certKeyAlgorithm: before = certKeyAlgorithm, etcdFlags: flagsBefore = {} } = last;
  if (allowsKeys(flagsBefore, certKeyAlgorithm) && allowsKeys(etcdFlags, before)) return [];
  const both = `${requiredSuite(before)} and ${requiredSuite(certKeyAlgorithm)}`;
  return [
    `certKeyAlgorithm: got "${certKeyAlgorithm}", but the members have ${before} certificates; first apply etcdFlags.cipher-suites with both ${both}, then change the algorithm in a separate run`,
  ];
}

/**
 * Refuses to remove more than two members in one run, because a single failure along the way could then cost the
 * quorum.
 */
function countProblem(was: number, now: number): string[] {
  if (now >= was - 2) return [];
  return [
    `controllerCount: got ${now}, but the cluster has ${was} members: at most two can be removed in one run; set it to ${was - 2} first`,
  ];
}
