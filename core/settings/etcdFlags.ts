import { isOlderThan, parseVersion } from "../etcd/version.ts";
import { isObject } from "../json.ts";
import type { Settings } from "./index.ts";
import { parseJson, type ReportProblem, type Setting, texts } from "./kinds.ts";
import { type Loss, lossOf } from "./losses.ts";
import { NOT_SHOWN } from "./problems.ts";
import { BYTES, HOURS, MILLISECONDS, parseQuantity } from "./units.ts";

/** etcd flags by name, without the leading dashes. */
export type EtcdFlags = Readonly<Record<string, string>>;

/** Returns what to write instead of the value, or `undefined` if the value is allowed. */
type Validator = (value: string) => string | undefined;

const MIB = 1024 ** 2;

/** The forward-secret AEAD suites of TLS 1.2. TLS 1.3's suites are not configurable in Go. */
const CIPHER_SUITES = ["ECDSA", "RSA"].flatMap((algorithm) =>
  ["AES_128_GCM_SHA256", "AES_256_GCM_SHA384", "CHACHA20_POLY1305"].map(
    (cipher) => `TLS_ECDHE_${algorithm}_WITH_${cipher}`,
  ),
);

/**
 * The flags that may be set. This is an allow-list because etcd only warns about a variable that it does not know, and
 * because members with the old and the new value have to work together during the rolling restart.
 */
const ALLOWED: Readonly<Record<string, Validator>> = {
  "auto-compaction-retention": (value) =>
    /^(0|[1-9]\d{0,3}[hm]?|[1-9]\d{0,3}h[1-5]?\dm)$/.test(value)
      ? undefined
      : "write a duration such as 30m or 8h, or 0 to turn automatic compaction off",
  "cipher-suites": (value) => {
    const unknown = value.split(",").find((suite) => !CIPHER_SUITES.includes(suite));
    if (unknown === undefined) return undefined;
    return `${JSON.stringify(unknown)} is not supported; choose from ${CIPHER_SUITES.join(", ")}`;
  },
  // An election can take twice the timeout, and the shortest wait for a healthy member in remote/ is 15 seconds.
  "election-timeout": wholeNumber(1000, 5000, "milliseconds"),
  // The longest interval is half of the shortest timeout, so that a leader with new timings is never too slow for a
  // follower with old ones.
  "heartbeat-interval": wholeNumber(10, 500, "milliseconds"),
  // `error` would hide the warning by which the program recognizes a member that was removed from the cluster.
  "log-level": oneOf("debug", "info", "warn"),
  "max-request-bytes": wholeNumber(MIB, 10 * MIB, "bytes"),
  "max-txn-ops": wholeNumber(16, 65536, "operations"),
  metrics: oneOf("basic", "extensive"),
  "snapshot-count": wholeNumber(1000, 1_000_000, "log entries"),
  "tls-min-version": oneOf("TLS1.2", "TLS1.3"),
};

/** The names of the allowed flags. */
export const ALLOWED_FLAGS: readonly string[] = Object.keys(ALLOWED);

/** Flags that a setting of their own controls. */
const OWN_SETTINGS: EtcdFlags = {
  "listen-metrics-urls": "metricsSourceRanges",
  "peer-cert-allowed-cn": "peerMembersOnly",
  "quota-backend-bytes": "quotaBackendBytes",
};

/** etcd's defaults for the flags that limit a request. */
const REQUEST_LIMITS = { "max-request-bytes": 1.5 * MIB, "max-txn-ops": 128 };

const FLAG_MAP = texts({
  default: {},
  description: `Extra etcd flags, as a map. Allowed: ${ALLOWED_FLAGS.join(", ")}.`,
  effect: "flags",
  takesAway: lostByFlags,
  check: checkFlags,
});

export const ETCD_FLAGS: Setting<EtcdFlags> = {
  ...FLAG_MAP,
  fix: "write a map of flags to values, such as log-level=warn",
  read: (value) => {
    const flags = FLAG_MAP.read(withJoinedLists(parseJson(value)));
    return FLAG_MAP.is(flags) ? normalized(flags) : value;
  },
};

/** YAML users write cipher suites as a list. */
function withJoinedLists(flags: unknown): unknown {
  if (!isObject(flags)) return flags;
  return Object.fromEntries(
    Object.entries(flags).map(([name, value]) => [name, Array.isArray(value) ? value.join(",") : value]),
  );
}

/** Gives equivalent maps one form, so that reordering or respelling flags restarts no member. */
function normalized(flags: EtcdFlags): EtcdFlags {
  const entries = Object.entries(flags).map(([given, value]): [string, string] => {
    const bare = given.replace(/^--/, "");
    // If both spellings are there, the one with dashes stays and is refused.
    const name = Object.hasOwn(flags, bare) ? given : bare;
    return [name, normalizedValue(name, value)];
  });
  return Object.fromEntries(entries.sort(([a], [b]) => (a < b ? -1 : 1)));
}

function normalizedValue(name: string, value: string): string {
  switch (name) {
    case "max-request-bytes":
      return String(parseQuantity(value, BYTES) ?? value);
    case "election-timeout":
    case "heartbeat-interval":
      return String(parseQuantity(value, MILLISECONDS) ?? value);
    // etcd knows no unit longer than an hour.
    case "auto-compaction-retention": {
      const hours = parseQuantity(value, HOURS);
      return hours === undefined ? value : `${hours}h`;
    }
    // Older etcd versions know the ChaCha20 suites only by their short names, which every version accepts.
    case "cipher-suites":
      return value.replace(/\s*,\s*|\s+/g, ",").replace(/(?<=POLY1305)_SHA256/g, "");
    default:
      return value;
  }
}

