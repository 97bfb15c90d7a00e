import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Binding, Json } from "./cloud.ts";
import type { CannedGoogle } from "./google.ts";
import type { Invocation } from "./programs.ts";

// The real gcloud takes a second to start, which is too slow for `npm test`. This one only turns a command line into
// the same API calls, and decides nothing. tests/soak/logins.test.ts runs the same cases with the real one.

interface Context {
  readonly api: (request: string, body?: Json) => Json;
  readonly flags: Readonly<Record<string, string>>;
  readonly env: NodeJS.ProcessEnv;
  readonly google: CannedGoogle;
}

const readJson = (file = "") => JSON.parse(readFileSync(file, "utf8"));
const project = (id = "") => `/cloudresourcemanager/v1/projects/${id}`;
const bucket = (name = "") => `/storage/v1/b/${name}`;
const rings = ({ flags }: Context) =>
  `/cloudkms/v1/projects/${flags.project}/locations/${flags.location}/keyRings`;
const keys = (context: Context) => `${rings(context)}/${context.flags.keyring}/cryptoKeys`;
const key = (context: Context, name = "") =>
  name.includes("/") ? `/cloudkms/v1/${name}` : `${keys(context)}/${name}`;
const compute = ({ flags }: Context) => `/compute/v1/projects/${flags.project}`;
const accounts = ({ flags }: Context) => `/iam/v1/projects/${flags.project}/serviceAccounts`;
const pools = ({ flags }: Context) =>
  `/iam/v1/projects/${flags.project}/locations/${flags.location}/workloadIdentityPools`;
const providers = (context: Context) =>
  `${pools(context)}/${context.flags["workload-identity-pool"]}/providers`;
const described = (json: Json, flags: Context["flags"]) =>
  "raw" in flags ? json : { name: json.name, versioning_enabled: json.versioning?.enabled };

/** The fields of a bucket that the flags of `buckets create` and `buckets update` set. */
function bucketFields(flags: Context["flags"]): Json {
  const [, count, unit] = /^(\d+)([ds])$/.exec(flags["retention-period"] ?? "") ?? [];
  return {
    iamConfiguration: {
      ...("uniform-bucket-level-access" in flags ? { uniformBucketLevelAccess: { enabled: true } } : {}),
      ...("public-access-prevention" in flags ? { publicAccessPrevention: "enforced" } : {}),
    },
    ...(count
      ? { retentionPolicy: { retentionPeriod: String(Number(count) * (unit === "d" ? 86_400 : 1)) } }
      : {}),
    ...("clear-retention-period" in flags ? { retentionPolicy: null } : {}),
    ...("no-default-event-based-hold" in flags ? { defaultEventBasedHold: false } : {}),
    ...("versioning" in flags ? { versioning: { enabled: true } } : {}),
    ...("lifecycle-file" in flags ? { lifecycle: readJson(flags["lifecycle-file"]) } : {}),
  };
}

/** The fields of a provider that the flags of `create-oidc` and `update-oidc` set. */
function providerFields(flags: Context["flags"]): Json {
  if ("no-disabled" in flags) return { disabled: false };
  const pairs = flags["attribute-mapping"]?.split(",").map((pair) => pair.split(/=(.*)/s)) ?? [];
  return {
    attributeMapping: Object.fromEntries(pairs),
    attributeCondition: flags["attribute-condition"],
    oidc: { issuerUri: flags["issuer-uri"] },
  };
}

/** The requests that read and write an IAM policy, by gcloud's group of commands. */
const POLICIES: Record<string, (context: Context, name: string) => [get: string, set: string]> = {
  projects: (_, id) => iamVerbs(`${project(id)}:`),
  "storage buckets": (_, url) => [`GET ${bucket(url.slice(5))}/iam`, `PUT ${bucket(url.slice(5))}/iam`],
  "kms keys": (context, name) => iamVerbs(`${key(context, name)}:`),
  "iam service-accounts": (context, email) => iamVerbs(`${accounts(context)}/${email}:`),
  "compute networks subnets": (context, name) =>
    iamVerbs(`${compute(context)}/regions/${context.flags.region}/subnetworks/${name}/`),
};

function iamVerbs(prefix: string): [string, string] {
  return [`POST ${prefix}getIamPolicy`, `POST ${prefix}setIamPolicy`];
}

function iamPolicy(context: Context, group: string, verb: string, name: string, file: string): Json {
  const { api, flags } = context;
  const [get = "", set = ""] = POLICIES[group]?.(context, name) ?? [];
  if (verb === "set-iam-policy") return api(set, readJson(file));
  const policy = api(get);
  if (verb === "get-iam-policy") return policy;
  if (verb === "remove-iam-policy-binding") {
    const bindings = policy.bindings.map(({ role, members }: Binding) => ({
      role,
      members: members.filter((member) => role !== flags.role || member !== flags.member),
    }));
    return api(set, { bindings: bindings.filter(({ members }: Binding) => members.length > 0) });
  }
  return api(set, { bindings: [...policy.bindings, { role: flags.role, members: [flags.member] }] });
}

