import { judgePreview } from "../../../../cli/guard/judge.ts";
import type { PreviewStep, ResourceState } from "../../../../cli/guard/preview.ts";
import { declareControllers } from "../../../../core/etcd/topology.ts";
import { CHANGES_TITLE, REFUSED_TITLE } from "../../../../core/plan/messages.ts";

const TYPES = {
  vm: "gcp:compute/instance:Instance",
  disk: "gcp:compute/disk:Disk",
  address: "gcp:compute/address:Address",
  vpc: "gcp:compute/network:Network",
  subnet: "gcp:compute/subnetwork:Subnetwork",
  firewall: "gcp:compute/firewall:Firewall",
  key: "tls:index/privateKey:PrivateKey",
  ca: "tls:index/selfSignedCert:SelfSignedCert",
  command: "command:remote:Command",
  local: "command:local:Command",
  stash: "pulumi:index:Stash",
  bucket: "gcp:storage/bucket:Bucket",
  stack: "pulumi:pulumi:Stack",
} as const;

type Kind = keyof typeof TYPES;
export type Inputs = Record<string, unknown>;

function urn(kind: Kind, name: string): string {
  const cluster = kind === "stack" ? "" : "etcd-on-gce:index:EtcdCluster$";
  const isOfController = ["vm", "disk", "address"].includes(kind);
  const isOfNetwork = ["vpc", "subnet", "firewall"].includes(kind);
  const component = isOfController
    ? "etcd-on-gce:index:ControllerVm$"
    : isOfNetwork
      ? "etcd-on-gce:index:Network$"
      : "";
  return `urn:pulumi:dev::etcd-on-gce::${cluster}${component}${TYPES[kind]}::${name}`;
}

/** One step in the shape of the engine's PreviewStep. */
export function step(
  op: string,
  kind: Kind,
  name: string,
  { old = {}, new: now = old, ...state }: { old?: Inputs; new?: Inputs } & Partial<ResourceState> = {},
): PreviewStep {
  return {
    op,
    urn: urn(kind, name),
    ...(op === "create" ? {} : { oldState: { custom: true, inputs: old, ...state } }),
    ...(op === "delete" ? {} : { newState: { custom: true, inputs: now } }),
  };
}

/** The step of a resource that a team has added to the program. */
export function ownStep(op: string, type: string, name: string, inputs: Inputs = {}): PreviewStep {
  return { ...step(op, "vm", name, { new: inputs }), urn: `urn:pulumi:dev::etcd-on-gce::${type}::${name}` };
}

/** What a preview of a stack with `count` members starts with: the stack's step and its old outputs. */
export function stack(count = 3): PreviewStep {
  const members = declareControllers(count, ["us-west1-a"]).map(({ name }) => ({ name }));
  const outputs = { members, certificateExpiry: { "ca-1": "2030-01-01T00:00:00Z" } };
  return {
    op: "same",
    urn: urn("stack", "etcd-on-gce-dev"),
    oldState: { custom: false, outputs },
    newState: { custom: false },
  };
}

/** A diagnostic message, as the engine reports it. */
export interface Diagnostic {
  readonly severity: string;
  readonly message: string;
  readonly urn?: string;
}

export const changes = (...lines: string[]): Diagnostic => ({
  severity: "info",
  message: [CHANGES_TITLE, ...lines.map((line) => `  - ${line}`), ""].join("\n"),
});
export const refusal = (...lines: string[]): Diagnostic => ({
  severity: "error",
  message: [`error: ${REFUSED_TITLE}`, ...lines, ""].join("\n"),
});

/** A whole preview. */
export function preview(steps: readonly PreviewStep[], ...diagnostics: readonly Diagnostic[]): object {
  const changeSummary = Object.fromEntries(steps.map(({ op }) => [op, 1]));
  return { config: {}, steps, diagnostics, duration: 1_000_000, changeSummary };
}

/** The `RULE:SUBJECT` of everything that the guard refuses in a stack of three members. */
export function refusedIn(...steps: PreviewStep[]): string[] {
  return judgePreview(preview([stack(), ...steps])).refused.map(({ rule, subject }) => `${rule}:${subject}`);
}

/** The machines of a member, all with the same operation. */
export function machines(op: string, ...indices: number[]): PreviewStep[] {
  return indices.flatMap((index) => [
    step(op, "address", `controller-${index}-address`),
    step(op, "disk", `controller-${index}-data`),
    step(op, "vm", `controller-${index}`),
  ]);
}
