import type { Json } from "../cannedGoogle/cloud.ts";
import type { Request, Route } from "./request.ts";
import { type Environment, Failure, type GitHubState, notFound } from "./state.ts";

const NEEDS_ENTERPRISE = ["reviewers", "prevent_self_review", "wait_timer", "can_admins_bypass"];

function requireEnvironments({ github }: Request): void {
  if (!github.planHasBranchRules && github.doubts.hidesEnvironmentsOnFree) throw notFound();
}

function find(request: Request, name: string): Environment {
  requireEnvironments(request);
  const environment = request.github.findEnvironment(name);
  if (!environment) throw notFound();
  return environment;
}

/** An environment also shows the rules that the plan ignores, so they are no proof of protection. */
function describe(github: GitHubState, environment: Environment): Json {
  const { hasBypassField } = github.doubts;
  const { branchPolicy } = environment;
  const reviewers = environment.reviewers.map((name) => {
    const { type, id } = github.people[name] ?? {};
    return { type, reviewer: type === "Team" ? { id, slug: name.split("/")[1] } : { id, login: name } };
  });
  const rules = [
    reviewers.length > 0 && {
      type: "required_reviewers",
      prevent_self_review: environment.preventsSelfReview,
      reviewers,
    },
    environment.waitMinutes > 0 && { type: "wait_timer", wait_timer: environment.waitMinutes },
    branchPolicy && { type: "branch_policy" },
  ];
  return {
    name: environment.name,
    ...(hasBypassField ? { can_admins_bypass: environment.adminsCanBypass } : {}),
    protection_rules: rules.filter(Boolean),
    deployment_branch_policy: branchPolicy,
  };
}

function put(request: Request, name: string): Json {
  const { github, body } = request;
  const { keepsOmittedFields, acceptsReadingReviewers, hasBypassField } = github.doubts;
  requireEnvironments(request);
  const known = NEEDS_ENTERPRISE.filter((field) => hasBypassField || field !== "can_admins_bypass");
  request.requireFields([], [...known, "deployment_branch_policy"]);
  // The environment stays, without any rule, even if the request is then refused.
  const environment = github.environment(name);
  const lacksRule =
    (!github.planHasReviewers && NEEDS_ENTERPRISE.some((field) => field in body)) ||
    (!github.planHasBranchRules && body.deployment_branch_policy);
  if (lacksRule)
    throw new Failure(
      422,
      "Failed to create the environment protection rule. Please ensure the billing plan supports the required reviewers protection rule.",
    );
  if (body.reviewers?.length > 6)
    throw new Failure(422, "Invalid request. No more than 6 items are allowed.");
  if (body.prevent_self_review && !body.reviewers?.length)
    throw new Failure(422, "Required reviewers must have at least one reviewer to set prevent_self_review.");
  const policy = body.deployment_branch_policy;
  if (policy && policy.protected_branches === policy.custom_branch_policies)
    throw new Failure(422, "Invalid request. Exactly one kind of branch policy must be true.");

  const enough = ["write", "admin", ...(acceptsReadingReviewers ? ["read"] : [])];
  // A reviewer without enough access is dropped without a word.
  const kept = (body.reviewers ?? []).flatMap(({ type, id }: Json) =>
    Object.entries(github.people)
      .filter(([, one]) => one.type === type && one.id === id && enough.includes(one.access))
      .map(([login]) => login),
  );
  const isSet = (field: string) => field in body || !keepsOmittedFields;
  if (isSet("reviewers")) environment.reviewers = kept;
  if (isSet("prevent_self_review")) environment.preventsSelfReview = body.prevent_self_review ?? false;
  if (isSet("can_admins_bypass")) environment.adminsCanBypass = body.can_admins_bypass ?? true;
  if (isSet("wait_timer")) environment.waitMinutes = body.wait_timer ?? 0;
  if (isSet("deployment_branch_policy")) environment.branchPolicy = policy ?? null;
  if (!environment.branchPolicy?.custom_branch_policies) environment.patterns = [];
  return describe(github, environment);
}

function withPatterns(request: Request, name: string): Environment {
  const environment = find(request, name);
  if (!environment.branchPolicy?.custom_branch_policies) throw notFound();
  return environment;
}

function addPattern(request: Request, name: string): Json {
  request.requireFields(["name"], ["type"]);
  const { patterns } = withPatterns(request, name);
  const pattern = { id: 500 + patterns.length, name: request.body.name, type: request.body.type ?? "branch" };
  if (patterns.some((one) => one.name === pattern.name && one.type === pattern.type))
    throw new Failure(303, "See Other");
  patterns.push(pattern);
  return pattern;
}

const PATTERNS = "~/environments/([^/]+)/deployment-branch-policies";

export const ENVIRONMENT_ROUTES: readonly Route[] = [
  [/^GET ~\/environments\/([^/]+)$/, (request, name) => describe(request.github, find(request, name))],
  [/^PUT ~\/environments\/([^/]+)$/, put],
  [
    new RegExp(`^GET ${PATTERNS}$`),
    (request, name) => ({ branch_policies: request.page(withPatterns(request, name).patterns) }),
  ],
  [new RegExp(`^POST ${PATTERNS}$`), addPattern],
  [
    new RegExp(`^DELETE ${PATTERNS}/(\\d+)$`),
    (request, name, id) => {
      const environment = withPatterns(request, name);
      environment.patterns = environment.patterns.filter((one) => one.id !== Number(id));
    },
  ],
  [
    /^GET ~\/environments\/([^/]+)\/variables$/,
    (request, name) => request.variables(find(request, name).variables),
  ],
  [
    /^DELETE ~\/environments\/([^/]+)\/variables\/(\w+)$/,
    (request, name, variable) => void delete find(request, name).variables[variable],
  ],
];
