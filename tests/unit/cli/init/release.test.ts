import { knownSha256 } from "../../../../core/etcd/releases.ts";
import { recommendedRelease } from "../../../../core/etcd/upgrades.ts";
import { checksumLine } from "../../../cannedGoogle/etcdReleases.ts";
import { shippedSettings } from "../../../stacks/index.ts";
import { Scene, SECRET } from "./scene.ts";

let scene: Scene;
beforeEach(() => {
  scene = new Scene();
});

const [RECOMMENDED, UNKNOWN] = [`${recommendedRelease()}`, "3.5.9999"];
const OWN_BUILD = "a".repeat(64);
const release = () => [scene.settings.etcdVersion, scene.settings.etcdSha256];

// A scene has no checksum unless a test gives it one, so every other plan here would fail if it needed a download.

test.each([
  ["dev", shippedSettings("dev")],
  ["prod", shippedSettings("prod")],
  ["without a file", {}],
])("the stack %s gets a release without known defects, with no download", async (_, settings) => {
  scene.settings = { ...settings };
  expect((await scene.run()).text).not.toContain("defect");
  expect(release()).toEqual([RECOMMENDED, undefined]);
});

test.each([
  { etcdVersion: undefined },
  { etcdVersion: "" },
  // An upgrade leaves the stack files that 0.15.0 shipped as they are.
  { etcdVersion: "3.6.17" },
  // Older releases do not have this flag.
  { etcdVersion: undefined, etcdFlags: { "tls-min-version": "TLS1.3" } },
])("with %j, the stack gets the recommended release", async (settings) => {
  await scene.set(settings).run();
  expect(release()).toEqual([RECOMMENDED, undefined]);
});

test("the checksum of another release is replaced", async () => {
  scene.checksums = checksumLine(UNKNOWN);
  await scene.set({ etcdVersion: UNKNOWN, etcdSha256: checksumLine(RECOMMENDED) }).run();
  expect(release()).toEqual([UNKNOWN, checksumLine(UNKNOWN)]);
});

test.each([
  { etcdVersion: "3.5.33" },
  { etcdVersion: "3.4.10" },
  { etcdSha256: OWN_BUILD },
  { etcdSha256: `${OWN_BUILD}  own-build.tar.gz` },
  // This is what the `init` of 0.15.0 wrote.
  { etcdVersion: "3.6.18", etcdSha256: `${knownSha256("3.6.18", "amd64")}  etcd-v3.6.18-linux-amd64.tar.gz` },
  { etcdDownloadBaseUrl: "https://mirror.example.com/etcd" },
  { restoreFrom: `gs://backups/20260131T120000Z-controller-0-${RECOMMENDED}.db` },
  { etcdVersion: SECRET },
  { etcdSha256: SECRET },
  { etcdDownloadBaseUrl: SECRET },
])("with %j, it downloads nothing, and changes neither setting", async (settings) => {
  scene.set(settings);
  const before = release();
  await scene.run();
  expect(release()).toEqual(before);
});

test("a stack with resources keeps its release, which must have a checksum already", async () => {
  expect((await (await scene.deploy()).plan()).actions).toEqual([]);
  await expect(() => scene.set({ etcdVersion: UNKNOWN }).plan()).rejects.toThrow("its checksum is not known");
  const { text } = await scene.set({ etcdVersion: undefined }).run();
  expect(text).toMatch(/has no etcdVersion.*has never had this setting runs 3\.4\.10/s);
  expect([text.includes("Note: etcd"), release()]).toEqual([false, [undefined, undefined]]);
});

test("a stack with a mirror and no etcdVersion is told to set one", async () => {
  scene.set({ etcdVersion: undefined, etcdDownloadBaseUrl: "https://mirror.example.com/etcd" });
  expect((await scene.run()).text).toMatch(/has no etcdVersion, and init chooses none.*set etcdVersion/s);
  expect(release()).toEqual([undefined, undefined]);
});

test("a program that does not read the stack's file is told the release, but only until it is deployed", async () => {
  scene.readsStackFile = false;
  expect((await scene.run()).next).toContain(
    `these arguments in your program: etcdVersion: "${RECOMMENDED}", image`,
  );
  expect((await scene.up().run()).next).not.toContain("Give EtcdCluster");
});
