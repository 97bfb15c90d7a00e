import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { inNamespace, requireValidSettings } from "../../../cli/preflight/stackFile.ts";
import { knownSha256, releaseOf } from "../../../core/etcd/releases.ts";
import { recommendedRelease } from "../../../core/etcd/upgrades.ts";
import { checksumLine } from "../../cannedGoogle/etcdReleases.ts";
import { INIT, World } from "../../cannedGoogle/world.ts";

// The release of etcd that `init` chooses for a new cluster, and the checksum that it pins.

const [RECOMMENDED, UNKNOWN] = [`${recommendedRelease()}`, "3.5.9999"];
const OWN_BUILD = "a".repeat(64);
const world = new World("quick");

beforeEach(() => {
  world.enableApis();
  world.logIn(["roles/owner"]);
});

function settingsInFile(stack = "dev") {
  return inNamespace(parse(world.laptop.read(`Pulumi.${stack}.yaml`)).config, "etcd-on-gce");
}

function releaseInFile(stack = "dev"): unknown[] {
  const { etcdVersion, etcdSha256 } = settingsInFile(stack);
  return [etcdVersion, etcdSha256];
}

test.each(["dev", "prod", "new"])(
  "the stack %s gets a release without known defects, with no download",
  async (stack) => {
    expect(await world.laptop.must(`${INIT} --stack ${stack}`)).not.toContain("defect");
    expect([releaseInFile(stack), world.google.etcdReleases.requested]).toEqual([
      [RECOMMENDED, undefined],
      [],
    ]);
  },
);

test("a checksum that the program lacks is downloaded and pinned once", async () => {
  world.laptop.editStackFile({ etcdVersion: UNKNOWN });
  await world.laptop.must(INIT);
  expect(releaseOf(requireValidSettings(settingsInFile())).sha256).toBe(checksumLine(UNKNOWN).slice(0, 64));
  expect((await world.laptop.type(`${INIT} --dry-run`)).stdout).toBe("");
  expect(world.google.etcdReleases.requested).toEqual([UNKNOWN]);
});

test("the commands of a dry run pin the same checksum", async () => {
  world.laptop.editStackFile({ etcdVersion: UNKNOWN });
  const { stdout } = await world.laptop.type(`${INIT} --dry-run`);
  expect(releaseInFile()).toEqual([UNKNOWN, undefined]);
  await world.laptop.must(stdout);
  expect(releaseInFile()).toEqual([UNKNOWN, checksumLine(UNKNOWN)]);
});

test.each([
  [{ etcdVersion: undefined }, RECOMMENDED, undefined],
  [{ etcdVersion: "" }, RECOMMENDED, undefined],
  // Older releases do not have this flag.
  [{ etcdVersion: undefined, etcdFlags: { "tls-min-version": "TLS1.3" } }, RECOMMENDED, undefined],
  [{ etcdVersion: UNKNOWN, etcdSha256: checksumLine(RECOMMENDED) }, UNKNOWN, checksumLine(UNKNOWN)],
])("with %j, the stack gets %s", async (settings, ...release) => {
  world.laptop.editStackFile(settings);
  await world.laptop.must(INIT);
  expect(releaseInFile()).toEqual(release);
});

test("Arm machines get the line of their own tarball", async () => {
  world.laptop.editStackFile({
    etcdVersion: UNKNOWN,
    machineType: "t2a-standard-2",
    image: "projects/debian-cloud/global/images/family/debian-12-arm64",
  });
  // The canned Google offers no Arm machines.
  await world.laptop.must(`${INIT} --force`);
  expect(releaseInFile()).toEqual([UNKNOWN, checksumLine(UNKNOWN, "linux-arm64.tar.gz")]);
});

