import { shellQuote } from "../../../core/controller/shell.ts";
import type { Binding, Policy } from "../../iamPolicy.ts";
import type { IamResource } from "../../preflight/iam.ts";
import type { Need } from "../../preflight/permissions.ts";
import type { Use } from "../../preflight/policies.ts";
import type { BucketDescription, ServiceAccount } from "../facts/facts.ts";
import type { Job } from "../goal/jobs.ts";
import type { Gate } from "./github/gate.ts";

/** One change, as data. `init` runs exactly the shell command that `--dry-run` prints. */
export interface Action {
  readonly title: string;
  /** Only the changes in Cloud Monitoring have none, because gcloud lacks their commands. `--dry-run` just names those. */
  readonly command?: string;
  /** What the change does to the stack, its buckets, accounts, roles or alerts. */
  readonly effect?: Effect;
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

export type Effect =
  | { readonly kind: "enableApis"; readonly project: string; readonly apis: readonly string[] }
  | {
      readonly kind: "createBucket";
      readonly bucket: string;
      readonly project: string;
      readonly location: string;
    }
  | { readonly kind: "updateBucket"; readonly bucket: string; readonly fields: Partial<BucketDescription> }
  | { readonly kind: "createKey"; readonly key: string }
  | { readonly kind: "createAccount"; readonly account: ServiceAccount }
  | ({ readonly kind: "grant"; readonly on: IamResource } & Binding)
  | { readonly kind: "setPolicy"; readonly on: IamResource; readonly policy: Policy }
  | { readonly kind: "writeEnvFile"; readonly text: string }
  | { readonly kind: "createStack"; readonly secretsProvider: string }
  /** The keys have their namespace, as in `gcp:project`. */
  | { readonly kind: "setConfig"; readonly config: Readonly<Record<string, string>> }
  | MonitoringEffect;

export type MonitoringEffect =
  | { readonly kind: "createMetrics"; readonly location: string }
  | { readonly kind: "createChannel"; readonly address: string }
  | { readonly kind: "createAlertPolicy"; readonly fields: object; readonly channels: readonly string[] }
  /** Without `channels`, the policy keeps its own. */
  | {
      readonly kind: "updateAlertPolicy";
      readonly name: string;
      readonly fields: object;
      readonly channels: readonly string[] | undefined;
    }
  | { readonly kind: "deleteAlertPolicy"; readonly name: string };

/** Stands for the channel that this run creates, which has no name until then. */
export const NEW_CHANNEL = "the new channel";

/** Wraps a command that reads JSON from `"$FILE"`, because gcloud cannot read its files from a pipe. */
export function withJsonFile(json: object, command: string): string {
  return `FILE=$(mktemp) && printf '%s' ${shellQuote(JSON.stringify(json))} >"$FILE" && ${command} && rm "$FILE"`;
}
