import { renderEtcdEnv } from "../../../../core/controller/etcdEnv.ts";
import { resolveSettings, type Settings } from "../../../../core/settings/index.ts";
import { REQUIRED } from "../settings/parsed.ts";

const env = (changed: Partial<Settings> = {}) =>
  renderEtcdEnv({ ...resolveSettings(REQUIRED).settings, ...changed });

const COMMON = [
  "INITIAL_CLUSTER_TOKEN=etcd-cluster-0",
  "ETCD_QUOTA_BACKEND_BYTES=2147483648",
  "ETCD_LISTEN_METRICS_URLS=http://127.0.0.1:2381",
  "ETCD_LOGGER=zap",
];

test.each([
  ["3.4.10", "amd64", ["ETCD_PRE_VOTE=true"]],
  ["3.4.45", "amd64", ["ETCD_PRE_VOTE=true"]],
  ["3.4.10", "arm64", ["ETCD_PRE_VOTE=true", "ETCD_UNSUPPORTED_ARCH=arm64"]],
  ["3.5.0", "amd64", []],
  ["3.5.33", "arm64", []],
  ["3.6.14", "amd64", []],
] as const)("etcd %s on %s", (etcdVersion, architecture, more) => {
  expect(env({ etcdVersion, architecture })).toBe([...COMMON, ...more, ""].join("\n"));
});

test("the quota comes from the setting, and is written out in digits", () => {
  expect(env({ quotaBackendBytes: 8589934592 })).toContain("\nETCD_QUOTA_BACKEND_BYTES=8589934592\n");
});

test("peers are restricted to member certificates only on request, because a restarted member could be cut off", () => {
  expect(env({ peerMembersOnly: true })).toBe(
    `${env({ peerMembersOnly: false })}ETCD_PEER_CERT_ALLOWED_CN=etcd-member\n`,
  );
});

test("metrics listen on loopback until source ranges are set, which changes only the listen address", () => {
  const open = env().replace("http://127.0.0.1:2381", "http://0.0.0.0:2381");
  expect(env({ metricsSourceRanges: ["10.250.0.0/24"] })).toBe(open);
  expect(env({ metricsSourceRanges: ["10.251.0.0/24", "10.252.0.0/24"] })).toBe(open);
});

test("no flag in the unit file is also set here, which etcd would reject", () => {
  expect(env({ architecture: "arm64" })).not.toMatch(
    /^ETCD_(NAME|INITIAL_|DATA_DIR|LISTEN_(PEER|CLIENT)|ADVERTISE|.*_FILE|.*_AUTH)/m,
  );
});

test("an invalid version is an error", () => {
  expect(() => env({ etcdVersion: "3.4" })).toThrow('etcdVersion: got "3.4"; write MAJOR.MINOR.PATCH');
});
