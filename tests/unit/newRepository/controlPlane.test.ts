import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { readLocalProject } from "../../../cli/init/observe/files.ts";
import { ourFiles } from "../../../scripts/newRepository/files.ts";
import { writeFiles } from "../../../scripts/newRepository/write.ts";
import { generateInto } from "../../generated.ts";
import { installInto } from "../../installed.ts";
import { needs } from "../../needs.ts";
import { read } from "../repository.ts";

// The example control plane in a generated repository, which has the built package, but not our sources.

const { test } = needs("Linux");
const EXAMPLE = "examples/control-plane";
const PROJECT = parse(read(`${EXAMPLE}/Pulumi.yaml`));
const DEFAULTS = Object.entries<{ default?: unknown }>(PROJECT.config).map(([key, { default: value }]) => [
  key,
  value,
]);
const CONFIG = {
  ...Object.fromEntries(DEFAULTS),
  "control-plane:etcdPrefix": "/example",
  "control-plane:kubernetesVersion": "1.35.2",
  "control-plane:kubeApiserverSha256": "a".repeat(64),
};

/** Runs the project's program on the outputs of a mocked cluster, and prints its resources. */
const RUN = `
const { EtcdCluster, runWithMocks } = require("etcd-on-gce");
(async () => {
  const etcd = await runWithMocks(() => new EtcdCluster("etcd", { etcdVersion: "3.6.18", exportSshAccess: true }).outputs());
  const newResource = ({ type, name, inputs }) => ({
    id: name,
    state: type === "pulumi:pulumi:StackReference" ? { outputs: etcd.outputs } : inputs,
  });
  const options = { project: "control-plane", config: ${JSON.stringify(CONFIG)}, mocks: { newResource } };
  console.log(JSON.stringify((await runWithMocks(require("./index.js"), options)).resources));
})();
`;

let dir: string;

beforeAll(() => {
  dir = mkdtempSync(join(tmpdir(), "etcd-generated-"));
  generateInto(dir);
  installInto(dir);
});
afterAll(() => rmSync(dir, { recursive: true }));

test("it has the example's name and settings, and an upgrade rewrites its files", () => {
  expect(parse(readFileSync(join(dir, EXAMPLE, "Pulumi.yaml"), "utf8"))).toEqual({
    ...PROJECT,
    main: "index.js",
  });
  expect(Object.keys(ourFiles())).toEqual(
    expect.arrayContaining([`${EXAMPLE}/index.js`, `${EXAMPLE}/README.md`]),
  );
});

test.each([
  ["is an ES module", '{ "type": "module" }'],
  ["has no type, as 0.15.0 wrote it", "{}"],
])("it sends the example's scripts to the controllers in a repository that %s", (_, manifest) => {
  writeFiles(dir, { "package.json": manifest });
  const args = ["--input-type=commonjs", "--eval", RUN];
  const resources: { name: string; inputs: { stdin?: string } }[] = JSON.parse(
    execFileSync("node", args, { cwd: join(dir, EXAMPLE), encoding: "utf8" }),
  );
  const install = resources.find(({ name }) => name === "kube-apiserver-2-install");
  expect(install?.inputs.stdin).toContain(read(`${EXAMPLE}/remote/serve.sh`));
});

test("its stacks do not change what init reads of the etcd project", () => {
  const before = readLocalProject(dir, "prod");
  const settings = "config:\n  control-plane:kubernetesVersion: 1.35.2\n";
  writeFiles(join(dir, EXAMPLE), { "Pulumi.prod.yaml": settings, "Pulumi.staging.yaml": settings });
  expect(readLocalProject(dir, "prod")).toEqual(before);
});