function wholeNumber(min: number, max: number, unit: string): Validator {
  // Go reads a number with a leading zero as octal.
  return (value) =>
    /^[1-9]\d*$/.test(value) && Number(value) >= min && Number(value) <= max
      ? undefined
      : `write a whole number of ${unit} from ${min} to ${max}`;
}

function oneOf(...values: string[]): Validator {
  return (value) => (values.includes(value) ? undefined : `use one of ${values.join(", ")}`);
}

function checkFlags(flags: EtcdFlags, report: ReportProblem, all: Settings): void {
  const valid: Record<string, string> = {};
  for (const [name, value] of Object.entries(flags)) {
    if (!Object.hasOwn(ALLOWED, name)) {
      const fix = Object.hasOwn(OWN_SETTINGS, name)
        ? `use the setting ${OWN_SETTINGS[name]} instead`
        : `this flag is not allowed; use one of ${ALLOWED_FLAGS.join(", ")}`;
      report(NOT_SHOWN, fix, name);
      continue;
    }
    const fix = ALLOWED[name]?.(value);
    if (fix) report(value, fix, name);
    else valid[name] = value;
  }
  // An invalid value has been reported already, and says nothing about the other timing.
  if (["heartbeat-interval", "election-timeout"].every((name) => valid[name] === flags[name]))
    checkTimings(valid, report);
  checkTls(valid, report, all);
}

function checkTimings(flags: EtcdFlags, report: ReportProblem): void {
  const { "heartbeat-interval": heartbeat = "100", "election-timeout": election = "1000" } = flags;
  const needed = 5 * Number(heartbeat);
  if (Number(election) >= needed) return;
  const why = `etcd does not start unless election-timeout, which is ${election}, is at least five times as long`;
  report(heartbeat, `${why}; set etcdFlags.election-timeout to ${needed} or more`, "heartbeat-interval");
}

function checkTls(
  flags: EtcdFlags,
  report: ReportProblem,
  { etcdVersion, certKeyAlgorithm }: Settings,
): void {
  const { "tls-min-version": minVersion, "cipher-suites": suites } = flags;
  if (minVersion && !hasTlsMinVersion(etcdVersion)) {
    const fix = "remove it, or upgrade to 3.4.25, 3.5.8 or later first";
    report(minVersion, `etcd ${etcdVersion} does not have this flag; ${fix}`, "tls-min-version");
  }
  if (suites && minVersion === "TLS1.3") {
    const why =
      "cipher suites only apply to TLS 1.2, and etcd does not start with them and tls-min-version TLS1.3";
    report(suites, `${why}; remove one of the two flags`, "cipher-suites");
  } else if (!allowsKeys(flags, certKeyAlgorithm)) {
    const why = `HTTP/2 requires it for ${certKeyAlgorithm} certificates (certKeyAlgorithm)`;
    report(suites, `add ${requiredSuite(certKeyAlgorithm)}: ${why}`, "cipher-suites");
  }
}

/** The other flags only tune etcd. No list of cipher suites locks a client out, because it has HTTP/2's required suite. */
function lostByFlags(was: EtcdFlags, now: EtcdFlags): Loss | undefined {
  const losses = [loweredLimits(was, now), changedTlsVersion(was, now)].flatMap((loss) => loss ?? []);
  if (losses.length === 0) return undefined;
  return {
    summary: losses.map(({ summary }) => summary).join(" and "),
    detail: losses.map(({ detail }) => detail).join("; "),
  };
}

function loweredLimits(was: EtcdFlags, now: EtcdFlags): Loss | undefined {
  const lowered = Object.entries(REQUEST_LIMITS).flatMap(([name, etcdDefault]) => {
    const [from, to] = [Number(was[name] ?? etcdDefault), Number(now[name] ?? etcdDefault)];
    return to < from ? `${name} goes from ${from} to ${to}` : [];
  });
  return lossOf(
    "lowers a limit on requests",
    "etcd rejects requests that it accepts today, because",
    lowered,
  );
}

function changedTlsVersion(was: EtcdFlags, now: EtcdFlags): Loss | undefined {
  if (needsTls13(was) === needsTls13(now)) return undefined;
  return {
    summary: "changes the minimum TLS version",
    detail: needsTls13(now)
      ? "clients without TLS 1.3 can no longer connect"
      : "the members accept TLS 1.2 again",
  };
}

/** Whether a member with these flags refuses TLS 1.2. */
export function needsTls13(flags: EtcdFlags = {}): boolean {
  return flags["tls-min-version"] === "TLS1.3";
}

/** Whether this etcd version has `--tls-min-version`. Some of those that lack it cannot use TLS 1.3 at all. */
export function hasTlsMinVersion(etcdVersion: string): boolean {
  const version = parseVersion(etcdVersion);
  // A malformed version is reported by its own setting.
  return !version || !isOlderThan(version, version.minor === 4 ? "3.4.25" : "3.5.8");
}

/** The suite that every list must contain. It also guarantees that an old and a new list have a suite in common. */
export function requiredSuite(algorithm: string): string {
  return `TLS_ECDHE_${algorithm}_WITH_AES_128_GCM_SHA256`;
}

/** Whether a member with these flags can talk to one whose certificate has this key algorithm. */
export function allowsKeys(flags: EtcdFlags, algorithm: string): boolean {
  return flags["cipher-suites"]?.split(",").includes(requiredSuite(algorithm)) ?? true;
}
