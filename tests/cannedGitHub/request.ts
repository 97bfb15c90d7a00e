import type { Json } from "../cannedGoogle/cloud.ts";
import { CALLER, Failure, type GitHubState, notFound } from "./state.ts";

/** `METHOD path`, where `~` stands for `repos/OWNER/REPO`, and the answer to it. No answer means 204. */
export type Route = readonly [RegExp, (request: Request, ...groups: string[]) => unknown];

/** One request, with the checks that GitHub makes before it answers. */
export class Request {
  readonly github: GitHubState;
  readonly query: URLSearchParams;
  readonly body: Json;
  constructor(github: GitHubState, query: URLSearchParams, body: Json) {
    this.github = github;
    this.query = query;
    this.body = body;
  }

  /** One page of a list. Variables come in smaller pages than the rest. */
  page<T>(items: readonly T[], usual = 30, largest = 100): T[] {
    const size = Math.min(Number(this.query.get("per_page") ?? usual), largest);
    const page = Number(this.query.get("page") ?? 1);
    return items.slice((page - 1) * size, page * size);
  }

  variables(values: Readonly<Record<string, string>>): Json {
    const all = Object.entries(values).map(([name, value]) => ({ name, value }));
    return { total_count: all.length, variables: this.page(all, 10, 30) };
  }

  requireAdmin(): void {
    if (this.github.people[CALLER]?.access !== "admin") throw notFound();
  }

  requireBranchRules(): void {
    if (!this.github.planHasBranchRules)
      throw new Failure(403, "Upgrade to GitHub Pro or make this repository public to enable this feature.");
  }

  /** Refuses a body that lacks a required field, or has one that the API reference does not list. */
  requireFields(required: readonly string[], optional: readonly string[] = [], body = this.body): void {
    const wrong = [
      ...required.filter((name) => !(name in body)),
      ...Object.keys(body).filter((name) => ![...required, ...optional].includes(name)),
    ];
    if (wrong.length > 0) throw new Failure(422, `Invalid request. Check ${wrong.join(", ")}.`);
  }
}
