// Who is on call, according to `--on-call` and to the record in the stack's env file.

import type { Goal } from "./goal.ts";
import type { LocalProject } from "./localProject.ts";

const MEMBER = /^(group|user):[^\s@,]+@[\w.-]+$/;
const NOBODY = "none";
/** The record is a comment, because no shell needs it. It names its stack, so that a copied file puts nobody on call. */
const RECORD = /^[ \t]*#[ \t]*On call for (\S+) in ([^\s:]+)[^:\n]*:(.*)\n?/gim;

/** @throws Error if the flags are invalid. */
export function namedOnCall(flags: readonly string[]): string[] | undefined {
  return flags.length > 0 ? membersIn(flags, "--on-call", "repeat the flag for each") : undefined;
}

/** Undefined if the env file has no record for this stack. @throws Error if the record is invalid. */
export function recordedOnCall({ stack, envFile }: LocalProject, project: string): string[] | undefined {
  const own = [...envFile.matchAll(RECORD)].filter(([, name, id]) => name === stack && id === project);
  const words = own.flatMap(([, , , list = ""]) => list.match(/[^\s,]+/g) ?? []);
  const source = `the people on call in Pulumi.${stack}.env`;
  return own.length > 0 ? membersIn(words, source, "separate them with spaces") : undefined;
}

/** The text of an env file, with this record in place of any other. A line that says the same stays as it was typed. */
export function withRecord(text: string, goal: Goal, members: readonly string[] | undefined): string {
  if (!members || members.join() === goal.recordedOnCall?.join()) return text;
  const list = members.join(" ") || NOBODY;
  return `${text.replace(RECORD, "")}# On call for ${goal.local.stack} in ${goal.project} (init reads this line): ${list}\n`;
}

/** Google may spell an address differently from the user. */
export function includesMember(members: readonly string[], member: string | undefined): boolean {
  return members.some((one) => one.toLowerCase() === member?.toLowerCase());
}

function membersIn(words: readonly string[], source: string, forSeveral: string): string[] {
  if (words.every((word) => word === NOBODY)) return [];
  const invalid = words.find((word) => !MEMBER.test(word));
  if (invalid !== undefined)
    throw new Error(
      `${source}: got ${JSON.stringify(invalid)}; write group:EMAIL or user:EMAIL, and ${forSeveral}. For nobody, write only ${NOBODY}`,
    );
  return words.filter((word, index) => !includesMember(words.slice(0, index), word));
}
