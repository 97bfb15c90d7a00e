import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { inNamespace, requireValidSettings } from "../../../cli/preflight/stackFile";
import checksums from "../../../core/etcd/checksums.json";
import { releaseWithoutDefects } from "../../../core/etcd/defects";
import { releaseOf } from "../../../core/etcd/releases";
import { recommendedRelease } from "../../../core/etcd/upgrades";
import { checksumLine } from "../../cannedGoogle/etcdReleases";
import { INIT, World } from "../../cannedGoogle/world";

// The release of etcd that `init` chooses for a new cluster, and the checksum that it pins.

const [STARTER, CHOSEN, UNKNOWN] = [`${recommendedRelease()}`, releaseWithoutDefects(), "3.5.9999"];
const OWN_BUILD = "a".repeat(64);
const table: Record<string, object> = checksums;
const world = new World("quick");

beforeEach(() => {
  // A fork may have added this release with `npm run releases`.
  delete table[CHOSEN];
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
  "the stack %s gets a release without known defects, once",
  async (stack) => {
    const output = await world.laptop.must(`${INIT} --stack ${stack}`);
    expect(output).not.toContain("defect");
    expect(releaseInFile(stack)).toEqual([CHOSEN, checksumLine(CHOSEN)]);
    expect(releaseOf(requireValidSettings(settingsInFile(stack))).sha256).toBe(
      checksumLine(CHOSEN).slice(0, 64),
    );

    expect((await world.laptop.type(`${INIT} --stack ${stack} --dry-run`)).stdout).toBe("");
    expect(world.google.etcdReleases.requested).toEqual([CHOSEN]);
  },
);

test("the commands of a dry run set the same release", async () => {
  const { stdout } = await world.laptop.type(`${INIT} --dry-run`);
  expect(releaseInFile()).toEqual([STARTER, undefined]);
  await world.laptop.must(stdout);
  expect(releaseInFile()).toEqual([CHOSEN, checksumLine(CHOSEN)]);
});

test.each([
  [{ etcdVersion: undefined }, CHOSEN, checksumLine(CHOSEN)],
  [{ etcdVersion: "" }, CHOSEN, checksumLine(CHOSEN)],
  // Older releases do not have this flag.
  [{ etcdVersion: undefined, etcdFlags: { "tls-min-version": "TLS1.3" } }, CHOSEN, checksumLine(CHOSEN)],
  [{ etcdVersion: `v${STARTER}` }, CHOSEN, checksumLine(CHOSEN)],
  [{ etcdVersion: UNKNOWN }, UNKNOWN, checksumLine(UNKNOWN)],
  [{ etcdVersion: UNKNOWN, etcdSha256: checksumLine(CHOSEN) }, UNKNOWN, checksumLine(UNKNOWN)],
])("with %j, it pins the checksum of %s", async (settings, ...release) => {
  world.laptop.editStackFile(settings);
  await world.laptop.must(INIT);
  expect(releaseInFile()).toEqual(release);
});

test("Arm machines get the line of their own tarball", async () => {
  world.laptop.editStackFile({
    machineType: "t2a-standard-2",
    image: "projects/debian-cloud/global/images/family/debian-12-arm64",
  });
  // The canned Google offers no Arm machines.
  await world.laptop.must(`${INIT} --force`);
  expect(releaseInFile()).toEqual([CHOSEN, checksumLine(CHOSEN, "linux-arm64.tar.gz")]);
});

test("a checksum that the program has is not downloaded", async () => {
  table[CHOSEN] = { amd64: OWN_BUILD, arm64: OWN_BUILD };
  await world.laptop.must(INIT);
  expect([releaseInFile(), world.google.etcdReleases.requested]).toEqual([[CHOSEN, undefined], []]);
});

describe("it downloads nothing, and changes neither setting,", () => {
  async function expectUnchanged(): Promise<void> {
    const [before, { requested }] = [releaseInFile(), world.google.etcdReleases];
    requested.length = 0;
    await world.laptop.must(INIT);
    expect([releaseInFile(), requested]).toEqual([before, []]);
  }

  /** Creates the stack, and gives it the starter release again. */
  async function createStack(): Promise<void> {
    await world.laptop.must(INIT);
    world.laptop.editStackFile({ etcdVersion: STARTER, etcdSha256: undefined });
  }

  test.each([
    { etcdVersion: "3.5.33" },
    { etcdVersion: "3.4.10" },
    { etcdSha256: OWN_BUILD },
    { etcdSha256: `${OWN_BUILD}  own-build.tar.gz` },
    { etcdSha256: checksumLine(STARTER) },
    { etcdDownloadBaseUrl: "https://mirror.example.com/etcd" },
    { restoreFrom: `gs://backups/20260131T120000Z-controller-0-${STARTER}.db` },
  ])("with %j", async (settings) => {
    world.laptop.editStackFile(settings);
    await expectUnchanged();
  });

  test.each(["etcdVersion", "etcdSha256", "etcdDownloadBaseUrl"])("if %s is encrypted", async (name) => {
    await createStack();
    world.laptop.editStackFile({ [name]: { secure: "v1:AAAA" } });
    await expectUnchanged();
  });

  test("if the stack has resources, whose release must have a checksum already", async () => {
    await createStack();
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
  ["lacks the tarball", `${checksumLine(CHOSEN, "linux-arm64.tar.gz")}\n`, "0 checksums"],
  ["has the tarball twice", `${checksumLine(CHOSEN)}\n`.repeat(2), "2 checksums"],
])("if SHA256SUMS %s, only --force goes on, with the release in the file", async (_, text, reason) => {
  world.google.etcdReleases.checksumsOf = () => text;
  const { exitCode, all } = await world.laptop.type(INIT);
  expect([exitCode, world.google.changes]).toEqual([1, []]);
  expect(all).toMatch(
    new RegExp(`PROBLEM .*/v${CHOSEN}/SHA256SUMS: ${reason}[^]*etcdSha256[^]*--force .* ${STARTER}`),
  );

  expect(await world.laptop.must(`${INIT} --force`)).toContain(`Note: etcd ${STARTER} has known defects`);
  expect(releaseInFile()).toEqual([STARTER, undefined]);
});

test("after a failed download, --force gives a stack without etcdVersion the starter release, and says so", async () => {
  world.google.etcdReleases.checksumsOf = () => undefined;
  world.laptop.editStackFile({ etcdVersion: undefined });
  expect(await world.laptop.must(`${INIT} --force`)).toMatch(
    new RegExp(`go on with etcd ${STARTER}.*Note: etcd ${STARTER}`, "s"),
  );
  expect(releaseInFile()).toEqual([STARTER, undefined]);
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

describe("a program that does not read the stack's file", () => {
  const argumentsFrom = async (flags = "") =>
    /^Give EtcdCluster .*/m.exec(await world.laptop.must(`${INIT} ${flags}`))?.[0];
  beforeEach(() => writeFileSync(join(world.laptop.fork, "index.ts"), 'new EtcdCluster("etcd", {});\n'));

  test("is told both settings, but only until it is deployed", async () => {
    expect(await argumentsFrom()).toContain(
      `etcdVersion: "${CHOSEN}", etcdSha256: "${checksumLine(CHOSEN)}"`,
    );
    expect(releaseInFile()).toEqual([STARTER, undefined]);
    await world.laptop.must("source Pulumi.dev.env\npulumi up --stack dev");
    expect(await argumentsFrom()).toBeUndefined();
  });

  test("is told that it needs --force even with a checksum in its code, which init cannot see", async () => {
    world.google.etcdReleases.checksumsOf = () => undefined;
    expect((await world.laptop.type(INIT)).all).toContain(`add --force, and in your program set etcdVersion`);
  });

  test("is told the starter release after a failed download", async () => {
    world.google.etcdReleases.checksumsOf = () => undefined;
    expect(await argumentsFrom("--force")).toContain(`etcdVersion: "${STARTER}"`);
  });
});
