import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { execa } from "execa";
import { Lab } from "../e2e/harness/lab.ts";
import { sumOf } from "../e2e/harness/releasedProgram.ts";
import { manualBlock } from "../manual/blocks.ts";
import { read } from "../unit/repository.ts";
import { testLifecycle } from "./lifecycle.ts";

// A new TypeScript project that installs the package with npm, beside the versions of Pulumi's packages that
// scripts/testPulumiVersions.sh chooses. With `subnetwork`, its program is the one in docs/operate/library.md.

const { ETCD_LAB_ENGINE_DIR = "", VERSIONS_INSTALL, VERSIONS_NETWORK } = process.env;
if (!VERSIONS_INSTALL) throw new Error("run this test with `npm run test:versions`");
const usesSubnetwork = VERSIONS_NETWORK === "subnetwork";

const TIMEOUT_MS = 1_800_000;
jest.setTimeout(TIMEOUT_MS);

const lab = new Lab(TIMEOUT_MS);
const project = join(lab.dir, "project");
const write = (name: string, text: string) => writeFileSync(join(project, name), text);
const pulumi = (...args: string[]) => lab.must("pulumi", ...args, "-C", project, "--non-interactive");

const OWN_NETWORK = `import { EtcdCluster } from "etcd-on-gce";

const cluster = new EtcdCluster("etcd", { etcdVersion: "3.5.37" });

export const etcd = cluster.outputs();
`;

/** Writes the program, with the lab's release and mirror, no deletion protection, and these settings added. */
function writeProgram(settings: object = {}): void {
  const documented = manualBlock("complete-program");
  const added = {
    etcdDownloadBaseUrl: "http://10.240.0.1:8701/etcd",
    ...sumOf("3.5.37"),
    deletionProtection: false,
    ...settings,
  };
  const [before, after] = (usesSubnetwork ? documented : OWN_NETWORK).split(/etcdVersion: "[\d.]+"/);
  expect(after).toBeDefined();
  write("index.ts", `${before}etcdVersion: "3.5.37", ...${JSON.stringify(added)}${after}`);
}

beforeAll(async () => {
  await lab.boot();
  mkdirSync(project);
  // These files are as `pulumi new gcp-typescript` writes them, as far as they affect the program.
  write("package.json", JSON.stringify({ name: "own-program", main: "index.ts" }));
  write("Pulumi.yaml", "name: own-program\nruntime: nodejs\n");
  const compilerOptions = { strict: true, target: "es2020", module: "nodenext", skipLibCheck: true };
  write("tsconfig.json", JSON.stringify({ compilerOptions, files: ["index.ts"] }));
  write("Pulumi.lab.yaml", read("examples/own-program/Pulumi.lab.yaml"));
  writeProgram();
  const packages = [...VERSIONS_INSTALL.split("\n"), "typescript@5", "@types/node@26"];
  await execa("npm", ["install", "--save-exact", "--no-audit", "--no-fund", ...packages], { cwd: project });
});
afterAll(() => lab.down());

test("the lab runs the CLI that was asked for", async () => {
  const { stdout: version } = await execa(join(ETCD_LAB_ENGINE_DIR, "pulumi"), ["version"]);
  expect((await pulumi("version")).stdout).toBe(version);
});

test("npm has installed one copy of the SDK, in the version that was asked for", async () => {
  const { stdout } = await execa("npm", ["ls", "--all", "--parseable", "@pulumi/pulumi"], { cwd: project });
  expect(stdout.split("\n")).toHaveLength(1);
  const { version } = JSON.parse(readFileSync(join(stdout, "package.json"), "utf8"));
  expect(VERSIONS_INSTALL.split("\n")).toContain(`@pulumi/pulumi@${version}`);
});

test("the program's types are right, and the first preview shows the VMs", async () => {
  expect((await pulumi("preview")).output).toContain("Instance controller-2 create");
  // Checking the types of @pulumi/gcp again would take most of each later run.
  process.env.PULUMI_NODEJS_TRANSPILE_ONLY = "true";
});

testLifecycle(lab, {
  flags: ["-C", project],
  subnetName: usesSubnetwork ? "etcd" : "kubernetes",
  configure: writeProgram,
});
