import { setAllConfig } from "@pulumi/pulumi/runtime/config.js";
import { stackSettings } from "../../../components/stackSettings.ts";
import { makeRoot, ownCaSettings } from "../../companyPki.ts";

let project = "";
jest.mock("@pulumi/pulumi/metadata", () => ({ getProject: () => project, getStack: () => "dev" }));

/** Returns the error that this project reports for the stack's configuration, if there is one. */
function refusalOf(
  name: string,
  config: Record<string, string>,
  secrets: string[] = [],
  ownKeys: string[] = [],
): string {
  project = name;
  setAllConfig(config, secrets);
  try {
    stackSettings({ ownKeys });
    return "";
  } catch (error) {
    return (error as Error).message;
  }
}

test("a stack needs no etcdVersion, because the program can add one to its settings", () => {
  expect(refusalOf("etcd-on-gce", { "etcd-on-gce:etcdVersion": "" })).toBe("");
  expect(refusalOf("etcd-on-gce", { "etcd-on-gce:etcdVersion": "3.4" })).toContain('etcdVersion: got "3.4"');
});

test("sshSourceRanges need not suit the default sshReach, because the program can set another", () => {
  const ranges = { "etcd-on-gce:sshSourceRanges": "10.8.0.0/24" };
  expect(refusalOf("etcd-on-gce", ranges)).toBe("");
  expect(refusalOf("etcd-on-gce", { ...ranges, "etcd-on-gce:sshReach": "iap" })).toContain("add it");
});

const move = (from: string, to: string, flag = "") =>
  `pulumi config get --stack dev ${from} | pulumi config set --stack dev ${flag}${to} && pulumi config rm --stack dev ${from}`;

test("a setting under the project's old name is refused, with the right key and the command that moves it", () => {
  expect(refusalOf("platform", { "etcd-on-gce:quotaBackendBytes": "4294967296" })).toBe(
    "1 problem in the settings; nothing was changed:\n" +
      "  - etcd-on-gce:quotaBackendBytes: got a value; it would be ignored, because this project is called platform; " +
      `the right key is platform:quotaBackendBytes: ${move("etcd-on-gce:quotaBackendBytes", "platform:quotaBackendBytes")}`,
  );
});

test("all misplaced settings are reported at once, together with their invalid values", () => {
  const refusal = refusalOf("platform", {
    "etcd-on-gce:region": "europe-west1",
    "etcd-on-gce:zones": '["europe-west1-b"]',
    "etcd-on-gce:controllerCount": "4",
    "platform:region": "us-west1",
  });
  expect(refusal.split("\n").map((line) => line.split(";")[0])).toEqual([
    "4 problems in the settings",
    "  - etcd-on-gce:region: got a value",
    "  - etcd-on-gce:zones: got a value",
    "  - etcd-on-gce:controllerCount: got a value",
    "  - controllerCount: got 4",
  ]);
});

test.each([
  ["another former name, with a setting that is this program's alone", "platform", "infra:sshReach"],
])("%s is found", (_, name, key) => {
  expect(refusalOf(name, { [key]: "{}" })).toContain(`${key}: got a value; it would be ignored`);
});

test("every key is reported in a namespace that clearly holds this program's settings", () => {
  const refusal = refusalOf("platform", {
    "infra:quotaBackendBytes": "4294967296",
    "infra:region": "us-west1",
  });
  expect(refusal).toContain("the right key is platform:region");
});

test("keys of other namespaces are left alone, even if they share a setting's name", () => {
  const config = {
    "gcp:region": "x",
    "gcp:zone": "x",
    "aws:region": "x",
    "myapp:labels": "x",
    "myapp:zones": "x",
  };
  expect(refusalOf("platform", { ...config, "k8s:controllerCount": "x", "k8s:etcdVersion": "x" })).toBe("");
  expect(refusalOf("etcd-on-gce", config)).toBe("");
});

test("a misplaced secret is not printed, and the suggested command keeps it secret", () => {
  const key = "etcd-on-gce:etcdDownloadBaseUrl";
  const refusal = refusalOf("platform", { [key]: "https://u:geheim42@mirror/etcd" }, [key]);
  expect(refusal).toContain(move(key, "platform:etcdDownloadBaseUrl", "--secret "));
  expect(refusal).not.toContain("geheim42");
  expect(refusalOf("platform", { "etcd-on-gce:region": "geheim42" }, ["etcd-on-gce:region"])).toBe(
    "region is a secret in the stack's settings, and would be readable in the state and the logs: the program does not keep this setting secret; set it again without --secret",
  );
});

test("a CA's private key is only accepted as a secret", () => {
  const { caCertificates, caPrivateKeys } = ownCaSettings({ "ca-1": makeRoot() });
  const key = "etcd-on-gce:caPrivateKeys";
  const config = { "etcd-on-gce:caCertificates": caCertificates, [key]: caPrivateKeys };
  expect(refusalOf("etcd-on-gce", config, [key])).toBe("");
  expect(refusalOf("etcd-on-gce", config)).toMatch(/^caPrivateKeys is not encrypted/);
  expect(refusalOf("etcd-on-gce", { [key]: "{}" })).toBe("");
});

describe("a program's own keys", () => {
  const config = { "app:controllerCount": "5", "app:domain": "example.com", "app:dbPassword": "hunter2" };
  const secrets = ["app:dbPassword"];

  test("are not passed to the cluster, whether they are declared with the namespace or without", () => {
    project = "app";
    setAllConfig(config, secrets);
    expect(stackSettings({ ownKeys: ["domain", "app:dbPassword", "notSet"] })).toEqual({
      controllerCount: 5,
    });
  });

  test("do not hide a misspelled setting", () => {
    expect(refusalOf("app", { ...config, "app:zoned": "a" }, secrets, ["domain", "dbPassword"])).toBe(
      "1 problem in the settings; nothing was changed:\n" +
        "  - zoned: got a value; there is no such setting; did you mean zones? " +
        '(if this key is your program\'s own, declare it: stackSettings({ ownKeys: ["zoned"] }))',
    );
  });

  test.each(["app:dbPassword", "app:caPrivateKey", "etcd-on-gce:dbPassword"])(
    "the undeclared secret %s is refused without advice to expose it",
    (key) => {
      const refusal = refusalOf("app", { [key]: "hunter2" }, [key]);
      expect(refusal).toContain(`ownKeys: ["${key.split(":")[1]}"]`);
      expect(refusal).not.toMatch(/without --secret|hunter2/);
    },
  );

  test("cannot be one of the cluster's settings, which would silently fall back to its default", () => {
    expect(refusalOf("app", { "app:image": "hunter2" }, ["app:image"], ["image"])).toMatch(
      /^1 problem.*\n {2}- ownKeys: got "image"; the cluster has a setting with this name/,
    );
  });
});
