import type { FailureKind } from "../../client/errors.ts";
import { announcedKey, SSHD_CONFIG_INVALID } from "../../core/controller/startupScript.ts";
import type { Controller } from "../../core/etcd/topology.ts";
import type { LoginFailure } from "./firstLogin.ts";
import { CONSOLE_GUIDE, type ConsoleReading, consoleRefusal } from "./vmConsole.ts";

/** The failures that mean that the VM was reached but rejected the user. sshd hangs up on a user whom OS Login denies. */
const REFUSED: readonly FailureKind[] = ["key-refused", "sudo-refused", "disconnected"];
export const RUN_AGAIN = "No further VM was touched. Fix this, and run `pulumi up` again";
const RESET =
  "No further VM was touched. Reset the VM while the other members are healthy, and run `pulumi up` again";
const STOP_AGAIN =
  "No further VM was touched. Fix this, then stop the VM again while the other members are healthy, and run `pulumi up --refresh`";
const NEW_VM =
  "No further VM was touched. A boot has not repaired this VM, so put a new one on its data disk while the other members are healthy: " +
  "docs/operate/repairs.md#delete-the-vm-and-keep-its-data-disk";

/** What the advice depends on, besides the failure. */
interface Circumstances {
  readonly controller: Controller;
  readonly project: string;
  readonly user: string;
  readonly osLoginAccount: string | undefined;
  /** Whether the next run looks for the key on this VM, even if it does not have to start it. */
  readonly isCheckedAgain: boolean;
}

/** Says why the first login to a VM has failed, and what to do. */
export function loginProblem({ error, console }: LoginFailure, circumstances: Circumstances): string {
  const { user, osLoginAccount } = circumstances;
  if (console && (!error || error.kind === "host-key")) return hostKeyProblem(console, circumstances);
  if (error?.code === SSHD_CONFIG_INVALID)
    return [
      error.message.trim(),
      "The VM has kept its current host key, because sshd would not start again. Correct its sshd_config until `sudo sshd -t` passes. Do not restart the VM before that.",
      `${RUN_AGAIN}: docs/operate/error-codes.md`,
    ].join("\n");
  if (osLoginAccount && error && REFUSED.includes(error.kind))
    return [
      `OS_LOGIN_REFUSED: ${user} could not log in as an administrator: ${error.message}`,
      `${osLoginAccount} needs roles/compute.osAdminLogin on the project, and roles/iam.serviceAccountUser on the VMs' service account.`,
      `${RUN_AGAIN}: docs/operate/networks-and-ssh.md#os-login`,
    ].join("\n");
  return `VM_NOT_REACHED: it did not answer over SSH: ${error?.message}\n${RUN_AGAIN}: docs/operate/error-codes.md`;
}

function hostKeyProblem(
  console: ConsoleReading,
  { controller, project, isCheckedAgain }: Circumstances,
): string {
  const retry = `${isCheckedAgain ? RUN_AGAIN : STOP_AGAIN}: ${CONSOLE_GUIDE}`;
  if (console.isRefused) return `${consoleRefusal(console)}\n${retry}`;
  if (!console.isRead)
    return [
      `HOST_KEY_NOT_INSTALLED: it has not received its pinned host key, because ${console.description}`,
      "This says nothing about the VM. If Google's error is temporary, such as a rate limit, wait a few minutes.",
      retry,
    ].join("\n");
  const found = announcedKey(console.lines)
    ? "and does not present the temporary key on its console, so another machine may be answering at its address"
    : `and no temporary key has appeared: ${console.description}`;
  // A new VM could not get its key through an empty console either.
  const afterBoot = console.lines.some(Boolean) ? NEW_VM : retry;
  return [
    `HOST_KEY_NOT_INSTALLED: it lacks its pinned host key, ${found}. No secret was sent to it.`,
    `Its startup script prints that key at each boot. Look for the script's errors with \`gcloud compute instances get-serial-port-output ${controller.name} --project=${project} --zone=${controller.zone}\`.`,
    isCheckedAgain ? `${RESET}: ${CONSOLE_GUIDE}` : afterBoot,
  ].join("\n");
}
