import { execFileSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync, gzipSync } from "node:zlib";
import { renderUpWorkflow } from "../../../cli/workflows/upWorkflow.ts";
import { PROGRAM_RELEASE } from "../../../core/programRelease.ts";
import ours from "../../../package.json" with { type: "json" };
import { usersFiles } from "../../../scripts/newRepository/files.ts";
import { writeFiles, writeRepository } from "../../../scripts/newRepository/write.ts";
import { ROOT, read } from "../repository.ts";

// These tests run the real npm and git. The package has our package.json, but no code, so that nothing is built.

// npm takes a second to write a lock file, and most tests give it the same files, so it runs once for each set of them.
jest.mock("node:child_process", () => {
  const real = jest.requireActual<typeof import("node:child_process")>("node:child_process");
  const locks = new Map<string, Buffer>();
  function spawnSync(program: string, args: string[], options: { cwd: string }) {
    if (program !== "npm") return real.spawnSync(program, args, options);
    const lock = join(options.cwd, "package-lock.json");
    // The lock file has the tarball's hash.
    const key = `${args}${readFileSync(join(options.cwd, "package.json"))}${readFileSync(lock)}`;
    const known = locks.get(key);
    if (known) {
      writeFileSync(lock, known);
      return { status: 0 };
    }
    const ran = real.spawnSync(program, args, options);
    if (ran.status === 0) locks.set(key, readFileSync(lock));
    return ran;
  }
  return { ...real, spawnSync };
});

const RECORD = ".etcd-on-gce.json";
const [LIST, UP] = [".github/stacks.json", ".github/workflows/up.yml"];

let home: string;
let dir: string;
let count = 0;
let tarball: Buffer;

const git = (...args: string[]) =>
  execFileSync("git", ["-c", "user.name=You", "-c", "user.email=you@example.com", ...args], {
    cwd: dir,
    encoding: "utf8",
    stdio: "pipe",
  });
const text = (path: string) => readFileSync(join(dir, path), "utf8");
const json = (path: string) => JSON.parse(text(path));
const run = (packed = tarball) => writeRepository(dir, () => packed);

function packageWith(files: Record<string, string>): Buffer {
  const folder = join(home, `package-${count++}`);
  writeFiles(join(folder, "package"), { ...files, "package.json": JSON.stringify(ours) });
  return execFileSync("tar", ["-czf", "-", "-C", folder, "package"]);
}

function commit(files: Record<string, string | Buffer> = {}, ...deleted: string[]): void {
  writeFiles(dir, files);
  for (const path of deleted) rmSync(join(dir, path));
  git("add", "--all");
  git("commit", "--quiet", "--no-gpg-sign", "--message", "Change");
}

const recordWith = (fields: object) => ({ [RECORD]: JSON.stringify({ ...json(RECORD), ...fields }) });

beforeAll(() => {
  home = mkdtempSync(join(tmpdir(), "etcd new-"));
  // With an empty cache, this shows that npm needs no registry.
  jest.replaceProperty(process, "env", {
    ...process.env,
    npm_config_offline: "true",
    npm_config_cache: join(home, "cache"),
  });
  tarball = packageWith({});
  dir = join(home, "first");
  run();
  commit();
});
beforeEach(() => {
  dir = join(home, `repository-${count++}`);
  cpSync(join(home, "first"), dir, { recursive: true });
});
afterAll(() => {
  jest.restoreAllMocks();
  rmSync(home, { recursive: true });
});

