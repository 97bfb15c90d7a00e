import { resolveSettings, type SettingsArgs } from "../../../../core/settings/index.ts";
import { parseSettings, REQUIRED } from "./parsed.ts";
import { problemsOf } from "./problemsOf.ts";

const SHA = "0123456789abcdef".repeat(4);
const SUBNET = "projects/p/regions/us-west1/subnetworks/s";
const KEY = "projects/p/locations/l/keyRings/r/cryptoKeys/k";

/** Values as people type or paste them, each with its normalized form. */
const TYPED: readonly [setting: string, typed: string, clean: string][] = [
  ["etcdVersion", "v3.4.10", "3.4.10"],
  ["etcdVersion", " V3.5.33\n", "3.5.33"],
  ["etcdSha256", SHA.toUpperCase(), SHA],
  ["etcdSha256", `sha256:${SHA}`, SHA],
  ["etcdSha256", `${SHA}  etcd-v3.4.10-linux-amd64.tar.gz\n`, SHA],
  ["etcdSha256", `${SHA} *dist/etcd.tar.gz`, SHA],
  ["region", " US-WEST1 ", "us-west1"],
  ["machineType", "E2-Standard-2", "e2-standard-2"],
  ["certKeyAlgorithm", "rsa", "RSA"],
  ["dataDiskType", "PD-Balanced", "pd-balanced"],
  ["subnetCidr", "10.8.0.0 /24", "10.8.0.0/24"],
  ["subnetwork", `https://www.googleapis.com/compute/v1/${SUBNET}`, SUBNET],
  ["namePrefix", "Dev-", "dev"],
  ["diskKmsKey", ` ${KEY}`, KEY],
  ["canIpForward", "False", "false"],
  ["controllerCount", "5\n", "5"],
  ["serviceAccountEmail", "serviceAccount:x@p.iam.gserviceaccount.com", "x@p.iam.gserviceaccount.com"],
  ["zones", "us-west1-b,us-west1-c", '["us-west1-b","us-west1-c"]'],
  ["zones", "[US-WEST1-B, us-west1-c]", '["us-west1-b","us-west1-c"]'],
  ["zones", "us-west1-b us-west1-c", '["us-west1-b","us-west1-c"]'],
  ["zones", "us-west1-b", '["us-west1-b"]'],
  ["extraSans", "", "[]"],
  ["apiServerSourceRanges", "10.250.0.0/24", '["10.250.0.0/24"]'],
  ["apiServerSourceRanges", "10.250.0.0 /24, 10.251.0.0/24", '["10.250.0.0/24","10.251.0.0/24"]'],
  ["sshSourceRanges", "35.235.240.0/20,203.0.113.7", '["35.235.240.0/20","203.0.113.7/32"]'],
  ["caTrusted", "1", "[1]"],
  ["caTrusted", "1,2", "[1,2]"],
  ["caTrusted", '["1","2"]', "[1,2]"],
  ["labels", "team=infra, env=prod", '{"team":"infra","env":"prod"}'],
  ["labels", '{"team":" infra "}', '{"team":"infra"}'],
];

test.each(TYPED)("%s as %j is %s", (setting, typed, clean) => {
  const read = parseSettings({ [setting]: typed });
  expect(read).toEqual(parseSettings({ [setting]: clean }));
  // Make sure that the result is not just the default.
  expect(read.settings[setting as keyof SettingsArgs]).toEqual(
    typeof read.settings[setting as keyof SettingsArgs] === "string" ? clean : JSON.parse(clean),
  );
});

test("a program's arguments are normalized like a stack's configuration", () => {
  const args = { etcdVersion: "v3.5.33", zones: ["US-WEST1-A"], machineType: "E2-Medium" };
  expect(resolveSettings({ ...REQUIRED, ...args }).settings).toMatchObject({
    etcdVersion: "3.5.33",
    zones: ["us-west1-a"],
    machineType: "e2-medium",
  });
});

test.each([
  ["etcdVersion", "vv3.5.33"],
  ["subnetCidr", "10.240.0.5/24"],
  ["sshSourceRanges", "35.235.240.0/20,203.0.113.0"],
  ["networkName", "Prod-Net"],
  ["networkName", "prod net"],
  ["etcdSha256", `${SHA}  a\n${SHA}  b`],
  ["dataDiskSizeGb", "1,000"],
])("%s as %j is ambiguous, and is refused", (setting, typed) => {
  expect(problemsOf({ [setting]: typed })).not.toEqual([]);
});

test("certificate names keep their case, so that existing certificates do not change", () => {
  expect(parseSettings({ extraSans: '["Etcd.Example"]' }).settings.extraSans).toEqual(["Etcd.Example"]);
});
