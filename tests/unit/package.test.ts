import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as ts from "typescript";
import { SETTINGS } from "../../core/settings/index.ts";
import { installInto } from "../installed.ts";
import { needs } from "../needs.ts";
import { QUIET_NPM, ROOT } from "./repository.ts";

// The package in a project outside the checkout.

const { test } = needs("Linux");

let project: string;
let size: number;

beforeAll(() => {
  project = mkdtempSync(join(tmpdir(), "installed-package-"));
  size = installInto(project);
});

afterAll(() => rmSync(project, { recursive: true, force: true }));

test("it has what a program needs, and is small", () => {
  expect(readdirSync(join(project, "node_modules/etcd-on-gce")).sort()).toEqual([
    "LICENSE",
    "README.md",
    "cli",
    "dist",
    "package.json",
  ]);
  expect(size).toBeLessThan(750_000);
});

test("its command-line tool runs with the declared dependencies alone", () => {
  const args = [
    "--no",
    "etcd-on-gce",
    "guard",
    "--format",
    "json",
    join(ROOT, "tests/previews/nothing.json"),
  ];
  const { stdout, stderr } = spawnSync("npx", args, { cwd: project, env: QUIET_NPM, encoding: "utf8" });
  expect({ stderr, ...JSON.parse(stdout || "{}") }).toMatchObject({ stderr: "", verdict: "safe" });
});

test("an old Pulumi SDK that only a provider's package loads is refused", () => {
  const write = (path: string, manifest: object) => {
    mkdirSync(path, { recursive: true });
    writeFileSync(join(path, "package.json"), JSON.stringify(manifest));
  };
  // This copy takes precedence over the project's, for the package alone.
  const scope = join(project, "node_modules/etcd-on-gce/node_modules");
  write(join(scope, "@pulumi/tls"), {
    version: "5.5.1",
    main: join(ROOT, "node_modules/@pulumi/tls/index.js"),
  });
  write(join(scope, "@pulumi/tls/node_modules/@pulumi/pulumi"), { version: "3.150.0" });
  const program =
    'try { new (require("etcd-on-gce").EtcdCluster)("a"); } catch ({ message }) { console.log(message); }';
  const { stdout } = spawnSync("node", ["-e", program], { cwd: project, encoding: "utf8" });
  rmSync(scope, { recursive: true });
  expect(stdout).toContain("@pulumi/pulumi: got 3.150.0, but needs ^3.248.0");
});

test("`npm pack` in a fresh clone says to run `npm ci`", () => {
  const clone = join(project, "clone");
  for (const path of ["package.json", "scripts/prepare.sh"]) cpSync(join(ROOT, path), join(clone, path));
  const { status, stderr } = spawnSync("npm", ["pack"], { cwd: clone, encoding: "utf8" });
  expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining("run 'npm ci' first") });
});

describe("in a TypeScript program", () => {
  let file: string;
  let program: ts.Program;

  // Both tests use one program, because reading the types of @pulumi/gcp takes seconds.
  beforeAll(() => {
    file = join(project, "index.ts");
    writeFileSync(
      file,
      `import { EtcdCluster, type EtcdClusterArgs, type EtcdClusterOutputs, readEtcdStack, stackSettings } from "etcd-on-gce";
const args: EtcdClusterArgs = { etcdVersion: "3.6.17", controllerCount: 1, labels: { team: "platform" }, extraSans: ["api"] };
const later = Promise.resolve("value");
new EtcdCluster("etcd", { ...args, subnetwork: later, networkTags: [later], sshSourceRanges: [later] });
// @ts-expect-error
new EtcdCluster("etcd", { ...args, region: later });
// @ts-expect-error
new EtcdCluster("etcd", { ...args, sshSourceRanges: Promise.resolve(["10.0.0.0/8"]) });
new EtcdCluster("etcd", args).outputs().endpoints;
readEtcdStack("organization/etcd-on-gce/dev").then(({ addresses }) => addresses[0]?.length);
export const outputs: EtcdClusterOutputs = new EtcdCluster("etcd", stackSettings()).outputs();
new EtcdCluster("etcd", { ...stackSettings(), etcdVersion: "3.6.17" });
// @ts-expect-error
new EtcdCluster("etcd");
// @ts-expect-error
new EtcdCluster("etcd", { controllerCount: 1 });
// @ts-expect-error
new EtcdCluster("etcd", { ...args, controllerCount: "1" });
`,
    );
    const flags = "--noEmit --strict --skipLibCheck --module nodenext --types node".split(" ");
    const { options } = ts.parseCommandLine(flags);
    const host = { ...ts.createCompilerHost(options), getCurrentDirectory: () => project };
    program = ts.createProgram([file], options, host);
  });

  test("its types are those of the settings", () => {
    const errors = ts.getPreEmitDiagnostics(program);
    expect(errors.map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, "\n"))).toEqual([]);
  });

  test("an editor shows what each setting is", () => {
    const [args] = program.getSourceFile(file)?.statements.filter(ts.isVariableStatement) ?? [];
    const checker = program.getTypeChecker();
    const type = checker.getTypeAtLocation(args?.declarationList.declarations[0] as ts.Node);
    const shown = type.getProperty("region")?.getDocumentationComment(checker);
    expect(ts.displayPartsToString(shown)).toBe(SETTINGS.region.description);
    const version = type.getProperty("etcdVersion")?.getDocumentationComment(checker);
    expect(ts.displayPartsToString(version)).toBe(SETTINGS.etcdVersion.description);
    const image = type.getProperty("image")?.getDocumentationComment(checker);
    expect(ts.displayPartsToString(image)).toContain("May be an output");
  });
});

test.each([
  ["a module", "module", 'import { EtcdCluster } from "etcd-on-gce";'],
  ["a script", "commonjs", 'const { EtcdCluster } = require("etcd-on-gce");'],
])("%s of plain JavaScript can use it", (_, type, load) => {
  const program = `${load} try { new EtcdCluster("a", { region: 1 }); } catch ({ message }) { console.log(message); }`;
  const said = execFileSync("node", [`--input-type=${type}`, "-e", program], {
    cwd: project,
    encoding: "utf8",
  });
  expect(said).toContain("region: got 1; write a string");
});
