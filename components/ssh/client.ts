import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { shellQuote } from "../../core/node/shell";
import type { Access } from "./access";
import { runProgram } from "./runProgram";

/**
 * Calls `use` with an ssh command line that runs `command` on the controller, or opens a shell if `command` is empty.
 *
 * The key is never written to a file: a private ssh-agent holds it until `use` finishes. User and system SSH
 * configuration is ignored, and the connection fails unless the host presents its pinned key.
 */
export async function withSsh<T>(
  access: Access,
  command: readonly string[],
  use: (argv: readonly string[]) => Promise<T>,
): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), "etcd-ssh-"));
  const socket = join(directory, "agent");
  let agent: ChildProcess | undefined;
  const cleanUp = () => {
    agent?.kill();
    rmSync(directory, { recursive: true, force: true });
  };
  // `process.exit` skips `finally`, which would leave the agent running with the key.
  process.once("exit", cleanUp);
  try {
    writeFileSync(join(directory, "known_hosts"), access.knownHosts);
    agent = spawn("ssh-agent", ["-D", "-a", socket], { stdio: "ignore" });
    const gone = new Promise<never>((_, reject) =>
      agent?.once("error", (error) =>
        reject(new Error(`${error.message}; install OpenSSH's client programs`)),
      ),
    );
    await Promise.race([waitForSocket(socket), gone]);
    const env = { ...process.env, SSH_AUTH_SOCK: socket };
    const { error } = await runProgram(["ssh-add", "-q", "-"], access.privateKey, { env });
    if (error) throw error;
    const terminal = command.length === 0 && process.stdin.isTTY ? ["-t"] : [];
    return await use([...sshArgv(access, directory), ...terminal, access.target, ...command]);
  } finally {
    process.off("exit", cleanUp);
    cleanUp();
  }
}

function sshArgv(access: Access, directory: string): string[] {
  const common = {
    IdentityAgent: join(directory, "agent"),
    UserKnownHostsFile: join(directory, "known_hosts"),
    GlobalKnownHostsFile: "/dev/null",
    StrictHostKeyChecking: "yes",
    // Never prompt for a password.
    BatchMode: "yes",
    ConnectTimeout: "15",
    LogLevel: "ERROR",
  };
  const words = (options: Readonly<Record<string, string>>) => [
    "ssh",
    "-F",
    "/dev/null",
    ...Object.entries({ ...common, ...options }).flatMap(([name, value]) => ["-o", `${name}=${value}`]),
  ];
  const { bastion } = access;
  const jump = bastion && [
    ...words({ HostKeyAlias: "bastion", Port: String(bastion.port) }),
    "-W",
    "%h:%p",
    bastion.target,
  ];
  return words({ ...access.options, ...(jump ? { ProxyCommand: jump.map(shellQuote).join(" ") } : {}) });
}

async function waitForSocket(socket: string): Promise<void> {
  for (let tries = 0; !existsSync(socket); tries++) {
    if (tries > 250) throw new Error("ssh-agent did not start within 5 s");
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
}
