import { once } from "node:events";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { execa } from "execa";
import { needs } from "../../needs.ts";
import { ROOT } from "../repository.ts";
import { sshKeyPair } from "./keys.ts";

const { test } = needs("ssh");

/** Loads the key on stdin into an agent, and prints the agent's socket. With `wait`, it then keeps the agent. */
const OWNER = `
const key = require("node:fs").readFileSync(0, "utf8");
require("./client/ssh/agent.ts").withAgent(key, async ({ socket }) => {
  console.log(socket);
  if (process.argv[1] === "wait") await require("node:timers/promises").setTimeout(600_000);
}).catch((error) => console.log(error.kind, error.message));`;

const scratch = mkdtempSync(join(tmpdir(), "agent-test-"));
afterAll(() => rmSync(scratch, { recursive: true }));

function owner(mode: "wait" | "exit", env: NodeJS.ProcessEnv = {}) {
  const options = { cwd: ROOT, env, input: sshKeyPair().private, reject: false };
  return execa(process.execPath, ["-e", OWNER, mode], options);
}

function processesNaming(path: string): string[] {
  return readdirSync("/proc").filter((pid) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, "utf8").includes(path);
    } catch {
      return false;
    }
  });
}

needs("Linux", "ssh").test.each([
  ["SIGTERM", { exitCode: 143 }],
  ["SIGKILL", { signal: "SIGKILL" }],
] as const)("neither the agent nor its directory outlives a process that gets %s", async (signal, ending) => {
  const running = owner("wait");
  const socket = String(await once(running.stdout as NodeJS.ReadableStream, "data")).trim();
  expect(processesNaming(socket)).toHaveLength(1);
  running.kill(signal);
  expect(await running).toMatchObject(ending);
  const left = () => [...processesNaming(socket), ...[dirname(socket)].filter(existsSync)];
  for (let tries = 0; tries < 1_200 && left().length > 0; tries++) await sleep(50);
  expect(left()).toEqual([]);
});

test.each([
  ["is too long for a socket", "x".repeat(98)],
  ["has characters that ssh would interpret", "my %h files"],
])("it works when TMPDIR %s", async (_, name) => {
  mkdirSync(join(scratch, name));
  const { stdout } = await owner("exit", { TMPDIR: join(scratch, name), TSX_DISABLE_CACHE: "1" });
  expect(stdout).toMatch(/^\/tmp\/etcd-ssh-\w+\/agent$/);
});

test("the error of an agent that does not start is shown", async () => {
  writeFileSync(join(scratch, "ssh-agent"), "#!/bin/sh\necho 'bind: No space left' >&2\n", { mode: 0o755 });
  const { stdout } = await owner("exit", { PATH: `${scratch}:${process.env.PATH}` });
  expect(stdout).toBe("local ssh-agent failed on this machine: bind: No space left");
});

test("the key is added only once the agent listens, although its socket exists before that", async () => {
  const bin = join(scratch, "slow");
  mkdirSync(bin);
  // This wrapper puts a regular file at the socket's path, its last argument, before it starts the real agent. Like a
  // socket on which nobody listens yet, that file refuses connections.
  const slowAgent = `#!/bin/sh
for socket; do :; done
touch "$socket" && sleep 1 && rm "$socket" && PATH=\${PATH#*:} exec ssh-agent "$@"
`;
  writeFileSync(join(bin, "ssh-agent"), slowAgent, { mode: 0o755 });
  const { stdout } = await owner("exit", { PATH: `${bin}:${process.env.PATH}` });
  expect(stdout).toMatch(/\/etcd-ssh-\w+\/agent$/);
});
