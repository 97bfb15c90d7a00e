import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Readable } from "node:stream";
import { execa } from "execa";
import { needs } from "../../../needs.ts";
import { ROOT } from "../../repository.ts";

const TOOL = [process.execPath, join(import.meta.dirname, "tool.ts")];
const directory = mkdtempSync(join(tmpdir(), "etcd-output-"));
const file = join(directory, "last-step");
const options = { cwd: ROOT, env: { PATH: `${directory}:${process.env.PATH}` }, reject: false };

beforeEach(() => writeFileSync(file, "not done"));
afterAll(() => rmSync(directory, { recursive: true }));

const lastStep = () => readFileSync(file, "utf8");
const run = (args: string[], redirection = "") =>
  execa(
    "bash",
    ["--norc", "-c", `set -o pipefail; exec "$@" ${redirection}`, "bash", ...TOOL, ...args],
    options,
  );
const install = (program: string, script: string) =>
  writeFileSync(join(directory, program), `#!/bin/sh\n${script}\n`, { mode: 0o755 });

describe("when a pipe closes", () => {
  test("a command finishes its work, and keeps its exit code", async () => {
    const { exitCode } = await run(["work", file], "2>&1 | head -n 1");
    expect([lastStep(), exitCode]).toEqual(["done", 0]);
  });

  test("by the same Ctrl-C that interrupts a restore, the restore cleans up", async () => {
    const tool = run(["like-restore", file], "2>&1");
    const pipe = tool.stdout as Readable;
    await once(pipe, "data");
    await once(pipe.destroy(), "close");
    tool.kill("SIGINT");
    const [exitCode] = await once(tool.nodeChildProcess, "exit");
    expect([lastStep(), exitCode]).toEqual(["done", 130]);
  });

  test("Pulumi finishes its preview", async () => {
    // This is more than a pipe can hold, so Pulumi is still writing when the reader exits.
    install("pulumi", `[ "$1" != preview ] || printf '%0200000d' 0 >&2\ncat tests/previews/nothing.json`);
    expect((await run(["preview"], "2>&1 | true")).exitCode).toBe(0);
  });
});

needs("Linux", "python3").test.each([
  ["like-restore", "foreground", 129],
  ["hung-up-twice", "foreground", 129],
  ["like-selftest", "foreground", 130],
  ["like-defrag", "foreground", 129],
  ["question", "foreground", 129],
  ["question", "disowned", 1],
  ["work", "disowned", 0],
])("when the terminal closes, %s (%s) cleans up and exits with code %i", async (name, job, exitCode) => {
  const terminal = [join(import.meta.dirname, "closing_terminal.py"), job];
  const { stdout } = await execa("python3", [...terminal, ...TOOL, name, file], options);
  expect([lastStep(), stdout]).toEqual(["done", String(exitCode)]);
});

needs("Linux").test.each([
  [">/dev/full", 0, 2, 1],
  [">/dev/full", 1, 2, 1],
  [">/dev/full 2>&1", 3, 3, 0],
  ["2>/dev/full", 0, 2, 0],
])("with %s, a command finishes, and exit code %i becomes %i", async (redirection, own, code, errors) => {
  const { exitCode, stderr } = await run(["work", file, String(own)], redirection);
  expect([lastStep(), exitCode]).toEqual(["done", code]);
  expect(stderr.match(/^error: cannot write the output: ENOSPC/gm) ?? []).toHaveLength(errors);
});

needs("Linux", "ssh").describe("logs --follow", () => {
  beforeAll(async () => {
    const key = join(directory, "key");
    await execa("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]);
    const resource = (type: string, name: string, outputs: object) => ({
      urn: `urn:pulumi:dev::etcd-on-gce::${type}::${name}`,
      type,
      outputs,
    });
    const keyType = "tls:index/privateKey:PrivateKey";
    const resources = [
      resource(keyType, "etcd-deploy-key", { privateKeyOpenssh: readFileSync(key, "utf8") }),
      resource(keyType, "controller-0-host-key", { publicKeyOpenssh: "ssh-ed25519 AAAA1" }),
      resource("gcp:compute/instance:Instance", "controller-0", {
        name: "controller-0",
        networkInterfaces: [{ networkIp: "127.0.0.1" }],
      }),
    ];
    install("pulumi", `cat <<'END'\n${JSON.stringify({ version: 3, deployment: { resources } })}\nEND`);
    const line = "2020-01-01T00:00:00.000000+0000 controller-0 etcd[1]: line $((n += 1))";
    install("ssh", `case "$*" in *--follow*) while echo "${line}"; do sleep 0.1; done ;; esac`);
  });

  test.each([
    ["| head -n 1", 0, "line 1"],
    [">/dev/full", 2, "ENOSPC"],
  ])("%s ends, with exit code %i", async (redirection, code, text) => {
    const { exitCode, stdout, stderr } = await run(["logs", "--follow", "--inside"], redirection);
    expect([exitCode, stdout + stderr]).toEqual([code, expect.stringContaining(text)]);
  });
});
