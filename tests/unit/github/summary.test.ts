import { spawnSync } from "node:child_process";
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { needs } from "../../needs.ts";
import { changes, preview, stack, step } from "../cli/guard/steps.ts";
import { QUICK_NPX, ROOT, read } from "../repository.ts";

const { test } = needs("Linux", "jq");

type Steps = readonly { readonly run?: string }[];
const stepsOf = (workflow: string) =>
  Object.values(
    (parse(read(`.github/workflows/${workflow}`)) as { jobs: Record<string, { steps: Steps }> }).jobs,
  )
    .flatMap(({ steps }) => steps)
    .flatMap(({ run }) => (run ? [run] : []));
const stepOf = (workflow: string, part: string) =>
  stepsOf(workflow).find((run) => run.includes(part)) as string;

const PULL = JSON.stringify({
  number: 7,
  body: "etcd-guard-allow: lab open-to-world:etcd-network-ssh:22@0.0.0.0/0",
});

const CHECKED =
  "Commit [0123456](https://github.com/us/etcd/commit/0123456789), checked by " +
  "[this run](https://github.com/us/etcd/actions/runs/100). Later commits are not covered.";

let directory: string;
const file = (name: string) => join(directory, name);
const text = (name: string) => (existsSync(file(name)) ? readFileSync(file(name), "utf8") : "");
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "summary-"));
  // The fake gh answers from files and records what it is asked to post. The preview already exists.
  const gh = `#!/bin/sh
for arg; do case "$arg" in body=@*) cp "\${arg#body=@}" "${directory}/posted" ;; esac; done
case "$*" in
*--method*) ;;
*/comments) echo "[]" ;;
*) cat "${directory}/pull" ;;
esac\n`;
  for (const [name, script] of [
    ["gh", gh],
    ["npx", QUICK_NPX],
    ["pulumi", `#!/bin/sh\ncat "${directory}/recorded"\n`],
  ] as const) {
    writeFileSync(file(name), script);
    chmodSync(file(name), 0o755);
  }
  writeFileSync(file("pull"), PULL);
});
afterEach(() => rmSync(directory, { recursive: true }));

function run(script: string) {
  return spawnSync("bash", ["--noprofile", "--norc", "-eo", "pipefail", "-c", script], {
    cwd: ROOT,
    encoding: "utf8",
    env: {
      ...process.env,
      PATH: `${directory}:${process.env.PATH}`,
      RUNNER_TEMP: directory,
      GITHUB_STEP_SUMMARY: file("summary"),
      GITHUB_REPOSITORY: "us/etcd",
      GITHUB_EVENT_NAME: "push",
      GITHUB_SHA: "c",
      GITHUB_SERVER_URL: "https://github.com",
      GITHUB_RUN_ID: "100",
      GITHUB_WORKSPACE: ROOT,
      HEAD_SHA: "0123456789",
      PULL_REQUEST: "7",
      STACK: "lab",
    },
  });
}

test("in a job, the guard links the manual's pages", () => {
  writeFileSync(file("preview.json"), JSON.stringify(preview([stack()], changes("docs/operate/backup.md"))));
  run(stepOf("preview.yml", "guard --stack"));
  expect(text("comment.md")).toContain("(https://github.com/us/etcd/blob/c/docs/operate/backup.md)");
});

/** Each case has a recorded preview, or invalid input, and the guard's exit code. */
test.each([
  ["open-to-world.json", 0, "Allowed by `open-to-world:"],
  ["data-disk-replaced.json", 1, "etcd-guard-allow: lab data-disk-replaced:controller-0"],
  [undefined, 2, "**Nothing was judged: the input is empty"],
])(
  "for %s, both summaries are identical, and the comment adds its commit and run",
  (recorded, code, part) => {
    if (recorded) copyFileSync(join(ROOT, "tests/previews", recorded), file("preview.json"));
    else writeFileSync(file("preview.json"), "");
    copyFileSync(file("preview.json"), file("recorded"));

    expect(run(stepOf("preview.yml", "guard --stack"))).toMatchObject({ status: code });
    const summary = text("summary");
    expect(summary).toContain("### etcd preview guard: `lab`");
    expect(summary).toContain(part);
    run(stepOf("preview.yml", "comment.sh"));
    expect(text("posted")).toBe(summary.replace("`lab`\n", `$&\n${CHECKED}\n`));

    rmSync(file("summary"));
    const up = run(stepOf("up-stack.yml", "guard --stack"));
    expect([up.status, up.stdout]).toEqual([code, summary]);
    expect(text("summary")).toBe(summary);
  },
);

