// Any job on a branch can write that branch's Actions cache, whatever its `permissions`, and can upload an artifact. Some
// jobs run unreviewed packages, so a job that can log in to Google Cloud must read neither.

import { posix } from "node:path";
import { parse } from "yaml";

type Inputs = Readonly<Record<string, unknown>>;
type Permissions = string | Readonly<Record<string, string>>;

interface Step {
  readonly uses?: string;
  readonly run?: string;
  readonly with?: Inputs;
}

interface Workflow {
  readonly permissions?: Permissions;
  readonly jobs: Record<string, { permissions?: Permissions; uses?: string; steps?: readonly Step[] }>;
}

/** The text of the repository's files, by their path from the root. */
export type Files = Readonly<Record<string, string>>;

/**
 * The actions whose source has been read at this commit, and the inputs with which each uses no cache and no artifact.
 * Any other action or commit is refused, because many actions cache by default, and some began to in a later release.
 */
const REVIEWED_ACTIONS: Readonly<Record<string, (inputs: Inputs) => boolean>> = {
  "actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1": () => true,
  // `cache` applies whatever the other input says. Without it, a `packageManager` in package.json turns the cache on.
  "actions/setup-node@8fccf151e3ba8038c300f83b40c8fd1e94f9c5ce": (inputs) =>
    !("cache" in inputs) && String(inputs["package-manager-cache"]) === "false",
  "google-github-actions/auth@9f7340860df7cdfaba9f643d21e26ff0024a5e77": () => true,
  // A version such as `pr#123` is downloaded from an artifact. The step `sdk` lets only a plain version through.
  "pulumi/actions@0ce33695f880624d4f27bd6db25e680c7df4d551": (inputs) =>
    /^(\d+\.\d+\.\d+|\$\{\{ steps\.sdk\.outputs\.version \}\})$/.test(String(inputs["pulumi-version"])),
};

/** How a script reaches an artifact or the cache: with gh, the REST API, the runner's own services, or Docker. */
const DOWNLOAD = /\brun\s+download\b|\/artifacts\b|\bACTIONS_(CACHE|RESULTS|RUNTIME)_|\btype=gha\b/;

/** Returns a line for each way in which a job with `id-token: write` may restore a cache or download an artifact. */
export function sharedStorageReads(files: Files): string[] {
  const workflows = Object.keys(files).filter((path) => /^\.github\/workflows\/[^/]+\.ya?ml$/.test(path));
  return workflows.flatMap((path) => readsOfWorkflow(files, path));
}

/** @param inherited the permissions of the calling job. GitHub's own defaults never include `id-token`. */
function readsOfWorkflow(files: Files, path: string, inherited: Permissions = {}): string[] {
  const workflow: Workflow = parse(files[path] ?? "");
  return Object.entries(workflow.jobs).flatMap(([name, { permissions: own, uses, steps = [] }]) => {
    const permissions = own ?? workflow.permissions ?? inherited;
    const canLogIn =
      typeof permissions === "string" ? permissions === "write-all" : permissions["id-token"] === "write";
    if (!canLogIn) return [];
    const reads = uses?.startsWith("./")
      ? readsOfWorkflow(files, posix.normalize(uses), permissions)
      : (uses ? [{ uses }] : steps).flatMap((step) => readsOfStep(files, step));
    return reads.map((read) => `${posix.basename(path)} ${name}: ${read}`);
  });
}

function readsOfStep(files: Files, { uses, run = "", with: given = {} }: Step): string[] {
  if (!uses) return readsOfScript(files, run);
  if (uses.startsWith("./")) {
    const text = files[posix.join(uses, "action.yml")] ?? files[posix.join(uses, "action.yaml")];
    const steps: Step[] | undefined = parse(text ?? "")?.runs.steps;
    if (!steps) return [`${uses} is not a composite action, so it cannot be checked`];
    return steps.flatMap((step) => readsOfStep(files, step)).map((read) => `${uses}: ${read}`);
  }
  const isSafeWith = REVIEWED_ACTIONS[uses];
  if (!isSafeWith) return [`${uses} may use a cache or an artifact; read it, and add it to REVIEWED_ACTIONS`];
  // GitHub ignores the case of an input's name.
  const inputs = Object.fromEntries(Object.entries(given).map(([key, value]) => [key.toLowerCase(), value]));
  return isSafeWith(inputs) ? [] : [`${uses} may use a cache or an artifact with these inputs`];
}

/** Follows the shell scripts that a script names, by their file name, because the directory may be a variable. */
function readsOfScript(files: Files, script: string): string[] {
  const scripts = new Set([script]);
  for (const text of scripts)
    for (const [path, called] of Object.entries(files))
      if (path.endsWith(".sh") && text.includes(posix.basename(path))) scripts.add(called);
  return [...scripts].flatMap((text) => {
    const [found] = DOWNLOAD.exec(text.replaceAll("\\\n", " ")) ?? [];
    return found ? [`a script has \`${found}\``] : [];
  });
}
