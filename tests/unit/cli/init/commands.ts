import { onBucket } from "../../../../cli/preflight/iam.ts";
import { inNamespace } from "../../../../cli/preflight/stackFile.ts";
import type { Scene } from "./scene.ts";
import { flagIn, resourceIn } from "./sceneAnswers.ts";

/** Changes a scene as one of `init`'s commands would change the world. A scene does not model the other commands. */
export function applyCommand(scene: Scene, command: string): void {
  const words = wordsOf(command);
  const has = (text: string) => ` ${words.join(" ")} `.includes(` ${text} `);
  const after = (word: string) => words[words.indexOf(word) + 1] ?? "";
  const flag = (name: string) => flagIn(words, name);
  const [project = "", printed] = [flag("project"), after("%s")];
  const bucket = words.find((word) => word.startsWith("gs://"))?.replace("gs://", "") ?? "";

  const create = (name: string, existing: readonly string[]) => {
    if (existing.includes(name)) throw new Error(`${name} exists already: ${command}`);
    return name;
  };
  const ring = `projects/${project}/locations/${flag("location")}/keyRings/${flag("keyring") ?? after("create")}`;

  if (has("services enable")) scene.apis.push(...words.filter((word) => word.endsWith(".googleapis.com")));
  if (has("keyrings create")) scene.keyRings.push(create(ring, scene.keyRings));
  if (has("keys create")) scene.keys.push(create(`${ring}/cryptoKeys/${after("create")}`, scene.keys));
  if (has("service-accounts create")) {
    const email = `${after("create")}@${project}.iam.gserviceaccount.com`;
    create(
      email,
      scene.accounts.map((account) => account.email),
    );
    scene.accounts.push({ email, description: flag("description") });
  }
  if (has("buckets create"))
    scene.addBucket(create(bucket, Object.keys(scene.buckets)), project, {
      location: flag("location") ?? "US",
    });
  if (has("buckets create") || has("buckets update")) {
    const description = scene.buckets[bucket]?.description;
    if (!description) throw new Error(`gs://${bucket} does not exist`);
    const iamConfiguration = {
      ...description.iamConfiguration,
      ...(has("--uniform-bucket-level-access") && { uniformBucketLevelAccess: { enabled: true } }),
      ...(has("--public-access-prevention") && { publicAccessPrevention: "enforced" }),
    };
    Object.assign(
      description,
      { iamConfiguration },
      has("--versioning") && { versioning: { enabled: true } },
      flag("retention-period") && { retentionPolicy: {} },
      flag("lifecycle-file") && { lifecycle: JSON.parse(printed) },
    );
  }
  if (has("buckets set-iam-policy")) scene.setPolicy(onBucket(bucket), JSON.parse(printed));
  if (has("add-iam-policy-binding"))
    scene.grant(resourceIn(words.slice(1)), flag("member") ?? "", flag("role") ?? "");

  if (has(`>Pulumi.${scene.stack}.env`)) scene.envFile = printed;
  if (has("pulumi stack init")) {
    [scene.resources, scene.secretsProvider] = [0, flag("secrets-provider")];
    scene.backendUrl = words[0]?.replace("PULUMI_BACKEND_URL=", "");
  }
  if (has("pulumi config set-all")) {
    const pairs = words.filter((_, index) => words[index - 1] === "--plaintext");
    const config = Object.fromEntries(pairs.map((pair) => pair.split(/=(.*)/s)));
    scene.set(inNamespace(config, "etcd-on-gce"));
    Object.assign(scene.provider, inNamespace(config, "gcp"));
  }
}

/** Splits a command at its spaces, and undoes `shellQuote`. */
function wordsOf(command: string): string[] {
  const words = command.match(/(?:'[^']*'|\\'|[^\s'])+/g) ?? [];
  return words.map((word) => word.replace(/'([^']*)'|\\(')/g, "$1$2"));
}
