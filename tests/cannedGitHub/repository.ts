import type { Json } from "../cannedGoogle/cloud.ts";
import type { Request, Route } from "./request.ts";
import { CALLER, Failure, notFound, ORGANISATION, type Person, REPOSITORY } from "./state.ts";

function describe({ github }: Request): Json {
  return {
    id: github.id,
    full_name: REPOSITORY,
    private: github.visibility !== "public",
    visibility: github.visibility,
    default_branch: github.defaultBranch,
    has_issues: github.hasIssues,
    owner: { login: ORGANISATION, type: github.ownerType },
    permissions: { admin: github.people[CALLER]?.access === "admin" },
  };
}

function person({ github }: Request, name: string): Person {
  const [, found] =
    Object.entries(github.people).find(([one]) => one.toLowerCase() === name.toLowerCase()) ?? [];
  if (!found) throw notFound();
  return found;
}

function setVariable(request: Request, exists: boolean): Json {
  const { github, body } = request;
  request.requireFields(["name", "value"]);
  if (!/^[a-z_]\w*$/i.test(body.name))
    throw new Failure(422, "Variable names can only contain letters, digits and _.");
  const name = body.name.toUpperCase();
  if (name in github.variables !== exists) throw exists ? notFound() : new Failure(409, "Already exists");
  github.variables[name] = body.value;
  return {};
}

function listWorkflows(request: Request): Json {
  const { actions, doubts, workflows } = request.github;
  const listed = actions.enabled || doubts.listsWorkflowsWhileOff ? Object.entries(workflows) : [];
  return {
    workflows: request.page(listed.map(([file, state]) => ({ path: `.github/workflows/${file}`, state }))),
  };
}

/** The repository itself, its people, its variables and its settings for Actions. */
export const REPOSITORY_ROUTES: readonly Route[] = [
  [/^GET ~$/, describe],
  [
    /^PATCH ~$/,
    (request) => {
      request.requireFields(["has_issues"]);
      request.github.hasIssues = request.body.has_issues;
      return describe(request);
    },
  ],
  [/^GET user$/, (request) => ({ login: CALLER, id: person(request, CALLER).id })],
  [/^GET users\/([^/]+)$/, (request, login) => ({ login, id: person(request, login).id })],
  [
    /^GET orgs\/([^/]+)$/,
    ({ github }, login) => {
      if (github.ownerType !== "Organization") throw notFound();
      const showsPlan = github.callerOwnsOrganisation && github.hasAdminOrgScope;
      return { login, ...(showsPlan ? { plan: { name: github.plan } } : {}) };
    },
  ],
  [
    /^GET orgs\/([^/]+)\/teams\/([^/]+)$/,
    (request, org, slug) => ({
      slug,
      id: person(request, `${org}/${slug}`).id,
      members_count: request.github.teamSize,
    }),
  ],
  [
    /^GET orgs\/([^/]+)\/teams\/([^/]+)\/~$/,
    (request, org, slug) => {
      if (person(request, `${org}/${slug}`).access === "none") throw notFound();
    },
  ],
  [
    /^GET ~\/collaborators\/([^/]+)\/permission$/,
    (request, login) => {
      const { access } = person(request, login);
      // Everyone can read a public repository, which does not make them a collaborator.
      return { permission: access === "none" && request.github.visibility === "public" ? "read" : access };
    },
  ],
  [
    /^GET ~\/codeowners\/errors$/,
    ({ github }) => {
      if (!github.hasCodeOwners) throw notFound();
      return { errors: github.hasUnknownOwner ? [{ line: 1, kind: "Unknown owner" }] : [] };
    },
  ],
  [/^GET ~\/actions\/variables$/, (request) => request.variables(request.github.variables)],
  [/^POST ~\/actions\/variables$/, (request) => setVariable(request, false)],
  [/^PATCH ~\/actions\/variables\/\w+$/, (request) => void setVariable(request, true)],
  [
    /^DELETE ~\/actions\/variables\/(\w+)$/,
    ({ github }, name) => {
      if (!(name in github.variables)) throw notFound();
      delete github.variables[name];
    },
  ],
  [
    /^GET ~\/actions\/organization-variables$/,
    (request) => {
      if (request.github.ownerType !== "Organization") throw new Failure(422, "Validation Failed");
      return request.variables(request.github.organisationVariables);
    },
  ],
  [/^GET ~\/actions\/permissions$/, ({ github }) => github.actions],
  [
    /^PUT ~\/actions\/permissions$/,
    (request) => {
      request.requireFields(["enabled"], ["allowed_actions", "sha_pinning_required"]);
      request.github.actions = { allowed_actions: "all", sha_pinning_required: false, ...request.body };
    },
  ],
  [/^GET ~\/actions\/permissions\/workflow$/, ({ github }) => github.workflowPermissions],
  [
    /^PUT ~\/actions\/permissions\/workflow$/,
    (request) => {
      request.requireFields([], ["default_workflow_permissions", "can_approve_pull_request_reviews"]);
      request.github.workflowPermissions = { default_workflow_permissions: "write", ...request.body };
    },
  ],
  [/^GET ~\/actions\/workflows$/, listWorkflows],
  [
    /^PUT ~\/actions\/workflows\/([^/]+)\/enable$/,
    ({ github }, file) => {
      if (!(file in github.workflows)) throw notFound();
      github.workflows[file] = "active";
    },
  ],
];
