import { ghCommand } from "../../../ghCommand.ts";
import { type CheckResult, notChecked, warning } from "../../../preflight/checkResult.ts";
import type { GitHubSetup, Repository } from "../../facts/github.ts";
import type { GitHubGoal } from "../../goal/github.ts";
import { WORKFLOW_OF } from "../../goal/jobs.ts";
import type { Action } from "../action.ts";
import type { Part } from "../part.ts";

const CHECK = "Workflows";
/** GitHub itself disables a scheduled workflow in a new fork, and after 60 days without activity. */
const DISABLED_BY_GITHUB = ["disabled_fork", "disabled_inactivity"];
/** The actions from other repositories that the workflows use, in the form of GitHub's allow list. */
const ACTIONS = "actions/checkout@*, actions/setup-node@*, google-github-actions/auth@*, pulumi/actions@*";

/** Finds out what keeps the stack's workflows from running, or from opening issues. */
export function planWorkflows(
  { jobs }: GitHubGoal,
  { path, name, hasIssues }: Repository,
  setup: GitHubSetup,
): Part {
  const { enabled, allowed_actions, sha_pinning_required } = setup.actions;
  const workflows = jobs.map((job) => {
    const file = WORKFLOW_OF[job];
    return { file, state: setup.workflows.find((one) => one.path === `.github/workflows/${file}`)?.state };
  });
  const enable = (file: string) => ghCommand("PUT", `${path}/actions/workflows/${file}/enable`);
  const actions: (Action | false)[] = [
    !hasIssues && {
      title: "Turn on issues, which the workflows open when something needs attention",
      command: ghCommand("PATCH", path, { has_issues: true }),
    },
    !enabled && {
      title:
        "Turn on GitHub Actions. This also lets jobs use the grants of every other stack, so audit those first",
      command: ghCommand("PUT", `${path}/actions/permissions`, {
        enabled: true,
        allowed_actions,
        sha_pinning_required,
      }),
    },
    ...workflows.map(
      ({ file, state = "" }) =>
        DISABLED_BY_GITHUB.includes(state) && { title: `Enable the workflow ${file}`, command: enable(file) },
    ),
  ];
  const unlisted = workflows.filter(({ state }) => !state || state === "deleted").map(({ file }) => file);
  const click = `once they are on main, open https://github.com/${name}/actions, enable workflows if it asks, and run init again`;
  return {
    actions: actions.filter((action) => action !== false),
    results: [
      ...checkAllowedActions(allowed_actions),
      ...(unlisted.length > 0 ? [warning(CHECK, `GitHub does not list ${unlisted.join(", ")}`, click)] : []),
      // A person disables `up` during an incident, when a run could do harm.
      ...workflows
        .filter(({ state }) => state === "disabled_manually")
        .map(({ file }) =>
          warning(CHECK, `someone has disabled ${file}`, `when it may run again:\n${enable(file)}`),
        ),
    ],
  };
}

function checkAllowedActions(allowed: string | undefined): CheckResult[] {
  const fix = `under Settings → Actions → General, allow ${ACTIONS}`;
  if (allowed === "local_only")
    return [
      warning(CHECK, "the repository allows only its owner's actions, so the workflows cannot start", fix),
    ];
  // The list can also admit an action through a wildcard, or because its creator is verified.
  if (allowed === "selected")
    return [notChecked(CHECK, "whether the repository's allow list has the workflows' actions", fix)];
  return [];
}
