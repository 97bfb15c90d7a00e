import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { gcloudJson } from "../../../cli/gcloud.ts";
import { checkIsolation } from "../../../cli/selftest/isolation.ts";
import { loginKeys } from "../../../cli/selftest/leftovers.ts";
import { describeScenario, scenarioOf } from "../../../cli/selftest/scenario.ts";
import { recommendedRelease } from "../../../core/etcd/upgrades.ts";
import { issue, makeRoot, ownCaSettings } from "../../companyPki.ts";

// `selftest --settings` with the stack file of a real cluster.

jest.mock("../../../cli/gcloud");

const LOGIN = "etcd-ssh@prod-project.iam.gserviceaccount.com";
const VM_ACCOUNT = "etcd-vms@prod-project.iam.gserviceaccount.com";
const SUBNET = "projects/host-project/regions/us-west1/subnetworks/backend";
const dir = mkdtempSync(join(tmpdir(), "etcd-selftest-settings-"));
afterAll(() => rmSync(dir, { recursive: true }));

function planWith(settings: Record<string, unknown>, flags = {}) {
  const own = Object.entries(settings).map(([name, value]) => [`etcd-on-gce:${name}`, value]);
  const file = join(dir, "Pulumi.prod.yaml");
  writeFileSync(file, stringify({ config: { "gcp:project": "prod-project", ...Object.fromEntries(own) } }));
  return scenarioOf({ project: "test-project", settings: file, ...flags });
}

test("the real cluster's CA is not used, because its certificates would open the real etcd", () => {
  const { settings } = planWith(ownCaSettings({ "ca-1": issue(makeRoot()) }));
  expect([settings.caCertificates, settings.caPrivateKeys]).toEqual([{}, {}]);
});

test("a key that is not a setting is refused, with the way out for a program's own key", () => {
  expect(() => planWith({ domain: "example.com" })).toThrow(
    /^--settings: domain: .*use a copy of .* without/s,
  );
});

test("a release in a bucket is refused unless an existing service account can read it", () => {
  const etcdDownloadBaseUrl = "gs://releases/etcd";
  expect(() => planWith({ etcdDownloadBaseUrl })).toThrow(/^etcdDownloadBaseUrl: .* set serviceAccountEmail/);
  expect(planWith({ etcdDownloadBaseUrl, serviceAccountEmail: VM_ACCOUNT }).settings).toMatchObject({
    etcdDownloadBaseUrl,
  });
});

test("the account that init created for the real backups is not used, unless it is needed to download etcd", () => {
  const serviceAccountEmail = "blue-etcd-controller@prod-project.iam.gserviceaccount.com";
  const accountWith = (more: object) =>
    planWith({ namePrefix: "blue", backupBucket: "backups", serviceAccountEmail, ...more }).settings
      .serviceAccountEmail;
  expect(accountWith({})).toBe("");
  expect(accountWith({ etcdDownloadBaseUrl: "gs://releases/etcd" })).toBe(serviceAccountEmail);
  expect(accountWith({ serviceAccountEmail: VM_ACCOUNT })).toBe(VM_ACCOUNT);
});

test("the question before the start names every existing account and subnet that the cluster will use", () => {
  const shared = { osLoginServiceAccount: LOGIN, serviceAccountEmail: VM_ACCOUNT, subnetwork: SUBNET };
  const [, sharing = ""] = describeScenario(planWith(shared)).split("uses what exists already");
  for (const name of Object.values(shared)) expect(sharing).toContain(name);
  expect(describeScenario(planWith({ machineType: "e2-medium" }))).not.toContain("exists already");
});

