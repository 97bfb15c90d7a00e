import { spawnSync } from "node:child_process";
import { existsSync, statSync } from "node:fs";
import { relative } from "node:path";
import { shellQuote } from "../../core/controller/shell.ts";
import type { Target } from "../../core/toolCommand.ts";
import { err } from "../terminal.ts";
import { exportsOf, NO_PASSPHRASE_FILE, recordedBackend } from "./envFile.ts";
import { configuredProject, findProject } from "./projectFiles.ts";
import { canBeSourced, readText } from "./textFile.ts";

// Gives this process what `source Pulumi.STACK.env` gives a shell, so that a command works the same in every shell.

const AGENT_LIMIT_MS = 2_000;

/** A stack's env file that names its backend. */
export interface StackEnvFile {
  readonly path: string;
  readonly text: string;
  readonly backend: string;
}

/** Undefined without an env file, or if that file is for another project than the stack's settings. */
export function envFileOf({ stack = process.env.PULUMI_STACK, cwd }: Target): StackEnvFile | undefined {
  // The name is STACK, ORGANISATION/STACK or ORGANISATION/PROJECT/STACK.
  const [name, projectName, organisation] = (stack ?? "").split("/").reverse();
  const project = name ? findProject(cwd) : undefined;
  if (!name || !project || (organisation && projectName !== project.name)) return undefined;
  const [path, id] = [project.envFile(name), configuredProject(project, name)];
  if (!id || !existsSync(path)) return undefined;
  const text = readText(path);
  const backend = recordedBackend(text, id);
  return backend === undefined ? undefined : { path, text, backend };
}

/** Applies the backend and the safeguards of the target's env file. Returns the target, for the commands that it suggests. */
export function withStackEnvironment<Options extends Target>(target: Options): Options {
  const file = envFileOf(target);
  if (!file) return target;
  const changes = changesFor(file);
  for (const [name, value] of changes) {
    if (value === undefined) delete process.env[name];
    else process.env[name] = value;
  }
  if (isSshAgentDead()) delete process.env.SSH_AUTH_SOCK;
  if (changes.length === 0) return target;
  if (!canBeSourced(file.path))
    err(
      `warning: a shell cannot source ${relative(".", file.path)}, as \`pulumi\` itself needs. Save it as UTF-8 without a byte order mark, and with LF line endings.\n`,
    );
  return { ...target, sourceCommand: sourceCommand(file.path) };
}

/** The variables that this shell lacks, or has with another value. Undefined stands for one that has to be unset. */
export function changesFor({
  text,
  backend,
}: Omit<StackEnvFile, "path">): [name: string, value: string | undefined][] {
  const { env } = process;
  const { PULUMI_DIY_BACKEND_GZIP = env.PULUMI_DIY_BACKEND_GZIP } = exportsOf(text);
  const isBlocked = env.PULUMI_CONFIG_PASSPHRASE_FILE === NO_PASSPHRASE_FILE;
  // These mirror the lines that cli/init/decide/stack/envFile.ts writes.
  const passphrase = text.includes(NO_PASSPHRASE_FILE)
    ? {
        PULUMI_CONFIG_PASSPHRASE: env.PULUMI_CONFIG_PASSPHRASE || undefined,
        ...(hasContent(env.PULUMI_CONFIG_PASSPHRASE_FILE)
          ? {}
          : { PULUMI_CONFIG_PASSPHRASE_FILE: NO_PASSPHRASE_FILE }),
      }
    : isBlocked && { PULUMI_CONFIG_PASSPHRASE_FILE: undefined };
  // An empty URL selects the backend of `pulumi login`, as a missing one does.
  const url = backend === (env.PULUMI_BACKEND_URL ?? "") ? {} : { PULUMI_BACKEND_URL: backend };
  const wanted: NodeJS.ProcessEnv = { ...url, PULUMI_DIY_BACKEND_GZIP, ...passphrase };
  return Object.entries(wanted).filter(([name, value]) => env[name] !== value);
}

/** Without a slash, a shell would search the PATH first. */
export function sourceCommand(path: string): string {
  return `source ${shellQuote(relative(".", path).replace(/^(?!.*\/)/, "./"))}`;
}

function hasContent(path: string | undefined): boolean {
  return !!path && existsSync(path) && statSync(path).size > 0;
}

/** Pulumi fails on an agent that does not answer. `ssh-add` exits with code 1 if one answers but has no keys. */
function isSshAgentDead(): boolean {
  if (!process.env.SSH_AUTH_SOCK) return false;
  const { status } = spawnSync("ssh-add", ["-l"], { env: process.env, timeout: AGENT_LIMIT_MS });
  return status !== 0 && status !== 1;
}