function defaultCredentials({ env }: Context): string {
  const dir = env.CLOUDSDK_CONFIG ?? join(env.HOME ?? "", ".config/gcloud");
  const file = env.GOOGLE_APPLICATION_CREDENTIALS ?? join(dir, "application_default_credentials.json");
  if (!existsSync(file)) throw new Error("Your default credentials were not found. To set up, see the docs.");
  return readJson(file).refresh_token;
}

function objects({ api }: Context, name = ""): Json[] {
  const { items } = api(`GET ${bucket(name)}/o`);
  if (items.length === 0) throw new Error("One or more URLs matched no objects.");
  return items;
}

/** A command's words without its flags, and what it prints. A string is printed as it is, anything else as JSON. */
const COMMANDS: readonly (readonly [RegExp, (context: Context, ...groups: string[]) => unknown])[] = [
  [
    /^config list$/,
    ({ env, google }) => ({
      core: { account: env.CLOUDSDK_CORE_ACCOUNT },
      api_endpoint_overrides: google.endpoints,
    }),
  ],
  [/^config get-value account$/, ({ env }) => env.CLOUDSDK_CORE_ACCOUNT],
  [/^auth print-access-token$/, ({ env }) => env.CLOUDSDK_AUTH_ACCESS_TOKEN],
  [/^auth application-default print-access-token$/, defaultCredentials],
  [/^(.*) ((?:get|set|add|remove)-iam-policy(?:-binding)?) (\S+) ?(.*)$/, iamPolicy],
  [/^projects describe (\S+)$/, ({ api }, id) => api(`GET ${project(id)}`)],
  [
    /^billing projects describe (\S+)$/,
    ({ api }, id) => api(`GET /cloudbilling/v1/projects/${id}/billingInfo`),
  ],
  [
    /^resource-manager org-policies describe (\S+)$/,
    ({ api, flags }, name) =>
      api(`POST ${project(flags.project)}:getEffectiveOrgPolicy`, { constraint: `constraints/${name}` }),
  ],
  [
    /^services list$/,
    ({ api, flags }) => api(`GET /serviceusage/v1/projects/${flags.project}/services`).services,
  ],
  [
    /^services enable (.*)$/,
    ({ api, flags }, names) =>
      api(`POST /serviceusage/v1/projects/${flags.project}/services:batchEnable`, {
        serviceIds: names.split(" "),
      }),
  ],
  [/^compute regions list$/, (context) => context.api(`GET ${compute(context)}/regions`).items],
  [/^compute project-info describe$/, (context) => context.api(`GET ${compute(context)}`)],
  [
    /^compute machine-types list$/,
    (context) =>
      context.flags.zones
        ?.split(",")
        .flatMap((zone) => context.api(`GET ${compute(context)}/zones/${zone}/machineTypes`).items),
  ],
  [
    /^compute (instances|disks|addresses|routers|networks|networks subnets|firewall-rules) list$/,
    (context, group) => {
      const collection = group
        .replace("networks subnets", "subnetworks")
        .replace("firewall-rules", "firewalls");
      return context.api(`GET ${compute(context)}/aggregated/${collection}`).items ?? [];
    },
  ],
  [/^iam service-accounts list$/, (context) => context.api(`GET ${accounts(context)}`).accounts],
  [
    /^iam service-accounts create (\S+)$/,
    (context, accountId) =>
      context.api(`POST ${accounts(context)}`, {
        accountId,
        serviceAccount: {
          displayName: context.flags["display-name"],
          description: context.flags.description,
        },
      }),
  ],
  [
    /^iam workload-identity-pools describe (\S+)$/,
    (context, id) => context.api(`GET ${pools(context)}/${id}`),
  ],
  [
    /^iam workload-identity-pools create (\S+)$/,
    (context, id) => context.api(`POST ${pools(context)}?workloadIdentityPoolId=${id}`),
  ],
  [
    /^iam workload-identity-pools providers list$/,
    (context) =>
      context.api(`GET ${providers(context)}?showDeleted=${"show-deleted" in context.flags}`)
        .workloadIdentityPoolProviders ?? [],
  ],
  [
    /^iam workload-identity-pools providers create-oidc (\S+)$/,
    (context, id) =>
      context.api(
        `POST ${providers(context)}?workloadIdentityPoolProviderId=${id}`,
        providerFields(context.flags),
      ),
  ],
  [
    /^iam workload-identity-pools providers update-oidc (\S+)$/,
    (context, id) => context.api(`PATCH ${providers(context)}/${id}`, providerFields(context.flags)),
  ],
  [
    /^iam workload-identity-pools providers delete (\S+)$/,
    (context, id) => {
      if (!context.env.CLOUDSDK_CORE_DISABLE_PROMPTS)
        throw new Error("This prompt could not be answered because you are not in an interactive session.");
      return context.api(`DELETE ${providers(context)}/${id}`);
    },
  ],
  [
    /^iam workload-identity-pools providers undelete (\S+)$/,
    (context, id) => context.api(`POST ${providers(context)}/${id}:undelete`),
  ],
  [/^kms keyrings list$/, (context) => context.api(`GET ${rings(context)}`).keyRings],
  [/^kms keyrings create (\S+)$/, (context, id) => context.api(`POST ${rings(context)}?keyRingId=${id}`)],
  [/^kms keys list$/, (context) => context.api(`GET ${keys(context)}`).cryptoKeys],
  [/^kms keys describe (\S+)$/, (context, name) => context.api(`GET ${key(context, name)}`)],
  [
    /^kms keys create (\S+)$/,
    (context, id) =>
      context.api(`POST ${keys(context)}?cryptoKeyId=${id}`, {
        versionTemplate: { protectionLevel: context.flags["protection-level"]?.toUpperCase() },
      }),
  ],
  [
    /^storage buckets list$/,
    ({ api, flags }) =>
      api(`GET /storage/v1/b?project=${flags.project}`).items.map((one: Json) => described(one, flags)),
  ],
  [
    /^storage buckets describe gs:..(\S+)$/,
    ({ api, flags }, name) => described(api(`GET ${bucket(name)}`), flags),
  ],
  [
    /^storage buckets create gs:..(\S+)$/,
    ({ api, flags }, name) =>
      api(`POST /storage/v1/b?project=${flags.project}`, {
        name,
        location: flags.location,
        ...bucketFields(flags),
        encryption: { defaultKmsKeyName: flags["default-encryption-key"] },
        softDeletePolicy: { retentionDurationSeconds: flags["soft-delete-duration"]?.replace(/s$/, "") },
      }),
  ],
  [
    /^storage buckets update gs:..(\S+)$/,
    ({ api, flags }, name) => api(`PATCH ${bucket(name)}`, bucketFields(flags)),
  ],
  [/^storage objects list gs:..([^/]+)\/\*\*$/, ({ api }, name) => api(`GET ${bucket(name)}/o`).items],
  [
    /^storage ls gs:..([^/]+)$/,
    ({ api, flags }, name) => {
      if (!("buckets" in flags && "soft-deleted" in flags && "json" in flags))
        throw new Error("this gcloud lists a bucket only with --buckets --soft-deleted --json");
      const { items } = api(`GET /storage/v1/b?project=${flags.project}&softDeleted=True`);
      const generations = items.filter((one: Json) => one.name === name);
      if (generations.length === 0) throw new Error("One or more URLs matched no objects.");
      return generations.map((metadata: Json) => ({ url: `gs://${name}/`, type: "cloud_bucket", metadata }));
    },
  ],
  [
    /^storage ls gs:..([^/]+)\/\*\*$/,
    (context, name) =>
      objects(context, name)
        .map((object) => `${object.size}  ${object.timeCreated}  gs://${name}/${object.name}`)
        .join("\n"),
  ],
  [
    /^storage cat gs:..([^/]+)\/\*\.db$/,
    (context, name) => {
      // gcloud 588 asks for the layout before it downloads.
      context.api(`GET ${bucket(name)}/storageLayout`);
      const matches = objects(context, name).filter((one) => /^[^/]*\.db$/.test(one.name));
      if (matches.length === 0) throw new Error("The following URLs matched no objects or files");
      return matches.map((one) => context.api(`GET ${bucket(name)}/o/${one.name}?alt=media`));
    },
  ],
];