describe("it downloads nothing, and changes neither setting,", () => {
  async function expectUnchanged(): Promise<void> {
    const [before, { requested }] = [releaseInFile(), world.google.etcdReleases];
    requested.length = 0;
    await world.laptop.must(INIT);
    expect([releaseInFile(), requested]).toEqual([before, []]);
  }

  test.each([
    { etcdVersion: "3.5.33" },
    { etcdVersion: "3.4.10" },
    { etcdSha256: OWN_BUILD },
    { etcdSha256: `${OWN_BUILD}  own-build.tar.gz` },
    // This is what the `init` of 0.15.0 wrote.
    {
      etcdVersion: "3.6.18",
      etcdSha256: `${knownSha256("3.6.18", "amd64")}  etcd-v3.6.18-linux-amd64.tar.gz`,
    },
    { etcdDownloadBaseUrl: "https://mirror.example.com/etcd" },
    { restoreFrom: `gs://backups/20260131T120000Z-controller-0-${RECOMMENDED}.db` },
  ])("with %j", async (settings) => {
    world.laptop.editStackFile(settings);
    await expectUnchanged();
  });

  test.each(["etcdVersion", "etcdSha256", "etcdDownloadBaseUrl"])("if %s is encrypted", async (name) => {
    await world.laptop.must(INIT);
    world.laptop.editStackFile({ [name]: { secure: "v1:AAAA" } });
    await expectUnchanged();
  });

  test("if the stack has resources, whose release must have a checksum already", async () => {
    await world.laptop.must(INIT);
    await world.laptop.must("source Pulumi.dev.env\npulumi up --stack dev");
    await expectUnchanged();
    world.laptop.editStackFile({ etcdVersion: UNKNOWN });
    await expect(world.laptop.must(INIT)).rejects.toThrow("its checksum is not known");
    world.laptop.editStackFile({ etcdVersion: undefined });
    const output = await world.laptop.must(INIT);
    expect(output).toMatch(/has no etcdVersion.*has never had this setting runs 3\.4\.10/s);
    expect([output.includes("Note: etcd"), releaseInFile()]).toEqual([false, [undefined, undefined]]);
  });
});

test.each([
  ["is missing", undefined, "HTTP status 404"],
  ["lacks the tarball", `${checksumLine(UNKNOWN, "linux-arm64.tar.gz")}\n`, "0 checksums"],
  ["has the tarball twice", `${checksumLine(UNKNOWN)}\n`.repeat(2), "2 checksums"],
])("if SHA256SUMS %s, only --force goes on, with the release in the file", async (_, text, reason) => {
  world.laptop.editStackFile({ etcdVersion: UNKNOWN });
  world.google.etcdReleases.checksumsOf = () => text;
  const { exitCode, all } = await world.laptop.type(INIT);
  expect([exitCode, world.google.changes]).toEqual([1, []]);
  expect(all).toMatch(new RegExp(`PROBLEM .*/v${UNKNOWN}/SHA256SUMS: ${reason}[^]*set etcdSha256`));

  await world.laptop.must(`${INIT} --force`);
  expect(releaseInFile()).toEqual([UNKNOWN, undefined]);
});

test("a stack with a mirror and no etcdVersion is told to set one", async () => {
  world.laptop.editStackFile({
    etcdVersion: undefined,
    etcdDownloadBaseUrl: "https://mirror.example.com/etcd",
  });
  expect(await world.laptop.must(INIT)).toMatch(
    /has no etcdVersion, and init chooses none.*set etcdVersion/s,
  );
  expect(releaseInFile()).toEqual([undefined, undefined]);
});

test("a program that does not read the stack's file is told the release, but only until it is deployed", async () => {
  const printedArguments = async () => /^Give EtcdCluster .*/m.exec(await world.laptop.must(INIT))?.[0];
  writeFileSync(join(world.laptop.fork, "index.ts"), 'new EtcdCluster("etcd", {});\n');
  expect(await printedArguments()).toContain(`etcdVersion: "${RECOMMENDED}", image`);
  await world.laptop.must("source Pulumi.dev.env\npulumi up --stack dev");
  expect(await printedArguments()).toBeUndefined();
});
