import type { Json } from "../cannedGoogle/cloud.ts";
import type { Request, Route } from "./request.ts";
import { Failure, notFound } from "./state.ts";

const REVIEW_PARAMETERS = [
  "dismiss_stale_reviews_on_push",
  "require_code_owner_review",
  "require_last_push_approval",
  "required_approving_review_count",
  "required_review_thread_resolution",
];

const CHECK_PARAMETERS = ["required_status_checks", "strict_required_status_checks_policy"];

const idOf = ({ github }: Request, ruleset: Json) => 7000 + github.rulesets.indexOf(ruleset);

function activeRules(request: Request): Json[] {
  return request.page(
    request.github
      .activeRulesets()
      .flatMap((ruleset) =>
        ruleset.rules.map((rule: Json) => ({ ...rule, ruleset_id: idOf(request, ruleset) })),
      ),
  );
}

/** Only someone who may edit a ruleset sees who can bypass it. gh's usual scopes cannot edit an organisation's. */
function getRuleset(request: Request, id: string): Json {
  const ruleset = request.github.rulesets.find((one) => idOf(request, one) === Number(id));
  if (!ruleset) throw notFound();
  const { bypass_actors = [], ...rest } = ruleset;
  return ruleset.source_type === "Organization" ? rest : { ...rest, bypass_actors };
}

function addRuleset(request: Request): Json {
  const { github, body } = request;
  request.requireFields(["name", "enforcement"], ["target", "bypass_actors", "conditions", "rules"]);
  for (const { type, parameters } of body.rules ?? []) {
    if (type === "pull_request") request.requireFields(REVIEW_PARAMETERS, [], parameters);
    if (type === "required_status_checks") request.requireFields(CHECK_PARAMETERS, [], parameters);
  }
  if (github.rulesets.some(({ name }) => name === body.name)) throw new Failure(422, "Name must be unique");
  github.rulesets.push(body);
  return body;
}

function classicProtection(request: Request): Json {
  request.requireAdmin();
  if (!request.github.classicProtection) throw new Failure(404, "Branch not protected");
  return request.github.classicProtection;
}

const ROUTES: readonly Route[] = [
  [/^GET ~\/rules\/branches\/main$/, activeRules],
  [/^GET ~\/rulesets$/, (request) => request.page(request.github.rulesets).map(({ name }) => ({ name }))],
  [/^GET ~\/rulesets\/(\d+)$/, getRuleset],
  [/^POST ~\/rulesets$/, addRuleset],
  [/^GET ~\/branches\/main\/protection$/, classicProtection],
];

/** Rulesets and classic protection. A private repository on the Free plan has neither. */
export const BRANCH_ROUTES = ROUTES.map(
  ([pattern, answer]): Route => [
    pattern,
    (request, ...groups) => {
      request.requireBranchRules();
      return answer(request, ...groups);
    },
  ],
);
