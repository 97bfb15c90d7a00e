import type { ByName, Fact } from "../../preflight/fact.ts";
import type { RawSettings } from "../../preflight/stackFile.ts";
import type { StackList } from "../../workflows/stackList.ts";
import type { Goal } from "./goal.ts";

/** What the Pulumi project's files say about one stack. */
export interface StackFiles {
  /** Whether the program takes its settings from the stack's file. If not, they are arguments in its code. */
  readonly readsStackFile: boolean;
  /** Whether the stack's file sets `deletionProtection: true`, even if the program does not read it. */
  readonly asksForProtection: boolean;
  /** The stack file's settings, without the encrypted ones. */
  readonly settings: RawSettings;
  /** The names of the encrypted ones. */
  readonly encryptedSettings: readonly string[];
  /** The stack file's configuration of Google's provider. */
  readonly provider: RawSettings;
  /** What encrypts the stack's secrets, if it has been created before. */
  readonly secretsProvider: string | undefined;
  /** The text of `Pulumi.STACK.env`, or an empty string. */
  readonly envFile: string;
}

/** The Pulumi project, and the stack that `init` is to set up. */
export interface LocalProject extends StackFiles {
  readonly dir: string;
  readonly name: string;
  readonly stack: string;
  /** The program's first file, from the project's directory. Undefined if it does not exist. */
  readonly entryPoint: string | undefined;
  /** The other stacks that have a stack file. A mistake in one of them must not stop this one. */
  readonly otherStacks: ByName<StackFiles>;
}

/** What the repository's files say about the workflows. */
export interface Checkout {
  /** The directory that has the workflows. */
  readonly root: string;
  readonly list: Fact<StackList>;
  /** The text of up.yml, if it exists. */
  readonly upWorkflow: string | undefined;
  /** Only a fork has this program's own tests. */
  readonly hasTestWorkflow: boolean;
  readonly hasCodeOwners: boolean;
  /** The paths of the stack's own files, from the root. */
  readonly stackFiles: readonly string[];
}

/**
 * Whether `init` knows these settings' values. It does not if they are encrypted, or are arguments in the program's code.
 * Without names, this asks only the latter.
 */
export function canSee(local: StackFiles, ...names: string[]): boolean {
  return local.readsStackFile && !names.some((name) => isSecret(local, name));
}

export function isSecret({ encryptedSettings }: StackFiles, name: string): boolean {
  return encryptedSettings.includes(name);
}

/** Whether the stack's file gives a setting a value, even one that is encrypted. */
export function isSetInFile(local: StackFiles, name: string): boolean {
  return !!local.settings[name] || isSecret(local, name);
}

/** Whether the stack's file mentions a setting at all. Any line is the user's decision, even one with an empty value. */
export function hasLine(local: StackFiles, name: string): boolean {
  return name in local.settings || isSecret(local, name);
}

/** Whether the stack is protected, and its file leaves this setting to `init`. */
export function isLeftOpen({ local, settings }: Goal, name: string): boolean {
  return canSee(local) && settings.deletionProtection && !hasLine(local, name);
}
