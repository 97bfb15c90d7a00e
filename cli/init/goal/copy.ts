// Decides what `--from` does. It uses only the project's files, because the old stack's region may be down.

import { at } from "../../../core/json.ts";
import { SETTINGS } from "../../../core/settings/index.ts";
import { projectSettings } from "../../preflight/stackFile.ts";
import {
  type ConfigPath,
  type CopiedFile,
  type CopyRequest,
  configIn,
  copiedFile,
  regionOf,
  type StackTexts,
  secretsToSet,
} from "./copiedFile.ts";
import type { LocalProject, StackFiles } from "./localProject.ts";

export interface CopyFlags {
  readonly from: string;
  readonly stack?: string;
  readonly project: string;
  readonly region?: string;
}

/** A stack that starts from another's settings. */
export interface Copy {
  readonly from: string;
  readonly old: StackFiles;
  readonly path: string;
  /** The file to write. Undefined if the stack has one that names its project, as in a rerun. */
  readonly file: CopiedFile | undefined;
  /** Whether that replaces settings, such as a template's. */
  readonly replacesSettings: boolean;
  /** The old stack's secrets that the new one does not have yet. */
  readonly missingSecrets: readonly ConfigPath[];
  /** What the user has to change in the file before `init` can go on. */
  readonly obstacles: readonly string[];
}

/** Returns the files of the stack that `--from` names. @throws Error if there is no such stack, or it is the new one. */
export function oldStackOf({ stack, otherStacks }: LocalProject, flags: CopyFlags): StackFiles {
  const invalid = (fix: string) => new Error(`--from: got ${JSON.stringify(flags.from)}; ${fix}`);
  // The default is dev, whose settings nobody means to replace.
  if (flags.stack === undefined) throw invalid("also give --stack, with the new stack's name");
  // On macOS, names that differ only in case are the same file.
  if (flags.from.toLowerCase() === stack.toLowerCase())
    throw invalid("that is the stack to create. Give --stack a new name");
  const found = Object.hasOwn(otherStacks, flags.from) ? otherStacks[flags.from] : undefined;
  const names = Object.keys(otherStacks).join(", ") || "none";
  if (!found) throw invalid(`give the name of a stack that has a file. This project has: ${names}`);
  if (found.state !== "known") throw invalid(found.reason);
  return found.value;
}

/** @throws Error if there is nothing to copy, or the new stack's file may belong to an existing cluster. */
export function copyOf(local: LocalProject, flags: CopyFlags, texts: StackTexts): Copy {
  const { from, project } = flags;
  const { path } = texts;
  const old = oldStackOf(local, flags);
  if (Object.keys(configIn(texts.old)).length === 0)
    throw new Error(`--from: the file of stack ${from} has no settings to copy; leave out --from`);
  const [named, hasSettings] = [local.provider.project, Object.keys(configIn(texts.own)).length > 0];
  const isCreated = local.secretsProvider !== undefined;
  const startAgain = `If no cluster uses that file, delete it, and run init again. Otherwise give --stack a new name`;
  if (named === undefined && isCreated && hasSettings)
    throw new Error(`--from: ${path} has settings and a key, so it was left unchanged. ${startAgain}`);
  if (named !== undefined && named !== project)
    throw new Error(
      `--project: got ${project}, but ${path} is for ${named}, so it was left unchanged. ${startAgain}`,
    );

  const isKept = named !== undefined;
  const region = String(SETTINGS.region.read(flags.region ?? regionOf(isKept ? local : old)));
  const request = { local, from, old, texts, project, region };
  const file = isKept ? undefined : copiedFile(request);
  const config = configIn(file?.text ?? texts.own);
  return {
    from,
    old,
    path,
    file,
    replacesSettings: !isKept && hasSettings,
    missingSecrets: secretsToSet(request).filter((secret) => at(config, ...secret) === undefined),
    obstacles: leftInOldRegion(request, projectSettings(config, local.name)),
  };
}

/** Dropping one of these would put the cluster in a network of its own, or leave its disks without the team's key. */
function leftInOldRegion({ old, region }: CopyRequest, now: StackFiles["settings"]): string[] {
  if (region === regionOf(old)) return [];
  return Object.entries({ subnetwork: "subnet", diskKmsKey: "key" }).flatMap(([name, kind]) => {
    const value = now[name];
    const [, location] = /\/(?:regions|locations)\/([^/]+)/.exec(String(value)) ?? [];
    // A disk can also use a global key, or one in the multi-region around it.
    const isUsable = !location || location === "global" || `${region}-`.startsWith(`${location}-`);
    return isUsable || value !== old.settings[name]
      ? []
      : `${name}: got ${value}; set it to a ${kind} in ${region}`;
  });
}
