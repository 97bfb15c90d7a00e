import { unreadable } from "../../../../cli/preflight/fact.ts";
import { envFileAfterInit } from "../../../stacks/envFile.ts";
import { containing } from "./outcome.ts";
import { accountNamed, PROJECT, Scene } from "./scene.ts";

const BUCKET = `${PROJECT}-pulumi`;
const KEY = `projects/${PROJECT}/locations/us-west1/keyRings/pulumi/cryptoKeys/etcd`;
const SHARED = [`gs://${BUCKET}`, `gcpkms://${KEY}`];
const OWN = SHARED.map((name) => `${name}-staging`);
const UNPROTECTED = { deletionProtection: false, serviceAccountEmail: accountNamed("vms") };

let scene: Scene;
beforeEach(() => {
  scene = new Scene().deploy().switchTo("staging", UNPROTECTED);
});
const backend = () => [scene.backendUrl, scene.secretsProvider];
const forgetFiles = () => Object.assign(scene, { envFile: "", secretsProvider: undefined, provider: {} });

test("a second stack in a project gets a bucket and a key of its own, and both stacks keep theirs", () => {
  scene.run();
  expect([backend(), scene.plan().actions]).toEqual([OWN, []]);
  expect([scene.switchTo("dev").plan().actions, backend()]).toEqual([[], SHARED]);
});

test.each([
  [{ bucket: BUCKET }, [SHARED[0], OWN[1]]],
  [{ kmsKey: KEY }, [OWN[0], SHARED[1]]],
])("it shares only what it is told to: %j", (flags, expected) => {
  scene.run(flags);
  expect([backend(), scene.plan().actions]).toEqual([expected, []]);
});

test("a copied env file is no reason to share a bucket", () => {
  scene.run();
  for (const original of ["dev", "staging"]) {
    scene.switchTo(`after-${original}`, UNPROTECTED).envFile = String(scene.otherStacks[original]?.envFile);
    scene.run();
    expect(scene.backendUrl).toBe(`gs://${BUCKET}-after-${original}`);
  }
});

test("the first stack counts even if Git ignores its env file", () => {
  Object.assign(scene.otherStacks.dev ?? {}, { envFile: "" });
  scene.run();
  expect(backend()).toEqual(OWN);
});

test("a stack that was never created does not count, even if its env file names the project", () => {
  scene = new Scene();
  scene.otherStacks.prod = { envFile: envFileAfterInit(PROJECT) };
  scene.run();
  expect(backend()).toEqual(SHARED);
});

test.each([{}, { bucket: BUCKET, kmsKey: KEY }])(
  "a checkout with stale files finds the stack of %j",
  (flags) => {
    scene.deploy(flags);
    const { envFile } = scene;
    forgetFiles();
    expect(scene.run().actions?.map(({ title }) => title)).toEqual(containing("Write Pulumi.staging.env"));
    expect(scene.envFile).toBe(envFile);
  },
);

test.each([{ bucket: `${BUCKET}-staging` }, { from: "dev" }])(
  "it stops if the default bucket cannot be searched, but not with %j",
  (flags) => {
    scene.facts.stack = unreadable("503");
    expect(scene.plan().problems).toEqual(containing(`If it is new, give --bucket ${BUCKET}-staging`));
    expect(scene.plan(flags).problems).toEqual([]);
  },
);

test("a copy avoids the default bucket even if no stack uses it any more, because its region may be down", () => {
  scene = new Scene().deploy({ bucket: "team-state" }).switchTo("staging", UNPROTECTED);
  scene.addBucket(BUCKET);
  scene.run({ from: "dev" });
  expect([backend(), scene.plan().actions]).toEqual([OWN, []]);
});

test("a stranger's bucket with the derived name is refused, also once the env file records it", () => {
  const { envFile } = new Scene().deploy().switchTo("staging", UNPROTECTED).deploy();
  scene.addBucket(`${BUCKET}-staging`, "strangers-project");
  for (scene.envFile of ["", envFile])
    expect(scene.plan()).toMatchObject({ isRefused: true, problems: containing("is in another project") });
});

test("names that a bucket cannot have still give each stack a valid one of its own", () => {
  const stacks = ["a-b", "a.b", "A-b", "a-", `${"x".repeat(60)}1`, `${"x".repeat(60)}2`];
  const urls = stacks.map((stack) => scene.switchTo(stack, UNPROTECTED).deploy().backendUrl);
  expect(new Set(urls).size).toBe(stacks.length);
});
