import { ghFind, ghGet } from "../../gh.ts";
import { type Repository, Unusable } from "./repository.ts";

export interface Reviewer {
  readonly type: "User" | "Team";
  readonly id: number;
  readonly name: string;
}

export function isSameReviewer(one: Reviewer, other: Reviewer): boolean {
  return one.type === other.type && one.id === other.id;
}

export function withoutRepeats(reviewers: readonly Reviewer[]): Reviewer[] {
  return reviewers.filter(
    (one, index) => reviewers.findIndex((other) => isSameReviewer(one, other)) === index,
  );
}

/** The user that gh is logged in as. */
export async function readCaller(): Promise<Reviewer> {
  const { id, login } = await ghGet<{ id: number; login: string }>("user");
  return { type: "User", id, name: login };
}

/** Looks up a value of `--reviewer`. @throws Unusable if GitHub would drop that reviewer without saying so. */
export async function findReviewer(name: string, repository: Repository): Promise<Reviewer> {
  const [owner, team] = name.split("/");
  const path = team ? `orgs/${owner}/teams/${team}` : `users/${name}`;
  const found = await ghFind<{ id: number }>(path);
  if (!found)
    throw new Unusable(
      `the reviewer ${name} does not exist, or you cannot see it`,
      "give --reviewer with a user's login, or with ORG/TEAM as in the team's URL",
    );
  if (!(await (team ? teamHasAccess(path, repository) : userHasAccess(name, repository))))
    throw new Unusable(
      `the reviewer ${name} has no write access to ${repository.name}`,
      `give ${name} write access in the repository's settings`,
    );
  return { type: team ? "Team" : "User", id: found.id, name };
}

async function teamHasAccess(team: string, { name }: Repository): Promise<boolean> {
  return (await ghFind(`${team}/repos/${name}`)) !== undefined;
}

/** Everyone can read a public repository, so read access does not tell a colleague from a mistyped login. */
async function userHasAccess(login: string, { path }: Repository): Promise<boolean> {
  const access = await ghFind<{ permission: string }>(`${path}/collaborators/${login}/permission`);
  return ["write", "admin"].includes(access?.permission ?? "");
}
