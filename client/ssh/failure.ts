import { tunnelCause } from "../../core/controller/iapTunnel.ts";
import { ControllerError, type FailureKind } from "../errors.ts";
import type { Access } from "./access.ts";

/** The exit code with which ssh(1) reports its own failure, as opposed to the remote command's. */
export const SSH_FAILED = 255;

/** How much of the end of stderr is enough to classify a failure. */
export const STDERR_TAIL_CHARS = 4_096;

/**
 * What OpenSSH and gcloud print for each kind of failure. ssh has one exit code for all of them, so this is the one place
 * that reads their messages. The first row that matches any line applies.
 */
const MESSAGES: readonly (readonly [line: RegExp, kind: FailureKind])[] = [
  [/^ERROR: |\bgcloud: |: gcloud$/, "tunnel"],
  [/No user exists for uid/, "no-local-user"],
  [/Host key verification failed/, "host-key"],
  [/Permission denied \(|Too many authentication failures/, "key-refused"],
  [/Connection refused/, "port-closed"],
  [
    /timed out|No route to host|Network is unreachable|Host is down|Could not resolve|stdio forwarding failed/,
    "timeout",
  ],
];

/** Classifies a failure of ssh itself by what it wrote to stderr. */
export function sshFailure(stderr: string, { bastion }: Pick<Access, "bastion">): ControllerError {
  const lines = linesOf(stderr);
  for (const [pattern, kind] of MESSAGES) {
    const line = lines.find((each) => pattern.test(each));
    if (line === undefined) continue;
    return bastion && isAboutBastion(stderr, bastion.target)
      ? new ControllerError("bastion", `the bastion: ${line}`)
      : new ControllerError(kind === "tunnel" ? tunnelKind(stderr) : kind, line);
  }
  return new ControllerError("disconnected", lines.at(-1) || "the connection was closed");
}

/** If IAP itself works, the failure is the same as on a direct route. */
function tunnelKind(stderr: string): FailureKind {
  const cause = tunnelCause(stderr);
  return cause === "vm-not-found" || cause === "port-silent" ? "timeout" : (cause ?? "tunnel");
}

/** Both ssh processes write to the same stderr. Only the one that logs in to the bastion names that host. */
function isAboutBastion(stderr: string, target: string): boolean {
  const host = target.slice(target.lastIndexOf("@") + 1);
  const mentions = [
    `${target}: `,
    `connect to host ${host} `,
    `hostname ${host}:`,
    "key for bastion ",
    "known for bastion ",
  ];
  return mentions.some((words) => stderr.includes(words));
}

/** Classifies a remote command that failed without an answer, by the last line of its log. */
export function commandFailure(stderr: string): ControllerError {
  const line = linesOf(stderr).at(-1) ?? "";
  const [, message] = /^etcd-node: .*?ERROR (.*)/s.exec(line) ?? [];
  if (message !== undefined)
    return new ControllerError("failed", message, /^[A-Z_]+(?=: )/.exec(message)?.[0]);
  // When a VM shuts down, SIGTERM ends the command without any output.
  if (line === "") return new ControllerError("disconnected", "the connection was closed");
  return new ControllerError(/^sudo: |sudoers/.test(line) ? "sudo-refused" : "failed", line);
}

function linesOf(stderr: string): string[] {
  return stderr.trim().split(/\r?\n/);
}