/** Returns gcloud's stdout. @throws Error with its stderr. */
export function quickGcloud(google: CannedGoogle, { args, env }: Invocation): string {
  const line = args.filter((arg) => !arg.startsWith("--")).join(" ");
  const flags = Object.fromEntries(
    args.filter((arg) => arg.startsWith("--")).map((arg) => /^--([^=]+)=?(.*)$/s.exec(arg)?.slice(1) ?? []),
  );
  const [pattern, run] = COMMANDS.find(([each]) => each.test(line)) ?? [];
  if (!pattern || !run) {
    google.unanswered.push(`gcloud ${line}`);
    throw new Error(`ERROR: (gcloud) Invalid choice: ${line}`);
  }
  const api = (request: string, body?: Json) =>
    google.call(env.CLOUDSDK_AUTH_ACCESS_TOKEN ?? "", request, body);
  try {
    const result = run({ api, flags, env, google }, ...(pattern.exec(line) ?? []).slice(1));
    if (env.CLOUDSDK_CORE_USER_OUTPUT_ENABLED === "false") return "";
    const field = /^value\((\w+)\)$/.exec(flags.format ?? "")?.[1];
    if (field) return `${(result as Json)[field]}\n`;
    return `${typeof result === "string" ? result : JSON.stringify(result)}\n`;
  } catch (error) {
    if (env.CLOUDSDK_CORE_VERBOSITY === "none") throw new Error("");
    const { status, message } = error as Error & { status?: string };
    const missing = status === "NOT_FOUND" && args[0] === "storage" && /^buckets\/(\S+)/.exec(message)?.[1];
    if (missing) throw new Error(`ERROR: (gcloud.storage) gs://${missing} not found: 404.`);
    throw new Error(`ERROR: (gcloud.${args[0]}) ${status ? `${status}: ` : ""}${message}`);
  }
}
