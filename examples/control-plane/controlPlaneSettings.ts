import * as pulumi from "@pulumi/pulumi";
import { shellCommand } from "../../components/index.ts";
import type { LastRun } from "./lastRun.ts";

/** This stack's settings. */
export interface ControlPlaneSettings {
  /** `ORGANIZATION/PROJECT/STACK` of the etcd stack. */
  readonly etcdStack: string;
  /** The path in etcd below which the API servers keep their objects. */
  readonly etcdPrefix: string;
  /** `MAJOR.MINOR.PATCH`. */
  readonly version: string;
  /** Where to download the kube-apiserver binary. */
  readonly url: string;
  /** The binary's checksum, in lower-case hex. */
  readonly sha256: string;
  readonly serviceCidr: string;
  /** Whether API servers encrypt the secrets that they write. They can always read encrypted ones. */
  readonly encryptSecrets: boolean;
  /** Secret, in base64. Without it, the stack uses the key that it has generated. */
  readonly encryptionKey: string | undefined;
}

/** @throws RunError that names the settings to fix, before any resource is changed. */
export function readSettings(last: LastRun | undefined): ControlPlaneSettings {
  if (last) requireKept(last);
  const encryptionKey = text("encryptionKey").trim() || undefined;
  const problems = [
    problem(
      "etcdPrefix",
      /^(\/\w[\w.-]*)+$/,
      "write a path that no other control plane uses, such as /example",
    ),
    problem("kubernetesVersion", /^\d+\.\d+\.\d+$/, "write MAJOR.MINOR.PATCH"),
    problem("architecture", /^(amd64|arm64)$/, "use amd64 or arm64"),
    problem("kubeApiserverSha256", /^[0-9a-f]{64}$/, "write the binary's sha256 as 64 lower-case hex digits"),
    encryptionKey ? keyProblem(encryptionKey) : [],
  ].flat();
  if (problems.length > 0)
    throw new pulumi.RunError(`problems in the settings; nothing was changed:\n${problems.join("\n")}`);
  const version = text("kubernetesVersion");
  return {
    etcdStack: text("etcdStack") || `${pulumi.getOrganization()}/etcd-on-gce/${pulumi.getStack()}`,
    etcdPrefix: text("etcdPrefix"),
    version,
    url: `${text("downloadBaseUrl")}/v${version}/bin/linux/${text("architecture")}/kube-apiserver`,
    sha256: text("kubeApiserverSha256"),
    serviceCidr: text("serviceCidr"),
    encryptSecrets: new pulumi.Config().getBoolean("encryptSecrets") ?? true,
    encryptionKey,
  };
}

/** The advice for a new stack would hide an existing stack's objects, or make it skip minor versions. */
function requireKept(last: LastRun): void {
  const missing = (["etcdPrefix", "kubernetesVersion"] as const).filter((name) => !text(name));
  if (missing.length === 0) return;
  const values = missing.map((name) => `--plaintext ${name}=${last[name]}`);
  const command = shellCommand(`pulumi config set-all ${values.join(" ")}`, {
    stack: pulumi.getStack(),
    cwd: process.cwd(),
  });
  // The outputs outlive the removal of the API servers, after which a real control plane may have taken their place.
  const caution =
    missing.includes("etcdPrefix") && last.etcdPrefix === "/registry"
      ? " If a real control plane uses this etcd, or is going to, write /example for /registry below, or the two damage each other. Otherwise, to"
      : " To";
  throw new pulumi.RunError(
    `${missing.join(" and ")} must be set; nothing was changed.${caution} keep what this stack has used so far, source its env file and run:\n${command}`,
  );
}

function text(name: string): string {
  return new pulumi.Config().get(name) ?? "";
}

function problem(name: string, good: RegExp, fix: string): string[] {
  return good.test(text(name)) ? [] : [`- ${name}: got ${JSON.stringify(text(name))}; ${fix}`];
}

/** Never shows the key. Pulumi.yaml cannot demand a secret, because Pulumi would then refuse the empty default. */
function keyProblem(key: string): string[] {
  // The function is missing from the SDK's type declarations.
  const { isConfigSecret } = pulumi.runtime as unknown as { isConfigSecret(key: string): boolean };
  if (!isConfigSecret(`${pulumi.getProject()}:encryptionKey`))
    return ["- encryptionKey: it is not encrypted in the stack's file; set it again with --secret"];
  if (!/^[A-Za-z0-9+/]{43}=$/.test(key))
    return ["- encryptionKey: it is not 32 bytes in base64; use the earlier stack's output of that name"];
  return [];
}