describe("a new repository", () => {
  test("is on the branch main, with the tarball in Git and executable scripts", () => {
    expect(git("branch", "--show-current")).toBe("main\n");
    const tracked = git("ls-files", "--stage");
    expect(tracked).toContain(`\t${json("package.json").dependencies["etcd-on-gce"].replace("file:", "")}\n`);
    expect(tracked).toMatch(/^100755 .*\/with-warnings\.sh$/m);
    expect(git("check-ignore", "client-key.pem", "snapshot.db", "node_modules/x")).toMatch(
      /pem\n.*db\n.*x\n/,
    );
  });

  test("locks the versions that we test, and nothing that only our tests need", () => {
    const { "etcd-on-gce": _, ...dependencies } = json("package.json").dependencies;
    expect(Object.keys(dependencies)).toEqual(expect.arrayContaining(Object.keys(ours.peerDependencies)));
    expect(ours.devDependencies).toMatchObject(dependencies);

    const namesAndVersions = (lock: string) =>
      Object.entries<{ version: string }>(JSON.parse(lock).packages).map(
        ([path, { version }]) => `${path.split("node_modules/").at(-1)}@${version}`,
      );
    const tested = namesAndVersions(read("package-lock.json"));
    const locked = namesAndVersions(text("package-lock.json"));
    expect(locked.filter((one) => !tested.includes(one))).toEqual([
      "@undefined",
      `etcd-on-gce@${ours.version}`,
    ]);
    expect(locked.filter((one) => /^(jest|@swc\/core|etcd-lab)@/.test(one))).toEqual([]);
  });

  test("is an ES module", () => {
    expect(json("package.json").type).toBe("module");
  });

  test("lists no stack, and has no env file", () => {
    expect(json(LIST)).toEqual([]);
    expect(git("ls-files", "*.env")).toBe("");
  });

  test("is committed whole, whatever the user's own ignore file has", () => {
    dir = join(home, "ignored");
    mkdirSync(dir);
    git("init", "--quiet");
    writeFiles(home, { ignore: "vendor/\n*.tgz\n*.env\npackage-lock.json\n" });
    git("config", "core.excludesFile", join(home, "ignore"));
    run();
    commit({ "Pulumi.staging.env": "" });
    expect(git("status", "--porcelain", "--ignored")).toBe("");
  });

  test("can be the clone of an empty repository", () => {
    dir = join(home, "clone");
    mkdirSync(dir);
    git("init", "--quiet");
    expect(run()).toContain("npm ci");
    expect(existsSync(join(dir, "index.ts"))).toBe(true);
  });
});

