import { jsonOf } from "../../core/json.ts";
import { baseName } from "../gcloud.ts";
import { runPulumi } from "../pulumi.ts";
import type { LocalProject } from "./localProject.ts";

/** A stack as its backend lists it. */
export interface ListedStack {
  /** The backend's URL. An empty string stands for the backend of `pulumi login`. */
  readonly backendUrl: string;
  /** In Pulumi Cloud, the name may start with an organisation. */
  readonly name: string;
  readonly resources: number;
  readonly isInPulumiCloud: boolean;
}

/** Returns undefined if the backend does not have the stack. @throws Error if the backend cannot be read. */
export async function findStack(
  { dir, stack }: LocalProject,
  backendUrl: string,
): Promise<ListedStack | undefined> {
  const env = { ...process.env, PULUMI_BACKEND_URL: backendUrl };
  const { stdout, stderr, exitCode } = await runPulumi({}, ["stack", "ls", "--json"], {
    env,
    cwd: dir,
    limitMs: 120_000,
  });
  const stacks = jsonOf(stdout);
  if (exitCode !== 0 || !Array.isArray(stacks))
    throw new Error(`\`pulumi stack ls\` failed: ${stderr.trim()}`);
  const matches = stacks.filter(({ name }) => baseName(name) === stack);
  const found =
    matches.find(({ current }) => current) ?? matches.find(({ name }) => name === stack) ?? matches[0];
  return (
    found && {
      backendUrl,
      name: found.name,
      resources: found.resourceCount ?? 0,
      isInPulumiCloud: !!found.url,
    }
  );
}
