import { spawnSync } from "node:child_process";
import { mkdtempDisposableSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { preview as command, healthWarnings, runPreview } from "../../../../cli/commands/preview.ts";
import { readStackExport } from "../../../../core/stackExport.ts";
import { ROOT } from "../../repository.ts";
import { changes, preview, refusal, stack, step } from "../guard/steps.ts";
import { NO_QUORUM, STOPPED } from "../health/evidence.ts";
import { stackExport } from "../verify/cluster.ts";
import { resource } from "../verify/computeResources.ts";
import { type FakeMember, fakeControllers } from "./fakeControllers.ts";

async function run(args: string[], printed: string | undefined, isColoured = false) {
  const said = { out: "", err: "", asked: [] as readonly string[] };
  const [options, [pulumiOptions]] = command.parse(args);
  const code = await runPreview(options, pulumiOptions, {
    pulumi: async (given) => {
      said.asked = given;
      return printed;
    },
    out: (text) => {
      said.out += text;
    },
    err: (text) => {
      said.err += text;
    },
    isColoured,
  });
  return { code, ...said };
}

const safe = JSON.stringify(preview([stack()], changes("quota: members restart")));
const unsafe = JSON.stringify(preview([stack(), step("replace", "disk", "controller-1-data")]));

test("passes every flag that is not the guard's to pulumi preview", async () => {
  const { asked, code } = await run(
    ["--stack", "prod", "--allow", "data-disk-replaced:controller-1", "-c", "a=b"],
    unsafe,
  );
  expect(asked).toEqual(["preview", "--json", "--non-interactive", "--stack", "prod", "-c", "a=b"]);
  expect(code).toBe(0);
  expect((await run(["--allow=data-disk-replaced:controller-1"], unsafe)).code).toBe(0);
  expect((await run([], unsafe)).code).toBe(1);
});

test("shows the program's plan", async () => {
  expect(await run([], safe)).toMatchObject({
    code: 0,
    err: "",
    out: expect.stringContaining("✓ Safe: nothing changes.\nWhat this run does to the cluster:\n  - quota"),
  });
});

test("a refusal is printed once", async () => {
  expect(await run([], JSON.stringify(preview([stack()], refusal("no way"))))).toMatchObject({
    code: 1,
    err: "",
    out: expect.stringContaining("\nno way\n"),
  });
});

test("a program that cannot start makes the preview incomplete, and its error is shown", async () => {
  const diagnostics = [{ severity: "error", message: "error: Cannot read file 'missing.json'.\n" }];
  expect(await run(["--stack", "dev"], JSON.stringify({ config: {}, diagnostics }))).toMatchObject({
    code: 2,
    err: "error: Cannot read file 'missing.json'.\n",
    out: expect.stringContaining("guard: dev\n! Incomplete: the preview itself failed"),
  });
});

test("colours appear only on a terminal, and do not change the text", async () => {
  const coloured = (await run([], unsafe, true)).out;
  expect(coloured).toContain("\x1b[1m\x1b[31m✗ Unsafe: ");
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the test looks for escape sequences
  expect(coloured.replace(/\x1b\[[\d;]+m/g, "")).toBe((await run([], unsafe)).out);
});

test("an unexpected error makes the verdict incomplete, and is not quoted", async () => {
  let err = "";
  const code = await runPreview({}, [], {
    pulumi: async () => safe,
    out: () => {
      throw new Error("key: abc");
    },
    err: (text) => {
      err += text;
    },
    isColoured: false,
  });
  expect({ code, err }).toEqual({ code: 2, err: "etcd preview guard: unexpected error\n" });
});

test("an error in the preview is shown, and the verdict is incomplete", async () => {
  const json = JSON.parse(safe) as object;
  const { code, out, err } = await run(
    [],
    JSON.stringify({ ...json, diagnostics: [{ severity: "error", message: "bad\x1b quota" }] }),
  );
  expect(code).toBe(2);
  expect(err).toBe("bad? quota\n");
  expect(out).toContain("! Incomplete");
});

test.each([
  [undefined, "there is no `pulumi` on the PATH"],
  ["", "Pulumi printed no preview"],
  ["error: no stack", "Pulumi printed no preview"],
  ["{}", "neither steps nor a changeSummary"],
])("output that is not a preview exits with code 2: %j", async (printed, problem) => {
  expect(await run([], printed)).toMatchObject({ code: 2, out: "", err: expect.stringContaining(problem) });
});

describe("the warnings after the verdict", () => {
  const state = readStackExport(JSON.stringify(stackExport(3)));
  const disk = resource("gcp:compute:Disk", "controller-1-data", {}, { project: "p", zone: "us-west1-b" });
  const read = jest.fn(async (path: string) => (path.includes("/disks/") ? {} : { status: "TERMINATED" }));
  beforeEach(() => read.mockClear());

  async function warningsFor(...members: FakeMember[]) {
    const text = await healthWarnings({ stack: "prod" }, () => ({
      state: [...state, disk],
      controllers: fakeControllers([], ...members),
      google: { read, storage: { list: async () => [] } },
    }));
    return text.split("\n").slice(0, -1);
  }

  test("name a nearly full database as status does, and leave out reminders", async () => {
    expect(await warningsFor({ sizeBytes: 2 ** 28 }, {}, { sizeBytes: 0.9 * 2 ** 31 })).toEqual([
      expect.stringMatching(
        /^! The database on controller-2 is at 90% of its quota\. Run `.* defrag --stack prod`/,
      ),
    ]);
  });

  test("name the outage, and each member that is stopped", async () => {
    expect(await warningsFor(NO_QUORUM, STOPPED, STOPPED)).toEqual([
      expect.stringMatching(/^! A quorum needs 2 of the 3 members\./),
      expect.stringMatching(/^! etcd on controller-1 is stopped\..* --stack prod/),
      expect.stringMatching(/^! etcd on controller-2 is stopped\..* --stack prod/),
    ]);
  });

  test("say why one controller does not answer while the others do", async () => {
    expect(await warningsFor({}, "lost", {})).toEqual([
      expect.stringMatching(/^! The VM of controller-1 is not running.* instances start controller-1 /),
    ]);
  });

  test("are empty for a stack that has no cluster yet", async () => {
    const google = { read, storage: { list: async () => [] } };
    expect(await healthWarnings({}, () => ({ state: [], controllers: [], google }))).toBe("");
  });

  test("are empty for a healthy cluster, and Google is not asked", async () => {
    expect(await warningsFor({}, {}, {})).toEqual([]);
    expect(read).not.toHaveBeenCalled();
  });
});

test("the command runs the Pulumi on the PATH", () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), "etcd-preview-"));
  const script = `#!/bin/sh\necho "asked: $*" >&2\ncat <<'END'\n${unsafe}\nEND\n`;
  writeFileSync(join(dir.path, "pulumi"), script, { mode: 0o755 });
  const env = { ...process.env, PATH: `${dir.path}:${process.env.PATH}` };
  const args = ["cli/bin.js", "preview", "--stack", "prod"];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: ROOT, encoding: "utf8", env });
  expect(stderr).toContain("asked: preview --json --non-interactive --stack prod");
  expect(stdout).toContain("✗ Unsafe: ");
  expect(status).toBe(1);
});

