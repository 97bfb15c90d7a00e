import { envFileAfterInit } from "../../../stacks/envFile.ts";
import { containing } from "./outcome.ts";
import { accountNamed, PROJECT, Scene } from "./scene.ts";

const BUCKET = `${PROJECT}-pulumi`;
const KEY = `projects/${PROJECT}/locations/us-west1/keyRings/pulumi/cryptoKeys/etcd`;
const SHARED = [`gs://${BUCKET}`, `gcpkms://${KEY}`];
const OWN = SHARED.map((name) => `${name}-staging`);
const UNPROTECTED = { deletionProtection: false, serviceAccountEmail: accountNamed("vms") };

let scene: Scene;
beforeEach(async () => {
  scene = (await new Scene().deploy()).switchTo("staging", UNPROTECTED);
});
const backend = () => [scene.backendUrl, scene.secretsProvider];
const forgetFiles = () => Object.assign(scene, { envFile: "", secretsProvider: undefined, provider: {} });

test("a second stack in a project gets a bucket and a key of its own, and both stacks keep theirs", async () => {
  await scene.run();
  expect([backend(), (await scene.plan()).actions]).toEqual([OWN, []]);
  expect([(await scene.switchTo("dev").plan()).actions, backend()]).toEqual([[], SHARED]);
});

test.each([
  [{ bucket: BUCKET }, [SHARED[0], OWN[1]]],
  [{ kmsKey: KEY }, [OWN[0], SHARED[1]]],
])("it shares only what it is told to: %j", async (flags, expected) => {
  await scene.run(flags);
  expect([backend(), (await scene.plan()).actions]).toEqual([expected, []]);
});

test("a copied env file is no reason to share a bucket", async () => {
  await scene.run();
  for (const original of ["dev", "staging"]) {
    scene.switchTo(`after-${original}`, UNPROTECTED).envFile = String(scene.otherStacks[original]?.envFile);
    await scene.run();
    expect(scene.backendUrl).toBe(`gs://${BUCKET}-after-${original}`);
  }
});

test("the first stack counts even if Git ignores its env file", async () => {
  Object.assign(scene.otherStacks.dev ?? {}, { envFile: "" });
  await scene.run();
  expect(backend()).toEqual(OWN);
});

test("a stack that was never created does not count, even if its env file names the project", async () => {
  scene = new Scene();
  scene.otherStacks.prod = { envFile: envFileAfterInit(PROJECT) };
  await scene.run();
  expect(backend()).toEqual(SHARED);
});

test.each([{}, { bucket: BUCKET, kmsKey: KEY }])(
  "a checkout with stale files finds the stack of %j",
  async (flags) => {
    await scene.deploy(flags);
    const { envFile } = scene;
    forgetFiles();
    expect((await scene.run()).actions?.map(({ title }) => title)).toEqual(
      containing("Write Pulumi.staging.env"),
    );
    // This checkout cannot know who is on call, so it must not record that nobody is.
    expect(scene.envFile).toBe(envFile.replace(/^# On call.*\n/m, ""));
  },
);

test.each([{ bucket: `${BUCKET}-staging` }, { from: "dev" }])(
  "it stops if the default bucket cannot be searched, but not with %j",
  async (flags) => {
    scene.failures = [[new RegExp(`gs://${BUCKET}( |$)`), "503"]];
    expect((await scene.plan()).problems).toEqual(
      containing(`If it is new, give --bucket ${BUCKET}-staging`),
    );
    expect((await scene.plan(flags)).problems).toEqual([]);
  },
);

test("a copy avoids the default bucket even if no stack uses it any more, because its region may be down", async () => {
  scene = (await new Scene().deploy({ bucket: "team-state" })).switchTo("staging", UNPROTECTED);
  scene.addBucket(BUCKET);
  await scene.run({ from: "dev" });
  expect([backend(), (await scene.plan()).actions]).toEqual([OWN, []]);
});

test("a stranger's bucket with the derived name is refused, also once the env file records it", async () => {
  const { envFile } = await (await new Scene().deploy()).switchTo("staging", UNPROTECTED).deploy();
  scene.addBucket(`${BUCKET}-staging`, "strangers-project");
  for (scene.envFile of ["", envFile])
    expect(await scene.plan()).toMatchObject({
      isRefused: true,
      problems: containing("is in another project"),
    });
});

test("names that a bucket cannot have still give each stack a valid one of its own", async () => {
  const stacks = ["a-b", "a.b", "A-b", "a-", `${"x".repeat(60)}1`, `${"x".repeat(60)}2`];
  const urls = [];
  for (const stack of stacks) urls.push((await scene.switchTo(stack, UNPROTECTED).deploy()).backendUrl);
  expect(new Set(urls).size).toBe(stacks.length);
});
