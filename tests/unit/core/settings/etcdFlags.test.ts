import { renderEtcdEnv } from "../../../../core/controller/etcdEnv.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { type Raw, runningCluster, settingsOf } from "../plan/cases.ts";
import { parseSettings } from "./parsed.ts";
import { problemsOf } from "./problemsOf.ts";

const ECDSA = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
const RSA = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
const TLS_13 = { "tls-min-version": "TLS1.3" };

const withFlags = (flags: object, others: Raw = {}) => ({
  etcdVersion: "3.5.33",
  etcdSha256: "0".repeat(64),
  etcdFlags: JSON.stringify(flags),
  ...others,
});
const envOf = (flags: object) => renderEtcdEnv(settingsOf(withFlags(flags)));
const planFor = (from: Raw, to: Raw) => planOf(runningCluster(from), settingsOf(to));

test("each flag adds one line to the environment file", () => {
  expect(envOf({ "max-request-bytes": "4MiB", "log-level": "warn" })).toBe(
    `${envOf({})}ETCD_LOG_LEVEL=warn\nETCD_MAX_REQUEST_BYTES=4194304\n`,
  );
});

test("other spellings and another order give the same file, so they restart nothing", () => {
  const chacha = "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305";
  const plain = envOf({ "cipher-suites": `${ECDSA},${chacha}`, "max-txn-ops": "256" });
  expect(envOf({ "--max-txn-ops": 256, "cipher-suites": [ECDSA, `${chacha}_SHA256`] })).toBe(plain);
  expect(envOf({ "max-txn-ops": " 256", "cipher-suites": `${ECDSA}, ${chacha}` })).toBe(plain);
});

test.each([
  [{ "data-dir": "/tmp" }, "data-dir: got a value; this flag is not allowed; use one of auto-compaction"],
  [{ toString: "x" }, "toString: got a value; this flag is not allowed"],
  [{ metrics: "basic", "--metrics": "extensive" }, "--metrics: got a value; this flag is not allowed"],
  [{ "quota-backend-bytes": "1" }, "quota-backend-bytes: got a value; use the setting quotaBackendBytes"],
  [{ "log-level": "warn\nETCD_FORCE_NEW_CLUSTER=true" }, "; use one of debug, info, warn"],
  [{ "log-level": "error" }, 'log-level: got "error"; use one of debug, info, warn'],
  [{ "max-txn-ops": "0200" }, 'max-txn-ops: got "0200"; write a whole number of operations'],
  [{ "max-request-bytes": "20971520" }, "write a whole number of bytes from 1048576 to 10485760"],
  [{ "snapshot-count": "" }, 'snapshot-count: got ""'],
  [{ "election-timeout": "50000", "heartbeat-interval": "500" }, "milliseconds from 1000 to 5000"],
  [{ "heartbeat-interval": "250" }, "set etcdFlags.election-timeout to 1250 or more"],
  [{ "auto-compaction-retention": "daily" }, "write a duration such as 30m or 8h"],
  [{ "tls-min-version": "1.3" }, "use one of TLS1.2, TLS1.3"],
  [{ "cipher-suites": `${ECDSA},TLS_AES_128_GCM_SHA256` }, '"TLS_AES_128_GCM_SHA256" is not supported'],
  [{ "cipher-suites": RSA }, `add ${ECDSA}: HTTP/2 requires it for ECDSA certificates`],
  [{ "cipher-suites": ECDSA, ...TLS_13 }, "remove one of the two flags"],
])("%j is refused", (flags, problem) => {
  expect(problemsOf(withFlags(flags))).toEqual([expect.stringContaining(problem)]);
});

test.each([
  ["3.4.24", false],
  ["3.4.25", true],
  ["3.5.7", false],
  ["3.5.8", true],
  ["3.6.14", true],
])("etcd %s has tls-min-version: %s", (etcdVersion, hasIt) => {
  expect(problemsOf(withFlags(TLS_13, { etcdVersion }))).toEqual(
    hasIt ? [] : [expect.stringContaining(`etcd ${etcdVersion} does not have this flag`)],
  );
});

test("debug logging gets a warning", () => {
  const { warnings } = parseSettings(withFlags({ "log-level": "debug" }));
  expect(warnings).toContainEqual(expect.stringContaining("including Kubernetes Secrets"));
});

describe("on a running cluster", () => {
  test("the preview shows the flags that change, however long the others are", () => {
    const suites = { "cipher-suites": `${ECDSA},${RSA}` };
    expect(planFor(withFlags(suites), withFlags({ ...suites, "log-level": "warn" })).changes).toEqual([
      'etcdFlags {…} → {"log-level":"warn",…}: rolling restart: docs/operate/settings.md',
    ]);
  });

  test("TLS 1.3 is never required while some members may only speak TLS 1.2", () => {
    const [old, strict] = [withFlags({}, { etcdVersion: "3.5.7" }), withFlags(TLS_13)];
    expect(planFor(old, strict).refusals).toEqual([expect.stringContaining("upgrade first")]);
    expect(planFor(strict, old).refusals).toEqual([expect.stringContaining("tls-min-version first")]);
    expect(planFor(withFlags({}), strict).refusals).toEqual([]);
  });

  test("the key algorithm changes only while the cipher suites allow both", () => {
    const as = (certKeyAlgorithm: string, ...suites: string[]) =>
      withFlags({ "cipher-suites": suites }, { certKeyAlgorithm });
    const refused = [expect.stringContaining(`with both ${ECDSA} and ${RSA}`)];
    expect(planFor(as("ECDSA", ECDSA), as("RSA", ECDSA, RSA)).refusals).toEqual(refused);
    expect(planFor(as("ECDSA", ECDSA, RSA), as("RSA", RSA)).refusals).toEqual(refused);
    expect(planFor(as("ECDSA", ECDSA, RSA), as("RSA", ECDSA, RSA)).refusals).toEqual([]);
  });
});