describe("every look at the state, as for the health warnings, is at the stack that Pulumi previews", () => {
  const dir = mkdtempSync(join(tmpdir(), "etcd-preview-"));
  const log = join(dir, "asked");
  afterEach(() => jest.restoreAllMocks());
  afterAll(() => rmSync(dir, { recursive: true }));

  test.each([
    [["--", "--stack", "other"], "--stack other"],
    [["--stack", "dev", "--", "-s", "other"], "--stack other"],
    [["--", "-s=other"], "--stack other"],
    [["--stack", "dev", "--", "-C=."], "--cwd . --stack dev"],
    [["--stack", "dev", "-capp:size=3"], "--stack dev"],
    [["--stack", "dev", "--", "-m", "-sooner"], "--stack dev"],
  ])("%j", async (args, flags) => {
    writeFileSync(log, "");
    const script = `#!/bin/sh\necho "$*" >>"$ASKED"\ncat <<'END'\n${safe}\nEND\n`;
    writeFileSync(join(dir, "pulumi"), script, { mode: 0o755 });
    jest.replaceProperty(process, "env", { ...process.env, PATH: `${dir}:${process.env.PATH}`, ASKED: log });
    jest.spyOn(process.stdout, "write").mockReturnValue(true);
    expect(await command.run(args)).toBe(0);
    expect(readFileSync(log, "utf8").match(/^stack export.*/gm)).toEqual([
      `stack export --non-interactive ${flags}`,
      `stack export --show-secrets --non-interactive ${flags}`,
    ]);
  });
});
