import { existsSync } from "node:fs";
import { join } from "node:path";

/** Returns the URL of a page such as `docs/operate/restore.md`, or nothing if it cannot be linked. */
export type PageUrl = (page: string) => string | undefined;

/**
 * Links to the manual at the commit of a GitHub Actions job. A repository that only installs the package does not have
 * the pages, so it gets no links.
 */
export function pageUrlIn(env: NodeJS.ProcessEnv): PageUrl | undefined {
  const { GITHUB_SERVER_URL, GITHUB_REPOSITORY, GITHUB_SHA, GITHUB_WORKSPACE } = env;
  if (!GITHUB_SERVER_URL || !GITHUB_REPOSITORY || !GITHUB_SHA || !GITHUB_WORKSPACE) return undefined;
  const root = `${GITHUB_SERVER_URL}/${GITHUB_REPOSITORY}/blob/${GITHUB_SHA}`;
  return (page) => (existsSync(join(GITHUB_WORKSPACE, page)) ? `${root}/${page}` : undefined);
}
