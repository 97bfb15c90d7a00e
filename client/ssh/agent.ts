import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ControllerError } from "../errors.ts";
import { withCleanUp } from "../interruption.ts";
import { runProgram } from "../runProgram.ts";

const START_LIMIT_MS = 60_000;
/** A socket's path is limited to 104 bytes on macOS. This leaves room for `/etcd-ssh-XXXXXX/agent`. */
const MAX_TMPDIR_CHARS = 80;

/**
 * Runs the agent until stdin closes. The kernel closes it when this process ends in any way, so the key does not outlive
 * even a SIGKILL. Only the agent keeps stderr open, so the end of stderr means that the agent has exited.
 */
const SUPERVISOR = `ssh-agent -D -a "$1/agent" & exec >/dev/null 2>&1; read -r _; kill $!; rm -rf "$1"`;

/** A private ssh-agent, and a directory for the session's other files. Only this user can use either. */
export interface Agent {
  readonly socket: string;
  readonly directory: string;
}

/** Holds a private key in a new ssh-agent until `use` finishes, so that the key is never written to a file. */
export function withAgent<T>(privateKey: string, use: (agent: Agent) => Promise<T>): Promise<T> {
  const directory = mkdtempSync(join(socketParent(), "etcd-ssh-"));
  const socket = join(directory, "agent");
  // In its own process group, the supervisor survives a signal to this process's group, and can still clean up.
  const supervisor = spawn("/bin/sh", ["-c", SUPERVISOR, "sh", directory], {
    detached: true,
    stdio: "pipe",
  });
  let stderr = "";
  supervisor.on("error", (error) => (stderr += error.message));
  supervisor.stderr.on("data", (text: Buffer) => (stderr += text));
  // The socket exists a moment before it accepts connections. The agent prints its address only after that.
  let isListening = false;
  supervisor.stdout.on("data", () => (isListening = true));
  const cleanUp = () => {
    supervisor.stdin.destroy();
    rmSync(directory, { recursive: true, force: true });
  };
  return withCleanUp(cleanUp, async () => {
    for (const deadline = Date.now() + START_LIMIT_MS; !isListening; await sleep(20))
      if (supervisor.stderr.closed || Date.now() > deadline) throw localFailure("ssh-agent", stderr);
    const env = { ...process.env, SSH_AUTH_SOCK: socket };
    const added = await runProgram(["ssh-add", "-q", "-"], { input: privateKey, env });
    if (added.exitCode !== 0) throw localFailure("ssh-add", added.stderr);
    return use({ socket, directory });
  });
}

/** The error for one of OpenSSH's programs that does not work on this machine. */
export function localFailure(program: string, stderr: string): ControllerError {
  const reason = stderr.trim().split("\n").join("; ") || "it printed no error";
  const fix = /ENOENT|not found/.test(reason) ? "; install OpenSSH's client programs" : "";
  return new ControllerError("local", `${program} failed on this machine: ${reason}${fix}`);
}

/** Avoids a `TMPDIR` that is too long for a socket, or that has spaces or `%`, which ssh interprets in its options. */
function socketParent(): string {
  const preferred = tmpdir();
  return preferred.length <= MAX_TMPDIR_CHARS && /^[\w./+-]+$/.test(preferred) ? preferred : "/tmp";
}
