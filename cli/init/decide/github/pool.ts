import { basename } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { shellQuote } from "../../../../core/controller/shell.ts";
import { type CheckResult, ok, problem } from "../../../preflight/checkResult.ts";
import { installerNeed } from "../../../preflight/roles.ts";
import type { Provider } from "../../facts/facts.ts";
import type { Repository } from "../../facts/github.ts";
import type { Action } from "../action.ts";
import type { Situation } from "../answers/situation.ts";

const CHECK = "Identity pool";
const POOLS = "gcloud iam workload-identity-pools";
const ISSUER = "https://token.actions.githubusercontent.com";
/** Outside `main`, a job can claim only a preview's environment, whatever the environments' own rules allow. */
const MAPPING = {
  "google.subject": "assertion.sub",
  "attribute.ref": "assertion.ref",
  "attribute.environment":
    "has(assertion.environment) && (assertion.ref == 'refs/heads/main' || assertion.environment.startsWith('preview-')) ? assertion.environment : ''",
};
/** On most plans, GitHub ignores the reviewers once a public repository is made private. Logins must fail then. */
const WHILE_PUBLIC = " && assertion.repository_visibility == 'public'";

export interface PoolPart {
  readonly createPool?: Action | undefined;
  /** This lets jobs use every binding that already names the pool. */
  readonly createProvider?: Action | undefined;
  /** Whether the provider was set up for a public repository, which is now private. */
  readonly wasPublic?: boolean;
  readonly results: readonly CheckResult[];
}

export function poolName(projectNumber: string): string {
  return `projects/${projectNumber}/locations/global/workloadIdentityPools/github`;
}

/** Finds out whether the project has a pool that accepts this repository's tokens, and no others. */
export function planPool({ project, facts }: Situation, repository: Repository): PoolPart {
  const { pool, providers = [] } = facts.pool?.value ?? {};
  const place = [`--project=${project}`, "--location=global"];
  const inPool = [...place, "--workload-identity-pool=github"];
  const onPool = (verb: string) => `${POOLS} ${verb} github ${place.join(" ")}`;
  if (pool?.state === "DELETED")
    return { results: [repairedBy("the pool github is deleted", onPool("undelete"))] };

  const onProvider = (verb: string, id = "github") =>
    `${POOLS} providers ${verb} ${shellQuote(id)} ${inPool.join(" ")}`;
  const own = providers.find(({ name }) => basename(name) === "github");
  // The ID outlives a rename, after which someone else could take the name.
  const isThisRepository = `assertion.repository_id == '${repository.id}' && assertion.repository == '${repository.name}'`;
  const condition = isThisRepository + (repository.isPublic ? WHILE_PUBLIC : "");
  const mapping = Object.entries(MAPPING).map((pair) => pair.join("="));
  // Neither text has a character that is special within double quotes.
  const flags = `--issuer-uri=${ISSUER} --attribute-mapping="${mapping.join(",")}" --attribute-condition="${condition}"`;
  const update = `${onProvider("update-oidc")} ${flags}`;
  const differences = own ? differencesOf(own, condition) : [];
  const differsOnlyBy = (other: string) =>
    !!own && other !== condition && differencesOf(own, other).length === 0;
  const wasPublic = !repository.isPublic && !!own?.attributeCondition?.endsWith(WHILE_PUBLIC);
  const describeDifferences = (): CheckResult => {
    if (differsOnlyBy(isThisRepository))
      return problem(
        CHECK,
        `the provider github would still accept ${repository.name} if it were made private, although GitHub may then ignore its reviewers`,
        `narrow its condition, which no job notices while the repository is public:\n${update}`,
      );
    if (differsOnlyBy(isThisRepository + WHILE_PUBLIC))
      return problem(
        CHECK,
        `no job can log in, because the provider github accepts ${repository.name} only while it is public`,
        `first revoke every grant that is reported above, because this lets jobs log in again:\n${update}`,
      );
    return repairedBy(`the provider github has ${differences.join(", and ")}`, update);
  };
  const problems = [
    pool?.disabled && repairedBy("the pool github is disabled", `${onPool("update")} --no-disabled`),
    own?.state === "DELETED" && repairedBy("the provider github is deleted", onProvider("undelete")),
    own?.disabled &&
      repairedBy("the provider github is disabled", `${onProvider("update-oidc")} --no-disabled`),
    differences.length > 0 && describeDifferences(),
    own?.oidc?.jwksJson &&
      problem(
        CHECK,
        "the provider github has uploaded signing keys, whose holder can log in as any job",
        "remove the JWK file from the provider in the Google Cloud console",
      ),
    ...providers
      .filter((one) => one !== own && one.state !== "DELETED")
      .map(({ name }) =>
        problem(
          CHECK,
          `the pool has a second provider, ${basename(name)}, whose tokens can claim to be any job`,
          `move its users to a pool of their own, and run:\n${onProvider("delete", basename(name))}`,
        ),
      ),
  ].filter((result) => !!result) as CheckResult[];

  const createPool = {
    title: "Create the workload identity pool github",
    command: onPool("create"),
    needs: installerNeed("iam.googleapis.com/workloadIdentityPools.create", project, false),
  };
  const createProvider = {
    title: `Let the pool accept the tokens of ${repository.name}`,
    command: `${onProvider("create-oidc")} ${flags}`,
    needs: installerNeed("iam.googleapis.com/workloadIdentityPoolProviders.create", project, false),
    uses: [
      {
        constraint: "iam.workloadIdentityPoolProviders",
        forbids: "GitHub as an identity provider",
        fix: `ask for ${ISSUER} to be allowed in this project`,
        values: [[ISSUER]],
      },
    ],
    // gcloud does not wait until the pool has been created.
    retryOn: /NOT_FOUND/,
  };
  return {
    createPool: pool ? undefined : createPool,
    createProvider: own ? undefined : createProvider,
    wasPublic,
    results: own && problems.length === 0 ? [ok(CHECK, `accepts only ${repository.name}`)] : problems,
  };
}

function differencesOf(
  { attributeMapping, attributeCondition, oidc }: Provider,
  condition: string,
): string[] {
  return [
    oidc?.issuerUri?.replace(/\/$/, "") !== ISSUER && "a different issuer",
    !isDeepStrictEqual({ ...attributeMapping }, MAPPING) && "a different attribute mapping",
    attributeCondition !== condition && `the condition ${JSON.stringify(attributeCondition ?? "")}`,
  ].filter((difference) => difference !== false);
}

function repairedBy(detail: string, command: string): CheckResult {
  const fix = `find out why, and fix any problem with a grant first, because this can let jobs log in:\n${command}`;
  return problem(CHECK, detail, fix);
}
