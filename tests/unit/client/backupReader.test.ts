import { spawn } from "node:child_process";
import { once } from "node:events";
import { PassThrough, Readable, Writable } from "node:stream";
import { buffer, text } from "node:stream/consumers";
import { startReader } from "../../../client/backupReader.ts";
import type { Access } from "../../../client/ssh/access.ts";
import { runSsh } from "../../../client/ssh/client.ts";
import { OUTPUT_BEGINS } from "../../../client/ssh/loginOutput.ts";
import { needs } from "../../needs.ts";

// A local shell stands in for ssh, and runs the remote command without sudo.

jest.mock("../../../client/ssh/client");
const { test } = needs("Linux");

beforeEach(() =>
  jest.mocked(runSsh).mockImplementation(async (_access, [command = ""], _stdio, started) => {
    const shell = spawn("bash", ["-c", `printf Welcome; exec ${command.replace(/^sudo /, "")}`]);
    started?.(shell);
    return (await once(shell, "close"))[0] ?? 255;
  }),
);

function start(script: string, stdin?: Readable, stdout: Writable = new PassThrough()) {
  const stderr = new PassThrough();
  const reader = startReader({} as Access, `source <(cat); exit\n${script}\n`, { stdin, stdout, stderr });
  return { reader, stderr };
}

test("etcdctl's input, output, errors and exit code pass through unchanged", async () => {
  const [bytes, stdout] = [Buffer.from(Array.from({ length: 256 }, (_, byte) => byte)), new PassThrough()];
  const script = `echo é >&2; echo ${OUTPUT_BEGINS}cat <&3; echo late >&2; exit 3`;
  const { reader, stderr } = start(script, Readable.from([bytes]), stdout);
  expect(await (await reader).exitCode).toBe(3);
  expect([await buffer(stdout.end()), await text(stderr.end())]).toEqual([bytes, "é\nlate\n"]);
});

test("an etcdctl that prints nothing has still started", async () => {
  expect(await (await start(`echo ${OUTPUT_BEGINS}`).reader).exitCode).toBe(0);
});

test("a failure before etcdctl starts leaves the streams for another attempt", async () => {
  const [stdin, stdout] = [Readable.from(["input"]), new PassThrough()];
  const { reader } = start(
    "echo 'etcd-node: host: ERROR BOOT_DISK_FULL: no room' >&2; exit 1",
    stdin,
    stdout,
  );
  await expect(reader).rejects.toMatchObject({ code: "BOOT_DISK_FULL" });
  expect([await text(stdin), await text(stdout.end())]).toEqual(["input", ""]);
});

test("a closed stdout, as after `| head`, ends the connection", async () => {
  const closed = new Writable({ write: (chunk, _, done) => done(chunk.length ? new Error("EPIPE") : null) });
  const { reader } = start(`echo ${OUTPUT_BEGINS}timeout 20 yes`, undefined, closed);
  expect(await (await reader).exitCode).toBe(141);
});
