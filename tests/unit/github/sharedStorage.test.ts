import { stringify } from "yaml";
import { FILES, read } from "../repository.ts";
import { type Files, sharedStorageReads } from "./sharedStorage.ts";

const SETUP_NODE = "actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce";
const PULUMI = "pulumi/actions@0ce33695f880624d4f27bd6db25e680c7df4d551";
const NO_CACHE = { "package-manager-cache": false };
const CACHE = { uses: "actions/cache@v4" };
const LOGIN = { permissions: { "id-token": "write" } };

const repository = Object.fromEntries(
  FILES.filter((file) => /^\.github\/|\.sh$|(^|\/)action\.ya?ml$/.test(file)).map((file) => [
    file,
    read(file),
  ]),
);

const workflow = (job: object, top = {}, name = "a.yml") => ({
  [`.github/workflows/${name}`]: stringify({ ...top, jobs: { job } }),
});
const withStep = (step: object) => workflow({ ...LOGIN, steps: [step] });
const action = (path: string, step: object) => ({
  [path]: stringify({ runs: { using: "composite", steps: [step] } }),
});
const calling = (name: string) => ({ uses: `./.github/workflows/${name}` });

test("no job that can log in to Google Cloud restores a cache or downloads an artifact", () => {
  expect(sharedStorageReads(repository)).toEqual([]);
});

test("a cache in the login action is found in the jobs that use it", () => {
  const files = { ...repository, ...action(".github/actions/pulumi/action.yml", CACHE) };
  const jobs = sharedStorageReads(files).map((line) => line.split(": ./.github/actions/pulumi: ")[0]);
  expect(jobs).toEqual(
    expect.arrayContaining([
      "nightly.yml verify",
      "preview.yml preview",
      expect.stringMatching(/\bup-stack\.yml up$/),
    ]),
  );
});

test.each<[string, { uses: string; with?: object }]>([
  ["the cache action", CACHE],
  ["its restore action", { uses: "actions/cache/restore@v4" }],
  ["the artifact action", { uses: "actions/download-artifact@v5" }],
  ["a setup action that caches by default", { uses: "actions/setup-go@v6" }],
  ["a container", { uses: "docker://alpine" }],
  ["another commit of a reviewed action", { uses: `actions/setup-node@${"0".repeat(40)}`, with: NO_CACHE }],
  ["setup-node's default", { uses: SETUP_NODE }],
  ["setup-node's `cache`", { uses: SETUP_NODE, with: { ...NO_CACHE, cache: "npm" } }],
  ["that input in capitals", { uses: SETUP_NODE, with: { ...NO_CACHE, CACHE: "npm" } }],
  ["an expression", { uses: SETUP_NODE, with: { "package-manager-cache": `\${{ inputs.cache }}` } }],
  ["a Pulumi from a pull request", { uses: PULUMI, with: { "pulumi-version": "pr#1" } }],
  ["a local action that cannot be read", { uses: "./elsewhere" }],
])("%s is refused", (_, step) => {
  expect(sharedStorageReads(withStep(step))).toEqual([expect.stringContaining(`a.yml job: ${step.uses} `)]);
});

test.each([
  "gh run download 1",
  "gh run \\\n  download 1",
  "gh api repos/us/etcd/actions/artifacts/1/zip",
  'curl "$ACTIONS_RESULTS_URL"',
  "docker buildx build --cache-from type=gha .",
])("the command %j is refused", (run) => {
  expect(sharedStorageReads(withStep({ run }))).toEqual([expect.stringContaining("a script has")]);
});

test.each<[string, Files, string]>([
  ["the workflow's permissions", workflow({ steps: [CACHE] }, LOGIN), "a.yml job: actions/cache"],
  ["write-all", workflow({ permissions: "write-all", steps: [CACHE] }), "a.yml job: actions/cache"],
  ["a .yaml file", workflow({ steps: [CACHE] }, LOGIN, "a.yaml"), "a.yaml job: actions/cache"],
  [
    "nested composite actions",
    {
      ...withStep({ uses: "./outer/" }),
      ...action("outer/action.yml", { uses: "./inner" }),
      ...action("inner/action.yaml", CACHE),
    },
    "a.yml job: ./outer/: ./inner: actions/cache",
  ],
  [
    "a local JavaScript action",
    { ...withStep({ uses: "./own" }), "own/action.yml": "runs: { using: node24, main: index.js }" },
    "./own is not a composite action",
  ],
  [
    "reusable workflows that inherit the permission",
    {
      ...workflow(calling("b.yml"), LOGIN),
      ...workflow(calling("c.yml"), {}, "b.yml"),
      ...workflow({ steps: [CACHE] }, {}, "c.yml"),
    },
    "a.yml job: b.yml job: c.yml job: actions/cache",
  ],
  [
    "another repository's workflow",
    workflow({ ...LOGIN, uses: "them/ci/.github/workflows/b.yml@v1" }),
    "a.yml job: them/ci/",
  ],
  [
    "a script that another script calls",
    {
      ...withStep({ run: "scripts/outer.sh" }),
      "scripts/outer.sh": '# usage: outer.sh\n"$(dirname "$0")/inner.sh"',
      "scripts/inner.sh": "gh run download",
    },
    "a script has `run download`",
  ],
])("a read is found through %s", (_, files, line) => {
  expect(sharedStorageReads(files)).toEqual([expect.stringContaining(line)]);
});

test.each<[string, Files]>([
  ["setup-node without its cache", withStep({ uses: SETUP_NODE, with: NO_CACHE })],
  ["a cache in a job with the default permissions", workflow({ steps: [CACHE] })],
  [
    "a cache in a job that drops the workflow's permission",
    workflow({ permissions: {}, steps: [CACHE] }, LOGIN),
  ],
  [
    "a cache in a reusable workflow that drops its caller's permission",
    { ...workflow(calling("b.yml"), LOGIN), ...workflow({ steps: [CACHE] }, { permissions: {} }, "b.yml") },
  ],
])("%s is allowed", (_, files) => {
  expect(sharedStorageReads(files)).toEqual([]);
});
