import { shellQuote } from "../../../core/controller/shell.ts";
import type { Channel } from "../../alerts/monitoringApi.ts";
import type { Need } from "../../preflight/permissions.ts";
import type { Use } from "../../preflight/policies.ts";
import type { Job } from "../goal/jobs.ts";
import type { Gate } from "./github/gate.ts";

/** One change, as data. `init` runs exactly the shell command that `--dry-run` prints. */
export interface Action {
  readonly title: string;
  readonly command?: string;
  /** A change in Cloud Monitoring has this instead, because gcloud lacks its command. `--dry-run` just names such a change. */
  readonly effect?: MonitoringEffect;
  readonly needs?: Need | undefined;
  /** A role that `pulumi up` needs, and that this gives to the login. */
  readonly grants?: string;
  /** What it does that an organisation policy can forbid. */
  readonly uses?: readonly Use[];
  /** An error that only means that an earlier change has not propagated yet. */
  readonly retryOn?: RegExp | undefined;
  /** How long that may take, if it is more than an IAM change needs. */
  readonly retryLimitS?: number;
  /** The way out of each error that does not name one. */
  readonly fixes?: readonly (readonly [error: RegExp, fix: string])[];
  /** The jobs that could log in once it has run. Their protection is read back before each attempt. */
  readonly admits?: { readonly gate: Gate; readonly jobs: readonly Job[] };
  /** Set on the last change to the protection, after which all of it is read back. */
  readonly completesProtection?: Gate;
  /** The error with which the run ends once this change has been made. */
  readonly endsRunWith?: string | undefined;
  /** Whether the command is safe only once earlier ones are known to have worked. `--dry-run` does not print it. */
  readonly isEarly?: boolean;
}

export type MonitoringEffect =
  | { readonly kind: "createMetrics"; readonly location: string }
  | { readonly kind: "createChannel"; readonly address: string }
  | { readonly kind: "createAlertPolicy"; readonly fields: object }
  | { readonly kind: "updateAlertPolicy"; readonly name: string; readonly fields: object }
  | { readonly kind: "deleteAlertPolicy"; readonly name: string };

/** Stands for a channel that this run creates, which has no name until then. */
export function newChannel(address: string): string {
  return `the new channel of ${address}`;
}

/** A policy's fields, with the name of each channel that has been created in place of {@link newChannel}. */
export function withChannelNames(fields: object, created: readonly Channel[]): object {
  const nameFor = (value: unknown) =>
    created.findLast(({ displayName }) => newChannel(displayName) === value)?.name;
  return JSON.parse(JSON.stringify(fields), (_, value) => nameFor(value) ?? value);
}

/** Wraps a command that reads JSON from `"$FILE"`, because gcloud cannot read its files from a pipe. */
export function withJsonFile(json: object, command: string): string {
  return `FILE=$(mktemp) && printf '%s' ${shellQuote(JSON.stringify(json))} >"$FILE" && ${command} && rm "$FILE"`;
}
