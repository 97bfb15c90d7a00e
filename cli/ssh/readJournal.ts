import { createInterface } from "node:readline";
import type { Access } from "../../client/ssh/access.ts";
import { runSsh, withKeepalive } from "../../client/ssh/client.ts";
import { commandFailure, SSH_FAILED, sshFailure } from "../../client/ssh/failure.ts";
import { shellQuote } from "../../core/controller/shell.ts";

/** etcd's own lines, systemd's lines about etcd, and those of the phases. */
const MATCHES = "_SYSTEMD_UNIT=etcd.service + UNIT=etcd.service + SYSLOG_IDENTIFIER=etcd-node";

/**
 * Runs journalctl on a controller and passes each line to `onLine`.
 *
 * @returns why it failed, or undefined if it succeeded.
 */
export async function readJournal(
  access: Access,
  flags: readonly string[],
  onLine: (line: string) => void,
): Promise<string | undefined> {
  const command = `sudo journalctl --quiet --no-pager --utc --output=short-iso-precise ${flags.map(shellQuote).join(" ")} ${MATCHES}`;
  let lastError = "";
  const exitCode = await runSsh(
    withKeepalive(access),
    [command],
    ["ignore", "pipe", "pipe"],
    ({ stdout, stderr }) => {
      if (stdout) createInterface({ input: stdout }).on("line", onLine);
      stderr?.on("data", (text: Buffer) => {
        lastError = `${lastError}${text}`.slice(-4096);
      });
    },
  );
  if (exitCode === 0) return undefined;
  return (exitCode === SSH_FAILED ? sshFailure(lastError, access) : commandFailure(lastError)).message;
}
