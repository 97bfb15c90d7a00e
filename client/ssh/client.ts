import { type ChildProcess, type StdioOptions, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { shellQuote } from "../../core/controller/shell.ts";
import { GCLOUD_ENV } from "../gcloudEnv.ts";
import { ifInterrupted } from "../interruption.ts";
import type { Access } from "./access.ts";
import { type Agent, localFailure, withAgent } from "./agent.ts";
import { SSH_FAILED } from "./failure.ts";

/**
 * Calls `use` with an ssh command line that runs `command` on the controller, or opens a shell if `command` is empty.
 *
 * User and system SSH configuration is ignored, and the connection fails unless the host presents its pinned key.
 */
export function withSsh<T>(
  access: Access,
  command: readonly string[],
  use: (argv: readonly string[]) => Promise<T>,
): Promise<T> {
  return withAgent(access.privateKey, (agent) => {
    writeFileSync(join(agent.directory, "known_hosts"), access.knownHosts);
    const terminal = command.length === 0 && process.stdin.isTTY ? ["-t"] : [];
    return use([...sshArgv(access, agent), ...terminal, access.target, ...command]);
  });
}

/**
 * Runs ssh until it exits, for a caller that streams its input or output. ssh does not outlive this process.
 *
 * @param started gets the process, to use its pipes.
 * @returns the command's exit code, or 255 if ssh itself failed.
 */
export function runSsh(
  access: Access,
  command: readonly string[],
  stdio: StdioOptions,
  started: (ssh: ChildProcess) => void = () => undefined,
): Promise<number> {
  return withSsh(access, command, async ([program = "", ...words]) => {
    const ssh = spawn(program, words, { stdio, env: sshEnv() });
    started(ssh);
    const [code] = await ifInterrupted(
      () => ssh.kill(),
      () => once(ssh, "close").catch((error: Error) => Promise.reject(localFailure("ssh", error.message))),
    );
    return code ?? SSH_FAILED;
  });
}

/**
 * The environment for ssh. It runs the command for a tunnel or bastion through `$SHELL`, which is `nologin` for many
 * accounts that run jobs.
 */
export function sshEnv(): NodeJS.ProcessEnv {
  return { ...process.env, ...GCLOUD_ENV, SHELL: "/bin/sh" };
}

/** Makes ssh notice within 15 s that a VM has been deleted or has lost power. Such a VM does not close its connections. */
export function withKeepalive(access: Access): Access {
  return { ...access, options: { ServerAliveInterval: "3", ServerAliveCountMax: "4", ...access.options } };
}

function sshArgv(access: Access, { socket, directory }: Agent): string[] {
  const common = {
    IdentityAgent: socket,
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
