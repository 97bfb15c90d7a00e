import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stackStatusOf } from "../../../../cli/init/decide/answers/stackStatus.ts";
import { checkProgram } from "../../../../cli/init/decide/stack/program.ts";
import { goalOf } from "../../../../cli/init/goal/goal.ts";
import { readLocalProject } from "../../../../cli/init/observe/files.ts";
import { absent, known } from "../../../../cli/preflight/fact.ts";
import { writeFiles } from "../../../../scripts/newRepository/write.ts";
import { ROOT } from "../../repository.ts";

type Files = Readonly<Record<string, string>>;

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "etcd-program-"));
});
afterEach(() => rmSync(dir, { recursive: true }));

const CALL = 'import { stackSettings } from "etcd-on-gce";\nnew EtcdCluster("etcd", stackSettings());\n';
const NO_CALL = 'new EtcdCluster("etcd", { etcdVersion: "3.6.18" });\n';
const withMain = (main: string) => ({ "Pulumi.yaml": `name: mine\nmain: ${main}\n` });

function read(files: Files, folder = ".") {
  writeFiles(dir, { "Pulumi.yaml": "name: mine\n", ...files });
  return readLocalProject(join(dir, folder), "prod");
}

describe("a call is found", () => {
  test.each([
    ['import { cluster } from "./src/cluster.ts";', "src/cluster.ts"],
    ["import {\n  a, // the 'first'\n  type B,\n} from './src/cluster'", "src/cluster.ts"],
    ['import "./src/cluster.js";', "src/cluster.ts"],
    ['import "./src/cluster.mjs";', "src/cluster.mts"],
    ['export * from "./src";', "src/index.ts"],
    ['export { default } from "./src/";', "src/index.js"],
    ['module.exports = require("./src/etcd.cluster");', "src/etcd.cluster.js"],
    ['import cluster = require("./src/cluster");', "src/cluster.ts"],
    ["await import(/* late */ `./src/cluster.ts`);", "src/cluster.ts"],
    ['import "./missing.ts"; import "./package.json/x"; import "./src/cluster.ts";', "src/cluster.ts"],
  ])("through %j in %s", (statement, file) => {
    const files = { "package.json": "{}", "index.ts": statement, [file]: CALL };
    expect(read(files).readsStackFile).toBe(true);
  });

  test.each<[string, Files]>([
    ["a file as main in Pulumi.yaml", { ...withMain("bin/run.ts"), "bin/run.ts": 'import "../src"' }],
    ["a folder as main in Pulumi.yaml", withMain("src/")],
    ["main in package.json", { "package.json": '{ "main": "src/index.ts" }', "index.ts": NO_CALL }],
    ["exports in package.json", { "package.json": '{ "exports": { ".": { "import": "./src/index.ts" } } }' }],
    ["the package.json in main's folder", { ...withMain("app"), "app/package.json": '{ "main": "../src" }' }],
    [
      "the index, if package.json names no file",
      { "package.json": '{ "main": "x.js" }', "index.ts": 'import "./src"' },
    ],
    ["the index, if package.json is broken", { "package.json": "{", "index.ts": 'import "./src"' }],
    [
      "a package.json above the folder",
      { ...withMain("a"), "a/b.ts": "", "package.json": '{ "main": "src" }' },
    ],
    ["a cycle", { "index.ts": 'import "./a/b"', "a/b.ts": 'import ".."; import "./b"; import "../src"' }],
  ])("from %s", (_, files) => {
    expect(read({ "src/index.ts": CALL, ...files }).readsStackFile).toBe(true);
  });

  test.each([
    'import { stackSettings as fromFile } from "etcd-on-gce";\nfromFile();',
    'const { stackSettings: fromFile, EtcdCluster } = require("etcd-on-gce");\nfromFile();',
    'const fromFile = require("etcd-on-gce").stackSettings\nfromFile()',
    'import { fromFile as settings } from "./lib/etcd.ts";\nsettings();',
    'import * as etcd from "etcd-on-gce";\nfunction stackSettings() { return etcd.stackSettings(); }',
    "(0, etcd_on_gce_1.stackSettings)();",
    "const args = { ...stackSettings (), alerts: true };",
    'const url = "https://example.com/*"; stackSettings(); /* */',
    "const quote = /['`]/; stackSettings(); const other = `'`;",
    "const half = a / 2; stackSettings(); const third = a / 3;",
    `const url = \`\${a ? \`https://\${b}\` : \`'\`}\`; stackSettings(); \`\``,
    `console.log(\`in \${stackSettings().region}\`);`,
  ])("in %j", (source) => {
    const renamed = 'export { stackSettings as fromFile } from "etcd-on-gce";';
    expect(read({ "index.ts": source, "lib/etcd.ts": renamed }).readsStackFile).toBe(true);
  });
});