describe("the releases", () => {
  const [OWN, OTHER] = ["a".repeat(64), "b".repeat(64)];
  const [OF_35, OF_36] = [recommendedRelease(5), recommendedRelease(6)];

  // Each row has the file, the flags, and the release and checksum before and after the upgrade.
  test.each([
    [{ machineType: "e2-medium" }, {}, [OF_35, ""], [OF_36, ""]],
    [{ etcdVersion: "3.4.27" }, {}, ["3.4.27", ""], [OF_35, ""]],
    [{ etcdVersion: "3.5.32", etcdSha256: OWN }, {}, ["3.5.32", OWN], [OF_36, ""]],
    [{ etcdVersion: "3.6.17" }, {}, [OF_35, ""], ["3.6.17", ""]],
    [{ etcdVersion: "v3.6.14" }, {}, [OF_35, ""], ["3.6.14", ""]],
    [{ etcdVersion: "3.6.9999", etcdSha256: OWN }, {}, [OF_35, ""], ["3.6.9999", OWN]],
    [
      { etcdVersion: "3.6.9999", etcdSha256: `${OWN}  etcd-v3.6.9999-linux-amd64.tar.gz` },
      {},
      [OF_35, ""],
      ["3.6.9999", OWN],
    ],
    [{ etcdVersion: "3.6.9999" }, { upgradeSha256: OTHER }, [OF_35, ""], ["3.6.9999", OTHER]],
    [{ etcdVersion: "3.6.17", etcdSha256: OWN }, { upgradeTo: "3.6.14" }, [OF_35, ""], ["3.6.14", ""]],
    [{ etcdVersion: "3.6.17", etcdSha256: OWN }, { upgradeTo: "3.7.1" }, ["3.6.17", OWN], ["3.7.1", ""]],
  ])("%j with %j goes from %j to %j", (file, flags, from, to) => {
    const { raw, settings, upgrade } = planWith(file, flags);
    expect([raw.etcdVersion, raw.etcdSha256 ?? ""]).toEqual(from);
    expect([settings.etcdVersion, settings.etcdSha256]).toEqual(from);
    expect([upgrade.etcdVersion, upgrade.etcdSha256]).toEqual(to);
  });

  test.each([
    [{ etcdVersion: "3.6.9999" }, {}, 'got "3.6.9999"; its checksum is not known'],
    [{ etcdVersion: "3.6.17" }, { upgradeTo: "3.5.33" }, "give a release of etcd 3.7"],
    [{ etcdVersion: "3.7.1" }, {}, "start from an older minor version"],
  ])("%j with %j is refused", (file, flags, message) => {
    expect(() => planWith(file, flags)).toThrow(message);
  });

  test("the question before the start says that a mirror needs both, and does not show its password", () => {
    const etcdDownloadBaseUrl = "https://user:hunter2@mirror.example/etcd";
    const question = describeScenario(planWith({ etcdVersion: "3.6.17", etcdDownloadBaseUrl }));
    expect(question).toContain(`etcdDownloadBaseUrl, which must have both ${OF_35} and 3.6.17`);
    expect(question).not.toContain("hunter2");
  });
});

describe("an OS Login account", () => {
  const scenario = () => planWith({ osLoginServiceAccount: LOGIN });
  const posixAccounts = [{ username: "sa_123" }];
  const withKey = {
    posixAccounts,
    sshPublicKeys: { f00d: { fingerprint: "f00d", key: "ssh-ed25519 AAAA" } },
  };

  test("that has another cluster's key is refused, even with --force", async () => {
    jest.mocked(gcloudJson).mockResolvedValue(withKey);
    expect(await checkIsolation(scenario())).toMatchObject({
      isShared: true,
      results: [
        {
          status: "problem",
          detail: expect.stringContaining("root on that cluster"),
          fix: expect.stringContaining(
            "\ngcloud iam service-accounts create etcd-selftest --project=test-project &&\n",
          ),
        },
      ],
    });
  });

  test("without keys is accepted", async () => {
    jest.mocked(gcloudJson).mockResolvedValue({ posixAccounts });
    expect(await checkIsolation(scenario())).toMatchObject({ isShared: false, results: [{ status: "ok" }] });
  });

  test("whose keys cannot be read needs --force", async () => {
    jest.mocked(gcloudJson).mockRejectedValue(new Error("PERMISSION_DENIED"));
    expect(await checkIsolation(scenario())).toMatchObject({
      isShared: false,
      results: [{ status: "problem" }],
    });
  });

  test("lists a key that is left, with the command that removes it", async () => {
    jest.mocked(gcloudJson).mockResolvedValue(withKey);
    expect((await loginKeys(scenario())).map(({ command }) => command)).toEqual([
      `gcloud compute os-login ssh-keys remove --key=f00d --impersonate-service-account=${LOGIN} --project=test-project`,
    ]);
  });
});

describe("in an existing subnet where a cluster of another project has reserved 10.10.3.11,", () => {
  beforeEach(() => {
    const subnetwork = `https://www.googleapis.com/compute/v1/${SUBNET}`;
    const reserved = [{ name: "controller-1", address: "10.10.3.11", subnetwork }];
    jest
      .mocked(gcloudJson)
      .mockImplementation(async (...args) => (args.includes("--project=prod-project") ? reserved : []));
  });

  test("the same subnetCidr is refused, even with --force", async () => {
    expect(await checkIsolation(planWith({ subnetwork: SUBNET, subnetCidr: "10.10.3.0/24" }))).toMatchObject({
      isShared: true,
      results: [{ status: "problem", fix: expect.stringContaining("set subnetCidr") }],
    });
  });

  test.each([
    ["another part of the subnet", { subnetwork: SUBNET, subnetCidr: "10.10.3.32/27" }],
    ["the same range in another subnet", { subnetwork: `${SUBNET}-2`, subnetCidr: "10.10.3.0/24" }],
  ])("%s is accepted", async (_, settings) => {
    expect(await checkIsolation(planWith(settings))).toMatchObject({
      isShared: false,
      results: [{ status: "ok" }],
    });
  });
});
