import type { Check } from "../verify/checkTable";
import type { FindingId } from "./catalogue";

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
  /** It runs `pulumi up` only to put back what was deployed, so it needs the deployed commit. */
  readonly deploys?: boolean;
}

/** A check of `verify`, what it has compared, and the declared value. */
export type Row = readonly [check: Check, what: string, declared: string];

/** Tells apart findings with the same ID that have different causes or effects. The catalogue refers to them. */
export type Trait =
  | "run-state" // The unit's state says that etcd is not running.
  | "read-at-start" // etcd needs this file to start.
  | "left-by-run" // The remaining phases of an unfinished `up` set it up.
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
  /** What it is about, if the ID and the member do not say: a certificate's name. */
  readonly subject?: string | undefined;
  /** What was found. */
  readonly problem: string;
  /** Only for an ID whose row in the catalogue is not fixed. */
  readonly row?: Row;
  /** What to do while another finding forbids the fix. */
  readonly instead?: Fix;
  readonly traits?: readonly Trait[];
}

/** The fix that consists of one `pulumi up`. */
export function deploy(command: string): Fix {
  return { advice: "", command, deploys: true };
}

/** The advice and the command on one line. */
export function fixOf({ advice, command }: Fix): string {
  return command && advice ? `Run \`${command}\`. ${advice}` : (command ?? advice);
}

/** `pulumi up` deploys the checkout, which may have changes that nobody has approved. */
export const FROM_DEPLOYED_COMMIT =
  "Check out the deployed commit first: docs/operate/incidents.md#check-out-the-deployed-commit";