describe("no call is found", () => {
  test.each([
    "// We no longer call stackSettings().",
    "/**\n * stackSettings()\n */",
    'throw new Error("use \\"stackSettings()\\"");',
    "const advice = `use\nstackSettings()`;",
    'import { stackSettings } from "etcd-on-gce";',
    "const args = { ...myStackSettings(), ...my_stackSettings() };",
    "function stackSettings() { return {}; }\nconst args = { ...stackSettings() };",
    "const stackSettings = () => ({});\nstackSettings();",
    '// import "./old.ts";',
    "const advice = 'import \"./old.ts\"';",
    'import type { Args } from "./old.ts";',
    'import "old";',
  ])("in %j, beside a file that is not loaded", (source) => {
    expect(read({ "index.ts": `${source}\n${NO_CALL}`, "old.ts": CALL }).readsStackFile).toBe(false);
  });

  test("in package.json's main if Pulumi.yaml has its own", () => {
    const files = { "package.json": '{ "main": "old.ts" }', "old.ts": CALL, "index.ts": NO_CALL };
    expect(read({ ...withMain("index.ts"), ...files }).readsStackFile).toBe(false);
  });
});

test.each([
  [CALL, NO_CALL],
  [NO_CALL, CALL],
])("a project in a subfolder has its own program (case %#)", (outer, inner) => {
  const files = { "index.ts": outer, "second/Pulumi.yaml": "name: second\n", "second/index.ts": inner };
  expect([read(files).readsStackFile, read(files, "second").readsStackFile]).toEqual([
    outer === CALL,
    inner === CALL,
  ]);
});

describe("in a fork, whose imports lead to our sources", () => {
  const inFork = (source: string) => {
    symlinkSync(join(ROOT, "components"), join(dir, "components"));
    const index = `import { EtcdCluster, stackSettings } from "./components/index.ts";\n${source}`;
    return read({ "index.ts": index, "Pulumi.prod.yaml": "config:\n  mine:domain: example.com\n" });
  };

  test("neither the definition nor our messages count as a call", () => {
    expect(inFork(NO_CALL).readsStackFile).toBe(false);
  });

  test.each([
    ["stackSettings(); // No ownKeys.", { domain: "example.com" }],
    ['stackSettings({ ownKeys: ["domain"] });', {}],
  ])("%j leaves %j to be checked as settings", (source, settings) => {
    const local = inFork(source);
    expect([local.readsStackFile, local.settings]).toEqual([true, settings]);
  });
});

describe("without a call", () => {
  const check = (files: Files, resources = 0) => {
    const goal = goalOf(read(files), { project: "my-project" });
    return checkProgram({ ...goal, ...stackStatusOf(goal, resources ? known({ resources }) : absent()) });
  };
  const withLine = (line: string) => ({ "index.ts": NO_CALL, "Pulumi.prod.yaml": `config:\n  ${line}\n` });

  test.each([
    ["mine:deletionProtection: true", 0, "problem"],
    ['deletionProtection: "True"', 0, "problem"],
    ["mine:deletionProtection: true", 64, "warning"],
    ["mine:deletionProtection: false", 0, "warning"],
    ["mine:team: platform", 0, "warning"],
  ])("a stack with %j and %d resources gets a %s", (line, resources, status) => {
    expect(check(withLine(line), resources)).toMatchObject([
      {
        status,
        detail: expect.stringMatching(/no call of stackSettings\(\) in index\.ts.*no backups or alerts/),
      },
    ]);
  });

  test("a missing entry point is named as the cause", () => {
    expect(check(withMain("bin/index.js"))).toMatchObject([
      {
        detail: expect.stringContaining("entry point does not exist"),
        fix: expect.stringContaining("build"),
      },
    ]);
  });
});
