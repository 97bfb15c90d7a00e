import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs } from "../../../tests/needs.ts";
import { misbehaving } from "./harness/misbehaving.ts";
import { Provider } from "./harness/provider.ts";
import { freePort, SSHD_NEEDS, type SshServer, startSshServer } from "./harness/sshServer.ts";
import type { WireMap } from "./harness/wire.ts";

const { test } = needs(...SSHD_NEEDS);

/*
 * How the command plugin connects, against a real sshd and against servers that misbehave. Operators see these
 * messages, and docs/operate/troubleshooting.md lists them.
 * https://github.com/pulumi/pulumi-command/blob/v1.2.1/provider/pkg/provider/remote/connection.go
 */
const COMMAND = "command:remote:Command";

const command = Provider.start("command");
let server: SshServer;
let closedPort: number;

beforeAll(async () => {
  server = await startSshServer();
  closedPort = await freePort();
});
afterAll(() => server?.stop());

const make = (connection: WireMap, create = "echo in") => command.make(COMMAND, { connection, create });

test("it connects through a proxy that has a different type of host key pinned", async () => {
  const proxy = server.connection({ hostKey: server.hostKeys.ecdsa });
  expect((await make(server.connection({ proxy }))).outputs.stdout).toBe("in");
});

const MISMATCH = "ssh: handshake failed: ssh: host key mismatch";
const refused: [title: string, connection: () => WireMap, message: () => string][] = [
  [
    "another host key, after retries too",
    () => server.connection({ hostKey: server.otherHostKey, dialErrorLimit: 2 }),
    () => `after 2 failed attempts: ${MISMATCH}`,
  ],
  [
    "a refused port",
    () => server.connection({ port: closedPort, dialErrorLimit: 1 }),
    () => `after 1 failed attempts: dial tcp 127.0.0.1:${closedPort}: connect: connection refused`,
  ],
  [
    "another user key",
    () => server.connection({ privateKey: server.otherPrivateKey }),
    () =>
      "after 0 failed attempts: ssh: handshake failed: ssh: unable to authenticate, attempted methods [none publickey], " +
      "no supported methods remain",
  ],
  [
    "the proxy's host key",
    () => server.connection({ proxy: server.connection({ hostKey: server.otherHostKey }) }),
    () => `proxy: after 0 failed attempts: ${MISMATCH}`,
  ],
  [
    "a port that the proxy can't reach",
    () => server.connection({ port: closedPort, dialErrorLimit: 1, proxy: server.connection() }),
    () => "proxy: after 1 failed attempts: ssh: rejected: connect failed (Connection refused)",
  ],
  [
    "another host key behind the proxy",
    () => server.connection({ hostKey: server.otherHostKey, proxy: server.connection() }),
    () => `proxy: after 0 failed attempts: ${MISMATCH}`,
  ],
];
test.each(refused)("it fails for %s", async (_, connection, message) => {
  await expect(make(connection())).rejects.toThrow(new Error(message()));
});

test("it retries dialErrorLimit times, with growing delays", async () => {
  const broken = await misbehaving((socket) => socket.end());
  const started = Date.now();
  await expect(make(server.connection({ port: broken.port, dialErrorLimit: 4 }))).rejects.toThrow(
    new Error("after 4 failed attempts: ssh: handshake failed: EOF"),
  );
  expect(broken.dials()).toBe(5);
  expect(Date.now() - started).toBeGreaterThanOrEqual(812);
  await broken.stop();
});

test("perDialTimeout covers only the TCP connection, so it waits for a silent server", async () => {
  const silent = await misbehaving(() => undefined);
  const connection = server.connection({ port: silent.port, perDialTimeout: 1, dialErrorLimit: 0 });
  const made = command.make(COMMAND, { connection, create: "true" }).then(
    () => "settled",
    () => "settled",
  );
  expect(await Promise.race([made, sleep(2_500).then(() => "waiting")])).toBe("waiting");
  await silent.stop();
  await made;
});

test("a connection that drops during a command is reported differently from a failed command", async () => {
  await expect(make(server.connection(), "kill -9 $PPID")).rejects.toThrow(
    /^wait: remote command exited without exit status or exit signal/,
  );
});

test("cancel stops connection attempts, but not a running command", async () => {
  const own = Provider.start("command");
  const broken = await misbehaving((socket) => socket.end());
  const endless = server.connection({ port: broken.port, dialErrorLimit: -1 });
  const dialling = expect(own.make(COMMAND, { connection: endless, create: "true" })).rejects.toThrow(
    new Error("context canceled"),
  );
  const dir = mkdtempSync(join(tmpdir(), "cancel-"));
  const create = `touch ${dir}/started; while [ -d ${dir} ] && [ ! -e ${dir}/go ]; do sleep 0.05; done; echo done`;
  const running = own.make(COMMAND, { connection: server.connection(), create });
  while (!existsSync(join(dir, "started")) || broken.dials() === 0) await sleep(20);
  own.cancel();
  await dialling;
  writeFileSync(join(dir, "go"), "");
  expect((await running).outputs.stdout).toBe("done");
  rmSync(dir, { recursive: true });
  await broken.stop();
});

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
