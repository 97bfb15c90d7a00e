import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { etcdctl } from "../../../../cli/commands/etcdctl.ts";
import { sshSession } from "../../../../cli/ssh/session.ts";

// Runs the command that the tool sends to a controller, with stand-ins for sshd, sudo and etcdctl.

jest.mock("../../../../cli/ssh/session");

/** Like sshd without a terminal, it starts a shell in a session of its own, and sends no signal when it exits. */
const SSHD = `require("node:child_process")
  .spawn("bash", ["--norc", "-c", process.argv[1]], { detached: true, stdio: "inherit" })
  .on("exit", (code) => process.exit(code))`;

const bin = mkdtempSync(join(tmpdir(), "etcdctl-"));
afterAll(() => rmSync(bin, { recursive: true }));

async function session(etcdctlScript: string, ...words: string[]) {
  writeFileSync(join(bin, "sudo"), '#!/bin/sh\nexec "$@"\n', { mode: 0o755 });
  writeFileSync(join(bin, "etcdctl"), `#!/bin/sh\nshift 4\n${etcdctlScript}\n`, { mode: 0o755 });
  await etcdctl.run(words);
  const [, , [command = ""] = []] = jest.mocked(sshSession).mock.lastCall ?? [];
  return spawn(process.execPath, ["-e", SSHD, command.replace("PATH=", `PATH='${bin}':`)], {
    env: { PATH: `${bin}:${process.env.PATH}` },
  });
}

test("etcdctl, and a command that it runs, end when the connection does", async () => {
  const sshd = await session(
    '(echo locked; sleep 30; echo "still running"); echo "still running"',
    "lock",
    "name",
  );
  await once(sshd.stdout, "readable");
  const output = text(sshd.stdout);
  sshd.kill();
  expect(await output).toBe("locked\n");
});

test("while the connection lasts, etcdctl has its arguments, input, output and exit code", async () => {
  const sshd = await session('sleep 1.5; printf "%s|" "$@"; cat; echo error >&2; exit 3', "put", "a $b");
  sshd.stdin.end("input");
  expect(await Promise.all([text(sshd.stdout), text(sshd.stderr), once(sshd, "exit")])).toEqual([
    "put|a $b|input",
    "error\n",
    [3, null],
  ]);
});
