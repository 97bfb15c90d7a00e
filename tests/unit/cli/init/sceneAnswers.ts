import {
  type IamResource,
  onBucket,
  onKey,
  onProject,
  onServiceAccount,
  onSubnet,
} from "../../../../cli/preflight/iam.ts";
import type { PermissionTest } from "../../../../cli/preflight/permissions.ts";
import type { Scene } from "./scene.ts";

// What gcloud, Pulumi and Google's APIs answer in a scene. The errors have the words of those in tests/cannedGoogle.

export const PULUMI_CLOUD = "https://api.pulumi.com";
const MACHINE_TYPES = ["e2-medium", "e2-standard-2", "n2-standard-4", "t2a-standard-2"];

function notFound(): never {
  throw new Error("NOT_FOUND: The resource does not exist.");
}

/** The resource whose policy a gcloud command reads or changes. @param words its arguments, without `gcloud`. */
export function resourceIn(words: readonly string[]): IamResource {
  const name = words[words.findIndex((word) => word.includes("-iam-policy")) + 1] ?? "";
  const project = flagIn(words, "project") ?? "";
  const on = {
    projects: onProject(name),
    storage: onBucket(name.replace("gs://", "")),
    kms: onKey(name),
    iam: onServiceAccount(name, project),
    compute: onSubnet(`projects/${project}/regions/${flagIn(words, "region")}/subnetworks/${name}`),
  }[words[0] ?? ""];
  if (!on) throw new Error(`cannot tell which resource this is about: ${words.join(" ")}`);
  return on;
}

export function flagIn(words: readonly string[], name: string): string | undefined {
  return words.find((word) => word.startsWith(`--${name}=`))?.replace(/^.*?=/, "");
}

export function gcloudAnswer(scene: Scene, args: readonly string[]): unknown {
  const project = flagIn(args, "project") ?? "";
  const bucket = scene.buckets[/gs:\/\/([^/ ]+)/.exec(args.join(" "))?.[1] ?? ""];
  const zones = (region: string) => ["a", "b", "c"].map((letter) => `${region}-${letter}`);
  const { oidcProvider } = scene;
  const answers: Record<string, () => unknown> = {
    "get-iam-policy": () => policyIn(scene, resourceIn(args)),
    "projects describe": () => scene.describeProject(args[2] ?? ""),
    "billing projects": () => ({ billingEnabled: true }),
    "org-policies describe": () => scene.orgPolicies[args[3] ?? ""] ?? {},
    "buckets describe": () =>
      bucket ? { ...bucket.description, ...scene.describeProject(bucket.project) } : notFound(),
    "objects list": () => (bucket ?? notFound()).objects.map((name) => ({ name })),
    "keys describe": () =>
      scene.keys.includes(args[3] ?? "") ? { primary: { state: "ENABLED" } } : notFound(),
    "keyrings list": () => scene.keyRings.map((name) => ({ name })),
    "service-accounts list": () => scene.accounts.filter(({ email }) => email.includes(`@${project}.`)),
    "project-info describe": () => ({}),
    "regions list": () => scene.regions.map((name) => ({ name, zones: zones(name), quotas: [] })),
    "machine-types list": () =>
      String(flagIn(args, "zones"))
        .split(",")
        .flatMap((zone) => MACHINE_TYPES.map((name) => ({ name, zone, guestCpus: 2 }))),
    "pools describe": () =>
      oidcProvider ? { name: oidcProvider.name.replace(/\/providers.*/, ""), state: "ACTIVE" } : notFound(),
    "providers list": () => [oidcProvider],
  };
  const command = args.slice(0, 5).join(" ");
  const [, answer] = Object.entries(answers).findLast(([words]) => command.includes(words)) ?? [];
  // The observer turns an error into a fact, so a test could pass without anyone noticing this one.
  if (!answer) scene.unanswered.push(command);
  return answer?.();
}

function policyIn(scene: Scene, { api, label }: IamResource): object {
  const exists = {
    iam: scene.accounts.some(({ email }) => email === label),
    storage: label.replace("gs://", "") in scene.buckets,
    cloudkms: scene.keys.some((key) => onKey(key).label === label),
  }[api as string];
  return exists === false ? notFound() : (scene.policies[label] ?? {});
}

/** An Owner has every permission, except those to use a key or to impersonate an account, which take a grant. */
export function permissionsIn(scene: Scene, tests: readonly PermissionTest[]): string[] {
  return tests.flatMap(({ on, permissions }) =>
    permissions.filter(
      (permission) =>
        !scene.lackedPermissions.includes(permission) &&
        (!/useTo|getAccessToken/.test(permission) ||
          scene.grantsOn(on).some((grant) => grant.endsWith(`:${scene.login}`))),
    ),
  );
}

/** The answer of `pulumi stack ls`, as far as the scene's current stack goes. */
export function listStacks(scene: Scene, url: string): object[] {
  const backend = url || scene.pulumiLogin;
  if (!backend)
    throw new Error("PULUMI_ACCESS_TOKEN must be set for login during non-interactive CLI sessions");
  if (backend.startsWith("gs://") && !(backend.replace("gs://", "") in scene.buckets)) notFound();
  const { stack: name, resources: resourceCount, backendUrl } = scene;
  const page = backend === PULUMI_CLOUD ? "https://app.pulumi.com/…" : undefined;
  return resourceCount !== undefined && backendUrl === backend ? [{ name, resourceCount, url: page }] : [];
}
