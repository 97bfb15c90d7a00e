import { recommendedRelease } from "../../../../core/etcd/upgrades.ts";
import { SETTING_NAMES, SettingsError } from "../../../../core/settings/index.ts";
import { parseSettings } from "./parsed.ts";
import { problemsOf } from "./problemsOf.ts";

test("an empty stack gets the cluster of Kubernetes The Hard Way", () => {
  expect(parseSettings({}).settings).toEqual({
    controllerCount: 3,
    acceptDataLoss: "",
    region: "us-west1",
    zones: ["us-west1-a", "us-west1-b", "us-west1-c"],
    namePrefix: "",
    networkName: "kubernetes-the-hard-way",
    subnetName: "kubernetes",
    subnetwork: "",
    subnetCidr: "10.240.0.0/24",
    subnetFlowLogs: "none",
    machineType: "e2-standard-2",
    architecture: "amd64",
    image: "projects/debian-cloud/global/images/family/debian-12",
    bootDiskSizeGb: 20,
    dataDiskType: "pd-ssd",
    dataDiskSizeGb: 50,
    diskKmsKey: "",
    canIpForward: true,
    serviceAccountEmail: "",
    labels: {},
    networkTags: [],
    vmMetadata: {},
    deletionProtection: true,
    etcdVersion: "3.4.10",
    etcdDownloadBaseUrl: "https://github.com/etcd-io/etcd/releases/download",
    etcdSha256: "",
    quotaBackendBytes: 2147483648,
    etcdFlags: {},
    backupBucket: "",
    backupIntervalMinutes: 60,
    restoreFrom: "",
    alerts: false,
    certKeyAlgorithm: "ECDSA",
    certValidityHours: 87600,
    certEarlyRenewalHours: 720,
    caValidityHours: 87600,
    caActive: 1,
    caTrusted: [1],
    caCertificates: {},
    caPrivateKeys: {},
    memberDnsNames: [],
    peerMembersOnly: false,
    exportCaKey: false,
    exportSshAccess: false,
    extraSans: [],
    podCidr: "10.200.0.0/16",
    serviceCidr: "10.32.0.0/24",
    apiServerSourceRanges: [],
    metricsSourceRanges: [],
    sshReach: "iap",
    sshSourceRanges: ["35.235.240.0/20"],
    sshDialErrorLimit: 60,
    osLoginServiceAccount: "",
    bastion: undefined,
  });
});

test.each([
  ["contollerCount", "controllerCount"],
  ["machinetype", "machineType"],
  ["machine_type", "machineType"],
  ["zone", "zones"],
  ["regoin", "region"],
  ["dataDiskSize", "dataDiskSizeGb"],
  ["quota", "quotaBackendBytes"],
  ["version", "etcdVersion"],
])("the unknown setting %s gets the suggestion %s", (name, meant) => {
  expect(problemsOf({ [name]: "3" })).toEqual([
    `${name}: got a value; there is no such setting; did you mean ${meant}?`,
  ]);
});

test.each(["architecture", "toString", "__proto__", ""])("%j resembles no setting", (name) => {
  expect(problemsOf(Object.fromEntries([[name, "3"]]))).toEqual([
    `${name}: got a value; there is no such setting; docs/operate/settings.md lists them all`,
  ]);
});

const INTEGERS = SETTING_NAMES.filter((name) => /(Count|Gb|Bytes|Hours|Active|Limit)$/.test(name));

test.each(
  INTEGERS.flatMap((name) =>
    ["", "x", "1.5", "3.0", "3 4", "1e3", "0x10", "+3", "null"].map((v) => [name, v]),
  ),
)("%s is no whole number as %j", (name, value) => {
  expect(problemsOf({ [name as string]: value as string })).toEqual([
    expect.stringContaining(`${name}: got ${JSON.stringify(value)}; write a whole number`),
  ]);
});

test.each(
  ["deletionProtection", "exportCaKey", "exportSshAccess"].flatMap((name) =>
    ["", "yes", "toString", "1", "null"].map((v) => [name, v]),
  ),
)("%s is neither true nor false as %j", (name, value) => {
  expect(problemsOf({ [name as string]: value as string })).toEqual([
    `${name}: got ${JSON.stringify(value)}; write true or false`,
  ]);
});

test.each(["deletionProtection", "exportCaKey", "exportSshAccess"] as const)("%s is read", (name) => {
  expect(parseSettings({ [name]: "true" }).settings[name]).toBe(true);
  expect(parseSettings({ [name]: "false" }).settings[name]).toBe(false);
});

const TEXT_LISTS = ["zones", "extraSans", "apiServerSourceRanges", "metricsSourceRanges", "sshSourceRanges"];

test.each([
  ...TEXT_LISTS.flatMap((name) =>
    ["{}", "null", '["a"', "[1]", '["a",null]'].map((v) => [name, v, "strings"]),
  ),
  ...["{}", "null", "1;2", '["x"]', "[1,null]"].map((v) => ["caTrusted", v, "numbers"]),
])("%s is not a list when given as %s", (name, value, of) => {
  expect(problemsOf({ [name as string]: value as string })).toEqual([
    `${name}: got ${JSON.stringify(value)}; write a list of ${of}`,
  ]);
});

test.each(["", "a", "a=b=c", "a=b,", "[]", "null", '"a"', '{"a":1.5}', '{"a":{"b":"c"}}'])(
  "labels is no map as %s",
  (value) => {
    expect(problemsOf({ labels: value })).toEqual([
      `labels: got ${JSON.stringify(value)}; write a map of names to strings, such as team=infra`,
    ]);
  },
);

test("a label that config set --path saved as a number or a boolean is read as a string", () => {
  const { settings } = parseSettings({ labels: '{"cost-center":4711,"pci":true,"team":"infra"}' });
  expect(settings.labels).toEqual({ "cost-center": "4711", pci: "true", team: "infra" });
});

test.each(["0", "20", "120"])("a backup interval of %s minutes is refused", (backupIntervalMinutes) => {
  expect(problemsOf({ backupIntervalMinutes })).toEqual([
    `backupIntervalMinutes: got ${backupIntervalMinutes}; use 15, 30 or 60`,
  ]);
});

test("all problems are reported in one error, which starts with their count", () => {
  const raw = {
    contollerCount: "3",
    controllerCount: "4",
    labels: "x",
    etcdVersion: "3.5.1",
    sshReach: "telnet",
  };
  const lines = [
    "contollerCount: got a value; there is no such setting; did you mean controllerCount?",
    'labels: got "x"; write a map of names to strings, such as team=infra',
    "controllerCount: got 4; use 1, 3, 5 or 7: an even number adds no fault tolerance",
    `etcdVersion: got "3.5.1"; 3.5.0 to 3.5.2 corrupt data; use ${recommendedRelease(5)}`,
    'sshReach: got "telnet"; use internal, iap, external or bastion',
  ];
  expect(problemsOf(raw)).toEqual(lines);
  expect(() => parseSettings(raw)).toThrow(new SettingsError(lines));
  expect(new SettingsError(["a: x", "b: y"]).message).toBe(
    "2 problems in the settings; nothing was changed:\n  - a: x\n  - b: y",
  );
  expect(new SettingsError(["a: x"]).message).toBe(
    "1 problem in the settings; nothing was changed:\n  - a: x",
  );
});
