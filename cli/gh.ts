import { runProgram } from "../client/runProgram.ts";
import { at, jsonOf } from "../core/json.ts";
import { GH_API } from "./ghCommand.ts";

const TIME_LIMIT_MS = 120_000;
/** The largest page that every list allows. */
const PAGE_SIZE = 30;
const NOT_INSTALLED = "gh is not on the PATH";

/** Overrides the user's settings that make gh colour or page its JSON, or mix a trace into its errors. */
export const GH_ENV = { CLICOLOR_FORCE: "0", GH_FORCE_TTY: "", GH_DEBUG: "0" };

/** gh failed. The message is GitHub's or gh's own, on one line. */
export class GhError extends Error {
  readonly status: number | undefined;

  /** @param status the HTTP status, if GitHub answered. */
  constructor(message: string, status?: number) {
    super(message);
    this.status = status;
  }
}

/** What to do about a failed call before trying again. */
export function ghAdvice({ message, status }: GhError): string {
  const logIn = "run `gh auth login` as an administrator of the repository";
  if (message === NOT_INSTALLED) return `install gh from https://cli.github.com, and ${logIn}`;
  if (status === undefined)
    return `check your connection and \`gh auth status\`. If you are logged out, ${logIn}`;
  // GitHub also reports a rate limit with 403, so only the message tells it from a missing permission.
  if (status === 429 || /rate limit/i.test(message))
    return "wait until GitHub's rate limit resets, which can take an hour";
  if (status >= 500) return "wait a few minutes, or check https://www.githubstatus.com";
  if (status === 401) return `unset GH_TOKEN and GITHUB_TOKEN, and ${logIn}`;
  if (status === 403)
    return "check the access of the token that `gh auth status` shows. It may need your organisation's authorisation, and a fine-grained token needs permissions such as Administration, Actions, Environments and Variables";
  return "check the repository's name, and that `gh auth status` shows one of its administrators";
}

/** Reads from GitHub's REST API. @throws GhError */
export async function ghGet<T>(path: string): Promise<T> {
  const { stdout, stderr, exitCode, problem } = await runProgram([...GH_API, path], {
    limitMs: TIME_LIMIT_MS,
    env: { ...process.env, ...GH_ENV },
  });
  if (problem === "not-started") throw new GhError(NOT_INSTALLED);
  // A question with a yes or no, such as whether a team has access, is answered with an empty 204 or a 404.
  const body = jsonOf(stdout || "{}");
  if (exitCode === 0 && body !== undefined) return body as T;
  const message = stderr.replace(/^gh: /, "").replace(/\s+/g, " ").trim() || "gh gave no answer";
  const status = /HTTP (\d{3})/.exec(stderr)?.[1];
  throw new GhError(`${path}: ${message}`, status ? Number(status) : undefined);
}

/** Like {@link ghGet}, but returns undefined for a 404. */
export function ghFind<T>(path: string): Promise<T | undefined> {
  return ghGet<T>(path).catch((error: GhError) => {
    if (error.status !== 404) throw error;
    return undefined;
  });
}

/**
 * Reads every page of a list. gh's own `--slurp` is newer than the gh of Debian 12 and Ubuntu 24.04.
 *
 * @param field the field that holds the list, unless the answer is the list itself.
 */
export async function ghList<T>(path: string, field?: string): Promise<T[]> {
  const items: T[] = [];
  for (let page = 1; ; page++) {
    const body = await ghGet(`${path}?per_page=${PAGE_SIZE}&page=${page}`);
    const more = field ? at(body, field) : body;
    if (!Array.isArray(more)) throw new GhError(`${path}: the answer is not a list`);
    items.push(...more);
    if (more.length < PAGE_SIZE) return items;
  }
}
