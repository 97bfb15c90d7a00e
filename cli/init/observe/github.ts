// Asks GitHub about the repository. One failed call makes all of it unreadable, because what cannot be seen may be exposed.

import { type GhError, ghFind, ghGet, ghList } from "../../gh.ts";
import { absent, type Fact, factOf, factsOf, known } from "../../preflight/fact.ts";
import { peopleOf, slugOf } from "../decide/github/reviewers.ts";
import { goalOnPlan } from "../decide/github/safeOnly.ts";
import { checkRepository, checkUsable } from "../decide/github/usable.ts";
import type { GitHubFacts, GitHubSetup, Repository, Variable, VariableFacts } from "../facts/github.ts";
import type { GitHubGoal } from "../goal/github.ts";
import { environmentOf } from "../goal/jobs.ts";
import { areFilesInMain } from "./files.ts";
import { ghFact, readProtection, readRepository, refusalOf } from "./protection.ts";

export function observeGitHub(goal: GitHubGoal): Promise<Fact<GitHubFacts>> {
  return ghFact(readGitHub(goal));
}

async function readGitHub(asked: GitHubGoal): Promise<GitHubFacts> {
  const { repository, activeRules } = await readRepository(asked.repository);
  const teamSizes: Record<string, number | undefined> = {};
  const [{ id, login }, reviewers] = await Promise.all([
    ghGet<{ id: number; login: string }>("user"),
    factsOf(checkRepository(repository) ? [] : asked.reviewers, (name) =>
      readReviewer(name, repository, teamSizes),
    ),
  ]);
  const found: GitHubFacts = { repository, caller: { type: "User", id, name: login }, reviewers };
  if (checkUsable(asked, found)) return found;

  const [goal, people, { path }] = [goalOnPlan(asked, repository), peopleOf(asked, found), repository];
  const [protection, variables, actions, workflows] = await Promise.all([
    readProtection(goal, people, repository, activeRules),
    readVariables(goal, repository),
    ghGet<GitHubSetup["actions"]>(`${path}/actions/permissions`),
    ghList<GitHubSetup["workflows"][number]>(`${path}/actions/workflows`, "workflows"),
  ]);
  const teams = [protection?.preview, protection?.up].flatMap((one) =>
    one?.reviewers.length === 1 ? one.reviewers : [],
  );
  const unread = new Set(
    teams.filter((one) => one.type === "Team" && !(slugOf(one) in teamSizes)).map(slugOf),
  );
  await Promise.all(
    [...(goal.isReviewed ? unread : [])].map(async (slug) => {
      teamSizes[slug] = (
        await factOf(ghGet<Team>(`orgs/${repository.owner}/teams/${slug}`))
      ).value?.members_count;
    }),
  );
  const setup = {
    protection,
    teamSizes,
    variables,
    actions,
    workflows,
    areFilesInMain: areFilesInMain(goal.checkout),
  };
  return { ...found, setup };
}

interface Team {
  readonly id: number;
  readonly members_count?: number;
}

/** @param teamSizes gets the size of a team, which comes with the same answer. */
async function readReviewer(
  name: string,
  repository: Repository,
  teamSizes: Record<string, number | undefined>,
): Promise<GitHubFacts["reviewers"][string]> {
  const [owner, team] = name.split("/");
  const path = team ? `orgs/${owner}/teams/${team}` : `users/${name}`;
  const found = await ghFind<Team>(path);
  if (!found) return absent();
  if (team) {
    teamSizes[team] = found.members_count;
    const hasWriteAccess = (await ghFind(`${path}/repos/${repository.name}`)) !== undefined;
    return known({ type: "Team", id: found.id, name, hasWriteAccess });
  }
  // Everyone can read a public repository, so read access does not tell a colleague from a mistyped login.
  const access = await ghFind<{ permission: string }>(`${repository.path}/collaborators/${name}/permission`);
  return known({
    type: "User",
    id: found.id,
    name,
    hasWriteAccess: ["write", "admin"].includes(access?.permission ?? ""),
  });
}

async function readVariables(
  { stack, jobs }: GitHubGoal,
  { path, isInOrganisation }: Repository,
): Promise<VariableFacts> {
  const [own, inherited, byEnvironment] = await Promise.all([
    ghList<Variable>(`${path}/actions/variables`, "variables"),
    isInOrganisation ? variablesIfAny(`${path}/actions/organization-variables`) : absent(),
    factsOf(
      jobs.map((job) => environmentOf(job, stack)),
      (name) => variablesIfAny(`${path}/environments/${name}/variables`),
    ),
  ]);
  return { own, inherited, byEnvironment };
}

/** The environment may not exist yet, and some plans do not have these variables. */
function variablesIfAny(path: string): Promise<Fact<Variable[]>> {
  return ghList<Variable>(path, "variables").then(known, (error: GhError) => {
    if (![403, 404, 422].includes(error.status ?? 0)) throw error;
    const isRefused = error.status === 403 && !error.message.includes("Upgrade to GitHub");
    return isRefused ? refusalOf(error) : absent(error.message);
  });
}
