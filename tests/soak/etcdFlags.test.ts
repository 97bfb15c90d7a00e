import { ALLOWED_FLAGS, hasTlsMinVersion } from "../../core/settings/etcdFlags.ts";
import { issue, LEAF_EXTENSIONS, makeRoot } from "../companyPki.ts";
import { needsRelease } from "../e2e/harness/recommended.ts";
import { type LocalEtcd, withLocalEtcd } from "./harness/localEtcd.ts";

// Tests every allowed flag with a real etcd of each minor version. It needs the lab's mirror, but no running lab.

const VERSIONS = ["3.4.10", "3.4.23", "3.5.37", "3.6.18", "3.7.5"];
const root = makeRoot();
const pki = { root, ca: issue(root) };

const suitesFor = (algorithm: string) =>
  ["AES_128_GCM_SHA256", "CHACHA20_POLY1305_SHA256"].map((cipher) => `TLS_ECDHE_${algorithm}_WITH_${cipher}`);

const TUNED = {
  "auto-compaction-retention": "1h30m",
  "cipher-suites": suitesFor("ECDSA").join(),
  "election-timeout": "2500",
  "heartbeat-interval": "250",
  "max-request-bytes": "4MiB",
  "max-txn-ops": "256",
  metrics: "extensive",
  "snapshot-count": "5000",
};
const QUIET = { "log-level": "warn" };
const TLS_13 = { "tls-min-version": "TLS1.3" };

const put = (key: string, value: string) => ({ key: btoa(key), value: btoa(value) });
const put2MiB = (etcd: LocalEtcd) => etcd.call("/v3/kv/put", put("large", "x".repeat(2 * 1024 ** 2)));
const put200Keys = (etcd: LocalEtcd) =>
  etcd.call("/v3/kv/txn", {
    success: Array.from({ length: 200 }, (_, n) => ({ requestPut: put(`k${n}`, "v") })),
  });
const withTls12 = (etcd: LocalEtcd, ciphers: string) =>
  etcd.call("/version", undefined, { maxVersion: "TLSv1.2", ciphers });
const hasHistograms = async (etcd: LocalEtcd) =>
  (await etcd.call("/metrics")).text.includes("grpc_server_handling_seconds_bucket");
const startupLine = (etcd: LocalEtcd) =>
  JSON.parse(/^.*"starting an etcd server".*$/m.exec(etcd.log())?.[0] ?? "{}");

needsRelease("3.7.5");

test("the cases below cover every allowed flag", () => {
  expect(Object.keys({ ...TUNED, ...QUIET, ...TLS_13 }).sort()).toEqual(ALLOWED_FLAGS.toSorted());
});

describe.each(VERSIONS)("etcd %s", (etcdVersion) => {
  test("without flags has the documented limits, and rejects a sibling CA's certificate", () =>
    withLocalEtcd({ etcdVersion }, pki, async (etcd) => {
      expect((await put2MiB(etcd)).text).toMatch(/request is too large|larger than max/);
      expect((await put200Keys(etcd)).text).toContain("too many operations");
      expect(await hasHistograms(etcd)).toBe(false);
      expect((await withTls12(etcd, "ECDHE-ECDSA-AES256-GCM-SHA384")).status).toBe(200);
      expect(startupLine(etcd)).toMatchObject({ "auto-compaction-retention": "10h0m0s" });

      const sibling = issue(root, { name: "Example web CA" });
      const { cert, key } = issue(sibling, { name: "client", extensions: LEAF_EXTENSIONS });
      const chain = cert + sibling.cert + root.cert;
      await expect(etcd.call("/version", undefined, { cert: chain, key })).rejects.toThrow(
        /alert|ECONNRESET|EPIPE/,
      );
    }));

  test("applies the timings, limits, compaction, metrics and cipher suites", () =>
    withLocalEtcd({ etcdVersion, etcdFlags: TUNED }, pki, async (etcd) => {
      expect(startupLine(etcd)).toMatchObject({
        "auto-compaction-retention": "1h30m0s",
        "election-timeout": "2.5s",
        "heartbeat-interval": "250ms",
        "snapshot-count": 5000,
      });
      expect((await put2MiB(etcd)).status).toBe(200);
      expect((await put200Keys(etcd)).status).toBe(200);
      expect(await hasHistograms(etcd)).toBe(true);
      expect((await withTls12(etcd, "ECDHE-ECDSA-CHACHA20-POLY1305")).status).toBe(200);
      await expect(withTls12(etcd, "ECDHE-ECDSA-AES256-GCM-SHA384")).rejects.toThrow("handshake failure");
    }));

  test("applies the log level, and RSA cipher suites", () => {
    const etcdFlags = { ...QUIET, "cipher-suites": suitesFor("RSA").join() };
    return withLocalEtcd({ etcdVersion, etcdFlags, certKeyAlgorithm: "RSA" }, pki, async (etcd) => {
      expect(startupLine(etcd)).toEqual({});
      expect((await withTls12(etcd, "ECDHE-RSA-AES128-GCM-SHA256")).status).toBe(200);
    });
  });
});

test.each(VERSIONS.filter(hasTlsMinVersion))("etcd %s with TLS 1.3 rejects a TLS 1.2 client", (etcdVersion) =>
  withLocalEtcd({ etcdVersion, etcdFlags: TLS_13 }, pki, async (etcd) => {
    await expect(withTls12(etcd, "ECDHE-ECDSA-AES128-GCM-SHA256")).rejects.toThrow("protocol version");
  }),
);

test("debug logging writes stored values to the log, as the preview warns", () =>
  withLocalEtcd({ etcdVersion: "3.5.37", etcdFlags: { "log-level": "debug" } }, pki, async (etcd) => {
    await etcd.call("/v3/kv/put", put("key", "a-secret-value"));
    await etcd.call("/version");
    expect(etcd.log()).toContain("a-secret-value");
  }));