describe("an upgrade", () => {
  test("from the same files changes nothing, even if the tarball is compressed differently", () => {
    const report = run(gzipSync(gunzipSync(tarball), { level: 1 }));
    expect(git("status", "--porcelain")).toBe("");
    expect(report).toContain("There are no upgrade steps.");
    expect(report).not.toContain("had been changed");
  });

  test("keeps the team's files, lists of stacks and packages, and recreates no file that they have deleted", () => {
    const manifest = json("package.json");
    const kept = {
      "index.ts": "// Ours.\n",
      "Pulumi.prod.yaml": "config: {}\n",
      "docs/operate/our-runbook.txt": "# Ours\n",
      [LIST]: '[{"stack":"prod","deploy":true}]',
      [UP]: renderUpWorkflow([{ stack: "prod", deploy: true }]),
    };
    const own = { name: "ours", scripts: { hello: "echo" }, engines: { node: ">=24" } };
    const edited = { "package.json": `\uFEFF${JSON.stringify({ ...manifest, ...own })}\r\n` };
    commit({ ...kept, ...edited }, "Pulumi.dev.yaml");

    expect(run()).not.toContain("had been changed");
    for (const [path, content] of Object.entries(kept)) expect(text(path)).toBe(content);
    expect(json("package.json")).toEqual({ ...manifest, ...own });
    expect(readdirSync(dir).filter((name) => name.startsWith("Pulumi.dev"))).toEqual([]);
  });

  test("removes each env file that names a template's project, unless its stack is in that project", () => {
    const envFile = (project: string) =>
      `export PROJECT=${project}\nexport PULUMI_BACKEND_URL="gs://$PROJECT-pulumi"\n`;
    commit({
      "Pulumi.dev.env": envFile("my-dev-project"),
      "Pulumi.dev.yaml": "config:\n  gcp:project: my-dev-project\n",
      "Pulumi.prod.env": envFile("my-prod-project"),
      "Pulumi.copy.env": Buffer.from(
        `\uFEFF${envFile('"my-prod-project"').replaceAll("\n", "\r\n")}`,
        "utf16le",
      ),
      "Pulumi.copy.yaml": "config:\n  gcp:project: acme\n",
      "Pulumi.appended.env": envFile("my-prod-project") + envFile("acme"),
      "Pulumi.real.env": `# export PROJECT=my-prod-project\n${envFile("my-prod-project-2")}`,
    });
    expect(run().match(/(?<=^Removed )\S+\.env/gm)).toEqual(["Pulumi.copy.env", "Pulumi.prod.env"]);
    expect(git("status", "--porcelain")).toBe(" D Pulumi.copy.env\n D Pulumi.prod.env\n");
  });

  test("adds no index.ts, tsconfig.json or type to a repository with index.js", () => {
    const { type: _, ...manifest } = json("package.json");
    const added = ["index.ts", "tsconfig.json"];
    const usersFiles = [
      ...json(RECORD).usersFiles.filter((path: string) => !added.includes(path)),
      "index.js",
    ];
    const kept = {
      "index.js": "module.exports = {};\n",
      "Pulumi.yaml": "name: etcd-on-gce\nmain: index.js\n",
    };
    commit({ ...kept, "package.json": JSON.stringify(manifest), ...recordWith({ usersFiles }) }, ...added);

    run();
    for (const [path, content] of Object.entries(kept)) expect(text(path)).toBe(content);
    expect(added.filter((path) => existsSync(join(dir, path)))).toEqual([]);
    expect(json("package.json")).toEqual(manifest);
  });

  test("installs the new package, removes what we have dropped, names each edit, and prints the steps", () => {
    const { ourFiles } = json(RECORD);
    const [dropped, added, script] = [
      "docs/operate/old.txt",
      "docs/operate/command-line.md",
      ".github/scripts/comment.sh",
    ];
    const [oldTarball] = readdirSync(join(dir, "vendor"));
    const before = { [script]: text(script), "UPGRADING.md": text("UPGRADING.md") };
    const oldFiles = { ...ourFiles, [added]: undefined, [dropped]: ourFiles[added] };
    commit(
      {
        ...recordWith({ version: "0.14.0", ourFiles: oldFiles }),
        [dropped]: text(added),
        [added]: "Ours.",
        [script]: "Edited.",
      },
      "UPGRADING.md",
    );

    const report = run(packageWith({ "new.js": "" }));
    expect(report.match(/^ {2}\S+ \(\w+\)$/gm)?.sort()).toEqual([
      `  ${script} (overwritten)`,
      "  UPGRADING.md (restored)",
      `  ${added} (overwritten)`,
    ]);
    expect(report.match(/^## .*/gm)).toEqual(["## 0.15.0", "## 0.16.0", "## 0.17.0"]);
    expect(text("UPGRADING.md")).toContain("- **A fork:**");
    expect(report).not.toContain("- **A fork:**");
    for (const [path, content] of Object.entries(before)) expect(text(path)).toBe(content);
    expect([existsSync(join(dir, dropped)), statSync(join(dir, script)).mode & 0o100]).toEqual([
      false,
      0o100,
    ]);
    const tarballs = readdirSync(join(dir, "vendor"));
    expect(tarballs).toEqual([expect.not.stringContaining(String(oldTarball))]);
    expect(json("package-lock.json").packages["node_modules/etcd-on-gce"].resolved).toBe(
      `file:vendor/${tarballs[0]}`,
    );
    expect(json(RECORD).version).toBe(PROGRAM_RELEASE);
  });

  describe("prints a step only if the repository's files leave it open", () => {
    const STEPS = {
      workflows: "Everyone with the workflows",
      alerts: "Everyone with alerts",
      rotation: "Everyone who has rotated the CA",
      example: "Everyone who runs `examples/control-plane`",
      route: "Everyone whose cluster does not set `sshReach`",
      ownCode: "Your own program, if it has firewall rules",
      fork: "A fork",
    };
    const prodWith = (line: string) => ({ "Pulumi.prod.yaml": `${text("Pulumi.prod.yaml")}  ${line}\n` });
    const OWN_CODE = ["example", "ownCode"];
    const UNKNOWN = ["alerts", "rotation", "example", "route", "ownCode"];

    test.each<[string, () => Record<string, string>, string[]]>([
      ["a new repository", () => ({}), []],
      ["a list of stacks", () => ({ [LIST]: '[{"stack":"prod","deploy":false}]' }), ["workflows"]],
      ["alerts", () => prodWith("etcd-on-gce:alerts: true"), ["alerts"]],
      ["alerts that are turned off", () => prodWith("etcd-on-gce:alerts: false"), []],
      ["a second CA", () => prodWith("caActive: 2"), ["rotation"]],
      ["a stack without sshReach", () => ({ "Pulumi.old.yaml": "config: {}\n" }), ["route"]],
      ["a stack of the example", () => ({ "examples/control-plane/Pulumi.dev.yaml": "" }), ["example"]],
      ["another Pulumi project", () => ({ "nodes/Pulumi.yaml": "name: nodes\n" }), OWN_CODE],
      ["SSH access for a program elsewhere", () => prodWith("exportSshAccess: true"), OWN_CODE],
      ["a stack file for --config-file", () => ({ "config/Pulumi.eu.yaml": "config: {}\n" }), UNKNOWN],
      [
        "a listed stack without a file",
        () => ({ [LIST]: '[{"stack":"eu","deploy":false}]' }),
        ["workflows", ...UNKNOWN],
      ],
      [
        "no stack file at all",
        () => {
          git("rm", "Pulumi.dev.yaml", "Pulumi.prod.yaml");
          return {};
        },
        UNKNOWN,
      ],
      ["a stack file that cannot be read", () => ({ "Pulumi.old.yaml": "<<<<<<<\n[" }), UNKNOWN],
      [
        "a program that adds arguments",
        () => ({
          "index.ts": text("index.ts").replace("stackSettings()", "{ ...stackSettings(), alerts: true }"),
        }),
        UNKNOWN,
      ],
    ])("with %s", (_, files, expected) => {
      commit({ ...recordWith({ version: "0.15.0" }), ...files() });
      const report = run();
      const printed = Object.entries(STEPS).filter(([, start]) => report.includes(`- **${start}`));
      expect(printed.map(([name]) => name)).toEqual(expected);
      expect(report).toContain("- **Scripts that run `restore`");
      expect(report).toContain("- **Everyone who has run `examples/control-plane`");
      expect(report).toContain("If you keep stacks or programs elsewhere, also read UPGRADING.md");
      expect(report).not.toContain("<!--");
    });
  });

  test("within one version prints the steps that have been added to it since", () => {
    const forEveryone = /^- .*(?<!-->)\n/m;
    const [step = "none"] = forEveryone.exec(read("UPGRADING.md")) ?? [];
    commit({ "UPGRADING.md": text("UPGRADING.md").replace(forEveryone, "") });
    const report = run();
    expect(report).toContain(
      `First run \`npm ci\` in your repository.\n\nFollow these upgrade steps:\n\n## ${PROGRAM_RELEASE}\n\n${step.slice(0, 30)}`,
    );
    expect(report.match(/^- /gm)).toHaveLength(1);
  });

  test("keeps the project's URL of the first run, and links to it", () => {
    const url = "https://example.com/first/etcd-on-gce";
    commit(recordWith({ url }), "README.md");
    run();
    expect(json(RECORD).url).toBe(url);
    expect(text("docs/README.md")).toContain(`(${url}/blob/main/CONTRIBUTING.md)`);
    expect(usersFiles({ stacks: [], url })["README.md"]).toContain(`[etcd-on-gce](${url})`);
  });

  test("names up.yml if it loses a job of the team's", () => {
    commit({ [UP]: `${text(UP)}  page:\n    runs-on: ubuntu-24.04\n` });
    expect(run()).toContain(`${UP} (overwritten)`);
  });

  test.each([
    ["never lowers one that the team has raised", "10.999.0"],
    ["leaves a provider's next major version to the team", "9.35.0"],
  ])("raises an older version of a package, and %s", (_, gcp) => {
    const [manifest, lock] = [json("package.json"), json("package-lock.json")];
    const versions = { "@pulumi/gcp": gcp, "@pulumi/tls": "5.0.1" };
    for (const [name, version] of Object.entries(versions)) {
      manifest.dependencies[name] = version;
      lock.packages[`node_modules/${name}`].version = version;
    }
    commit({ "package.json": JSON.stringify(manifest), "package-lock.json": JSON.stringify(lock) });
    run();
    const expected = { ...versions, "@pulumi/tls": ours.devDependencies["@pulumi/tls"] };
    expect(json("package.json").dependencies).toMatchObject(expected);
    for (const [name, version] of Object.entries(expected))
      expect(json("package-lock.json").packages[`node_modules/${name}`].version).toBe(version);
  });

  test("replaces a tarball that someone has tampered with, so that a reviewer sees it", () => {
    const path = `vendor/${readdirSync(join(dir, "vendor"))[0]}`;
    commit({ [path]: packageWith({ "backdoor.js": "" }) });
    expect(run()).toContain(`${path} (overwritten)`);
    expect(git("status", "--porcelain")).toBe(` M ${path}\n`);
  });

  test("changes nothing if npm fails", () => {
    const manifest = { ...json("package.json"), devDependencies: { ours: "file:missing.tgz" } };
    commit({ "package.json": JSON.stringify(manifest), "UPGRADING.md": "Edited." });
    expect(() => run()).toThrow(/npm could not write the lock file.*missing\.tgz/s);
    expect(git("status", "--porcelain")).toBe("");
  });
});

test.each<[string, () => void, RegExp]>([
  [
    "a downgrade",
    () => commit(recordWith({ version: "0.100.0" })),
    /0\.100\.0, which is newer .* revert its commit/,
  ],
  [
    "an uncommitted edit",
    () => writeFiles(dir, { "index.js": "" }),
    /has uncommitted changes.* Commit or stash/,
  ],
  ["an untracked file", () => writeFiles(dir, { "notes.md": "" }), /has uncommitted changes/],
  [
    "a folder without Git",
    () => rmSync(join(dir, ".git"), { recursive: true }),
    /no Git history.* Commit its files/s,
  ],
  [
    "a repository without a list of stacks",
    () => commit({}, LIST),
    /no .github\/stacks.json.*"deploy": true.* write \[\]/,
  ],
  ["a folder that it did not write", () => commit({}, RECORD), /did not write it.* new or empty folder/],
  [
    "a record that lists a file elsewhere",
    () => commit(recordWith({ ourFiles: { "../first/index.js": "" } })),
    /not valid/,
  ],
  ["a record that is not JSON", () => commit({ [RECORD]: "<<<<<<<" }), /cannot read .*\.etcd-on-gce\.json/],
  ["a file", () => (dir = join(dir, "index.ts")), /is not a folder/],
  ["a folder in the clone", () => (dir = join(ROOT, "mine")), /is inside this clone/],
])("%s is refused before the package is built", (_, prepare, message) => {
  prepare();
  const pack = jest.fn(() => tarball);
  expect(() => writeRepository(dir, pack)).toThrow(message);
  expect(pack).not.toHaveBeenCalled();
});
