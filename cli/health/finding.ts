import type { Check } from "../verify/checkTable.ts";
import type { FindingId } from "./catalogue.ts";

/**
 * From the most to the least urgent:
 *
 * - `critical`: the cluster does not accept writes, or is split.
 * - `warning`: something is wrong, and `verify` fails.
 * - `reminder`: it can wait for a convenient time, and no command fails.
 */
export const SEVERITIES = ["critical", "warning", "reminder"] as const;
export type Severity = (typeof SEVERITIES)[number];

/** A fix never contains text from a controller: root there could otherwise trick an operator into running a command. */
export interface Fix {
  /** What to do. It makes sense with or without the command next to it, and is empty if the command says it all. */
  readonly advice: string;
  readonly command?: string | undefined;
  /** The command changes nothing. Any other command is a repair, and includes whatever it takes to clear the finding. */
  readonly onlyLooks?: boolean;
  /** The command stops the finding's member, or its VM. takeDown.ts decides when that is allowed. */
  readonly takesDown?: boolean;
  /** What clears the finding once a person has looked, and has fixed the cause. It is never the next command. */
  readonly finalCommand?: string | undefined;
  /** Why it has to wait. order.ts adds the reasons that follow from the catalogue. */
  readonly holdReason?: string | undefined;
  /** It runs `pulumi up` only to put back what was deployed, so it needs the deployed commit. */
  readonly deploys?: boolean;
}

/** A check of `verify`, what it has compared, and the declared value. */
export type Row = readonly [check: Check, what: string, declared: string];

/** Tells apart findings with the same ID that have different causes or effects. The catalogue refers to them. */
export type Trait =
  | "run-state" // The unit's state says that etcd is not running.
  | "read-at-start" // etcd needs this file to start.
  | "left-by-run" // Finishing the last `up` sets it right.
  | "run-open" // A `pulumi up` is running or was killed, so Pulumi would refuse another.
  | "fixed-by-hand" // No phase repairs it.
  | "whole-vm"
  | "ssh-path"
  | "peer-path"
  | "disk-attachment"
  | "bucket-access"
  | "clean-stop" // Someone has stopped etcd, so the fix is to start it.
  | "no-room" // The disk is full, and not just nearly so.
  | "no-majority" // It is not known whose data is right.
  | "leaf-expired" // The member's certificate has expired.
  | "ca-expired"
  | "routine"; // It has not caused an outage.

/** Something that needs the operator's attention. */
export interface Finding extends Fix {
  readonly id: FindingId;
  /** @default "warning" */
  readonly severity?: Severity;
  /** The controller's name, unless the finding is about the whole cluster. */
  readonly member?: string | undefined;
  /** What it is about, if the ID and the member do not say: a certificate's name, or the controller that another one reports on. */
  readonly subject?: string | undefined;
  /** What was found. */
  readonly problem: string;
  /** Only for an ID whose row in the catalogue is not fixed. */
  readonly row?: Row;
  /** The advice while the fix is on hold. */
  readonly instead?: string;
  readonly traits?: readonly Trait[];
}

/** The fix that consists of one `pulumi up`. */
export function deploy(command: string): Fix {
  return { advice: "", command, deploys: true };
}

/** The advice and the commands on one line. A fix that is on hold shows the reason instead of its commands. */
export function fixOf({ advice, command, finalCommand, holdReason }: Fix): string {
  if (holdReason) return `${describeHold(holdReason)} ${advice}`.trim();
  if (!command || !advice) return command ?? advice;
  return `Run \`${command}\`${finalCommand ? `, fix the cause, and then run \`${finalCommand}\`` : ""}. ${advice}`;
}

export function describeHold(reason: string): string {
  return `On hold: ${reason}.`;
}

/** `pulumi up` deploys the checkout, which may have changes that nobody has approved. */
export const FROM_DEPLOYED_COMMIT =
  "Check out the deployed commit first: docs/operate/incidents.md#check-out-the-deployed-commit";
