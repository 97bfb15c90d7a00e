import { printable } from "../core/printable.ts";
import type { Reason } from "./requests.ts";

/** Why a controller gave no usable answer. Choose advice by this, and never by an error's message. */
export type FailureKind =
  /** Its VM or its keys do not exist, so no connection was attempted. */
  | "no-vm"
  /** OpenSSH's programs are missing or do not work on this machine. */
  | "local"
  /** Nothing answered at its address: the VM is stopped or gone, a firewall drops the packets, or there is no route. */
  | "timeout"
  /** The VM is running, but nothing listens on its SSH port. */
  | "port-closed"
  /** This machine's user database has no entry for the user, as in some containers, so ssh does not start. */
  | "no-local-user"
  /** gcloud, which opens the IAP tunnel, is not installed. */
  | "no-gcloud"
  /** gcloud has no login, or its login has expired. */
  | "gcloud-login"
  /** The project has not enabled IAP's API. */
  | "iap-disabled"
  /** The user lacks the role for IAP tunnels. */
  | "iap-denied"
  /** gcloud could not open the IAP tunnel, for another reason. */
  | "tunnel"
  /** The bastion could not be reached, or refused the login. */
  | "bastion"
  /** The host did not present its pinned key. */
  | "host-key"
  /** sshd did not accept the deploy key. */
  | "key-refused"
  /** The login worked, but sudo did not. */
  | "sudo-refused"
  /** The connection ended early, as when the VM shuts down. */
  | "disconnected"
  /** The request took longer than its time limit. */
  | "time-limit"
  /** The answer was cut off, too long, or not in the expected form. */
  | "invalid-answer"
  /** The program on the controller ran, and ended with an error. See `code`. */
  | "failed";

/** Limits the length of any one text that a controller sends. */
const MAX_TEXT_CHARS = 1_500;

/** Shortens and sanitises one text from a controller. */
export function controllerText(text: string): string {
  return printable(text.slice(0, MAX_TEXT_CHARS));
}

/** Formats a reason for a message to the user. */
export function describeReason({ code, message }: Reason): string {
  return `${code}: ${message}`;
}

/** A request to a controller failed. The message is one line that is safe to print, and does not name the controller. */
export class ControllerError extends Error {
  readonly kind: FailureKind;
  readonly code: string | undefined;

  /** @param code for the kind `failed`, a code from docs/operate/error-codes.md such as `BOOT_DISK_FULL`. */
  constructor(kind: FailureKind, message: string, code?: string) {
    super(controllerText(message));
    this.kind = kind;
    this.code = code;
  }
}
