// The first login to a VM, which gives it its pinned host key: see docs/adr/0001-pinned-host-keys.md.

import { setTimeout as sleep } from "node:timers/promises";
import type { ControllerError, FailureKind } from "../../client/errors";
import type { Access } from "../../client/ssh/access";
import { commandFailure } from "../../client/ssh/failure";
import { runOnNode } from "../../client/ssh/runOnNode";
import { announcedKey, renderKeyInstall } from "../../core/controller/startupScript";
import type { ControllerVmArgs } from "./controllerVm";
import { CONSOLE_GUIDE, type ConsoleReading, consoleRefusal } from "./vmConsole";

const PAUSE_MS = 1_000;
export const SCRIPT_LIMIT_MS = 90_000;
/** The failures that mean that the VM was reached but rejected the user. sshd hangs up on a user whom OS Login denies. */
const REFUSED: readonly FailureKind[] = ["key-refused", "sudo-refused", "disconnected"];
/** The failures that are caused by this machine, so that waiting for the VM cannot help. */
const LOCAL: readonly FailureKind[] = ["local", "no-local-user", "no-gcloud"];
export const NEXT = "No further VM was touched. Fix this, and run `pulumi up` again";
const RESET =
  "No further VM was touched. Reset the VM while the other members are healthy, and run `pulumi up` again";
const STOP_AGAIN =
  "No further VM was touched. Fix this, then stop the VM again while the other members are healthy, and run `pulumi up --refresh`";

/** Why an attempt has failed. `console` is present if the VM did not present its pinned key. */
export interface Failure {
  readonly error: ControllerError;
  readonly console?: ConsoleReading;
}

/** A VM to log in to, and the host key that it should have. */
export interface LoginTarget {
  /** Returns a connection that this host key verifies. */
  to(hostKey: string): Promise<Access>;
  readConsole(): Promise<ConsoleReading>;
  readonly hostKey: string;
  readonly hostPrivateKey: string;
}

/** Tries until the VM accepts a login as root and has its pinned key. Returns the last failure otherwise. */
export async function logIn(target: LoginTarget, limitS: number): Promise<Failure | undefined> {
  const deadline = Date.now() + limitS * 1000;
  for (;;) {
    const failure = await logInOrInstallKey(target);
    if (!failure || isPermanent(failure) || Date.now() >= deadline) return failure;
    await sleep(PAUSE_MS);
  }
}

function isPermanent({ console, error }: Failure): boolean {
  return console?.isRefused || LOCAL.includes(error.kind);
}

/** The pinned key is sent only over a connection that is verified with the key on the console, which Google vouches for. */
async function logInOrInstallKey(target: LoginTarget): Promise<Failure | undefined> {
  const mismatch = await runAsRoot(await target.to(target.hostKey), "true\n");
  if (mismatch?.kind !== "host-key") return mismatch && { error: mismatch };
  const console = await target.readConsole();
  const temporaryKey = announcedKey(console.lines);
  if (!temporaryKey) return { error: mismatch, console };
  const error = await runAsRoot(await target.to(temporaryKey), renderKeyInstall(target.hostPrivateKey));
  return error && { error, console };
}

function runAsRoot(access: Access, script: string): Promise<ControllerError | undefined> {
  return runOnNode(access, script, SCRIPT_LIMIT_MS).then(
    ({ status, stderr }) => (status === 0 ? undefined : commandFailure(stderr)),
    (error: ControllerError) => error,
  );
}

/** @param isCheckedAgain whether the next run looks for the key on this VM, even if it does not have to start it. */
export function explain(
  { error, console }: Failure,
  { osLogin, controller }: ControllerVmArgs,
  user: string,
  isCheckedAgain: boolean,
): string {
  if (console?.isRefused)
    return `${consoleRefusal(console)}\n${isCheckedAgain ? NEXT : STOP_AGAIN}: ${CONSOLE_GUIDE}`;
  if (console && error.kind === "host-key") {
    const found = announcedKey(console.lines)
      ? "nor the temporary key on its console, so another machine may be answering at its address"
      : `and no temporary key has appeared: ${console.description}`;
    return [
      `HOST_KEY_NOT_INSTALLED: it did not present its pinned host key, ${found}. No secret was sent to it.`,
      `Its startup script prints that key at each boot. Look for the script's errors with \`gcloud compute instances get-serial-port-output ${controller.name} --zone=${controller.zone}\`.`,
      `${isCheckedAgain ? RESET : STOP_AGAIN}: ${CONSOLE_GUIDE}`,
    ].join("\n");
  }
  if (osLogin && REFUSED.includes(error.kind))
    return [
      `OS_LOGIN_REFUSED: ${user} could not log in as an administrator: ${error.message}`,
      `${osLogin.email} needs roles/compute.osAdminLogin on the project, and roles/iam.serviceAccountUser on the VMs' service account.`,
      `${NEXT}: docs/operate/networks-and-ssh.md#os-login`,
    ].join("\n");
  return `VM_NOT_REACHED: it did not answer over SSH: ${error.message}\n${NEXT}: docs/operate/error-codes.md`;
}