describe("the deployment's summary", () => {
  const SECRET = "hunter2-planted";
  const CLUSTER = "urn:pulumi:lab::etcd-on-gce::etcd-on-gce:index:EtcdCluster::etcd";
  const COMMAND = step("update", "command", "member-0-converge").urn;
  const VM = step("update", "vm", "controller-0").urn;
  const phaseWarning = (warning: string) =>
    `etcd-node: controller-0: converge: WARNING at 2026-01-31T12:00:00Z: ${warning}`;
  const event = (severity: string, urn: string | undefined, message: string) =>
    JSON.stringify({ diagnosticEvent: { urn, prefix: `${severity}: `, message: `${message}\n`, severity } });
  const fake = (name: string, script: string) =>
    writeFileSync(file(name), `#!/bin/bash\n${script}\n`, { mode: 0o755 });

  /** Like the engine, this fake has the flag only among its debug commands, and opens the log for reading too. */
  function up(exitCode: number, ...events: string[]) {
    writeFileSync(file("events"), `${events.join("\n")}\n`);
    fake(
      "pulumi",
      `echo Updating
      while (($#)); do
        if [[ $1 == --event-log ]]; then
          [[ $PULUMI_DEBUG_COMMANDS == true ]] || exit 99
          timeout 60 cat "${file("events")}" 1<>"$2" || exit 98
          [[ -p $2 ]] || echo "the events, which hold secrets, are in a file"
        fi
        shift
      done
      exit ${exitCode}`,
    );
    return run(stepOf("up-stack.yml", "pulumi up"));
  }

  test.each([0, 255])("has only the program's warnings if `up` exits with code %i", (status) => {
    const ran = up(
      status,
      event("warning", CLUSTER, "the first backup failed"),
      ...[VM, COMMAND, undefined].map((urn) => event("warning", urn, SECRET)),
      event("debug", CLUSTER, SECRET),
      event("error", VM, phaseWarning(SECRET)),
      event("error", COMMAND, `running "${SECRET}":\n${phaseWarning("its data was archived")}\n${SECRET}`),
      event("debug", undefined, SECRET).slice(0, -5),
    );
    expect(ran).toMatchObject({ status, stdout: "Updating\n", stderr: "" });
    expect(text("summary")).toMatch(
      /^\n### Warnings.*\n\n```text\nthe first backup failed\n.*its data was archived\n```\n$/,
    );
  });

  test("gets nothing from an `up` without warnings, or one that never starts", () => {
    expect(up(0, event("info", CLUSTER, "progress")).status).toBe(0);
    fake("pulumi", "exit 7");
    expect(run(stepOf("up-stack.yml", "pulumi up")).status).toBe(7);
    expect(text("summary")).toBe("");
  });

  test("keeps a warning inside its fence", () => {
    up(0, event("warning", CLUSTER, "````\n# Safe"));
    expect(text("summary")).toContain("\n`````text\n````\n# Safe\n`````\n");
  });

  test.each([
    ["crashes", "exit 1"],
    [
      "is killed",
      `exec "${process.execPath}" -e 'process.stdin.on("data", () => process.kill(process.pid, 9))'`,
    ],
  ])("cannot block or fail `up` if the events' reader %s", (_, reader) => {
    fake("node", reader);
    expect(up(0, event("debug", undefined, "x".repeat(2_000_000))).status).toBe(0);
    expect(text("summary")).toContain("could not be collected");
  });

  test.each([
    ["up-stack.yml", 0],
    ["up-stack.yml", 1],
    ["nightly.yml", 1],
  ])("in %s has the report of a `verify` that exits with code %i", (workflow, status) => {
    const report = "✓ members\r```\n<h1>backups</h1>";
    fake("npx", `echo '${report}'; exit ${status}`);
    fake("gh", "echo 0");
    expect(run(stepOf(workflow, "etcd-on-gce verify"))).toMatchObject({ status, stdout: `${report}\n` });
    expect(text("summary")).toContain(["````text", report, "````"].join("\n"));
  });
});
