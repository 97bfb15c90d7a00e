import { parse } from "yaml";
import { inNamespace, requireValidSettings } from "../../../cli/preflight/stackFile.ts";
import { releaseOf } from "../../../core/etcd/releases.ts";
import { checksumLine } from "../../cannedGoogle/etcdReleases.ts";
import { INIT, World } from "../../cannedGoogle/world.ts";

// The checksum that `init` downloads. init/release.test.ts has the decisions.

const UNKNOWN = "3.5.9999";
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

test("a release whose checksum the program has needs no download", async () => {
  await world.laptop.must(INIT);
  expect(world.google.etcdReleases.requested).toEqual([]);
});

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
