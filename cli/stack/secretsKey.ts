import { existsSync } from "node:fs";
import { relative, resolve } from "node:path";
import { shellQuote } from "../../core/controller/shell.ts";
import { at } from "../../core/json.ts";
import { printable } from "../../core/printable.ts";
import { deploymentIn } from "../../core/stackExport.ts";
import { pulumiCommand, type Target } from "../../core/toolCommand.ts";
import { readYaml } from "../preflight/stackFile.ts";
import { findProject } from "./projectFiles.ts";
import { identifyStack, type StackName } from "./stackName.ts";
import { readText } from "./textFile.ts";

// Pulumi reads the state with the key that the state names, and writes it with the key in the stack's file. It never
// says that the two differ, so an outdated or overwritten file silently moves every private key under another key.

export const KEY_GUIDE = "docs/operate/security.md#the-states-key";

/** A stack file whose key is not the state's. Either of them can be the right one. */
export interface KeyMismatch {
  readonly file: string;
  readonly inFile: string;
  readonly inState: string;
  /** Sentences on how to keep each key. Neither way needs a running cluster. */
  readonly fixes: readonly string[];
}

/** `encryptedKey` is the data key, encrypted by KMS. It is no secret, and is committed with the stack's file. */
type Key = { readonly url: string; readonly encryptedKey: string } | "a passphrase" | "Pulumi Cloud's key";

/**
 * Compares the keys, if either is a KMS key. Salts are not compared, because one passphrase can have many.
 *
 * @param exported the stack's state, with or without its secrets.
 * @throws Error if the stack's file cannot be read.
 */
export function keyMismatch(exported: string, target: Target): KeyMismatch | undefined {
  const { stackUrn, secretsProvider } = deploymentIn(exported);
  const inState = keyOfState(secretsProvider);
  // An empty state has no secrets yet, but the first `up` would silently drop the KMS key that was chosen for them.
  if (!inState || (!stackUrn && typeof inState !== "object")) return undefined;
  const name = identifyStack(stackUrn, target);
  const path = stackFileOf(name, target);
  if (!path) return undefined;
  // Without a KMS key on either side there is nothing to compare, so the file need not be one that we can parse.
  if (typeof inState !== "object" && !mentionsProvider(path)) return undefined;
  const inFile = existsSync(path) ? keyOfFile(readYaml(path)) : undefined;
  if (typeof inState !== "object" && typeof inFile !== "object") return undefined;
  if (describeKey(inFile) === describeKey(inState)) return undefined;

  const file = relative(".", path);
  const onStack = { ...target, stack: target.stack ?? name.stack };
  const hasPassphrase = [inFile, inState].includes("a passphrase");
  const fixes = [
    hasPassphrase &&
      "A passphrase may be empty: anyone who can read a state that is or was under it then has the private keys.",
    `To keep the state's key, get the right version of ${file} from Git, or ${editFor(inState, onStack)}.`,
    inFile
      ? `To keep the file's key, re-encrypt the state: \`${reEncryptCommand(stackUrn, onStack)}\`.`
      : "If you give Pulumi another file with --config-file, give it to preview, guard and verify too.",
    hasPassphrase &&
      "The env file of a stack with a KMS key turns off the prompt for a passphrase. If you need the passphrase, export PULUMI_CONFIG_PASSPHRASE after you source that file.",
  ];
  return {
    file,
    inFile: existsSync(path) ? describeKey(inFile) : "no key, because it does not exist",
    inState: describeKey(inState),
    fixes: fixes.filter((fix) => fix !== false),
  };
}

export function describeMismatch({ file, inFile, inState, fixes }: KeyMismatch): string {
  const lines = [
    `${file} does not have the key that encrypts the stack's state. The next \`pulumi up\` or \`pulumi refresh\` would re-encrypt the state.`,
    `  the state has ${inState}`,
    `  the file has  ${inFile}`,
    `First find out which is right: ${KEY_GUIDE}`,
    ...fixes,
  ];
  return lines.map(printable).join("\n");
}

/** Describes a mismatch, or why the keys could not be compared. It never throws. */
export function keyWarning(exported: string, target: Target): string | undefined {
  try {
    const mismatch = keyMismatch(exported, target);
    return mismatch && describeMismatch(mismatch);
  } catch (error) {
    return `the stack file's key was not compared with the state's: ${(error as Error).message}`;
  }
}

/** Undefined outside the stack's project, where a fully qualified name still opens the stack but no `up` can run. */
function stackFileOf({ stack, project }: StackName, { cwd = ".", configFile }: Target): string | undefined {
  if (configFile) return resolve(cwd, configFile);
  const found = findProject(cwd);
  return !project || found?.name === project ? found?.stackFile(stack) : undefined;
}

function mentionsProvider(path: string): boolean {
  return existsSync(path) && readText(path).includes("secretsprovider");
}

function keyOfState(provider: unknown): Key | undefined {
  const text = (name: string) => String(at(provider, "state", name) ?? "");
  const type = at(provider, "type");
  if (type === "cloud") return { url: text("url"), encryptedKey: text("encryptedkey") };
  if (type === "passphrase") return "a passphrase";
  return type === "service" ? "Pulumi Cloud's key" : undefined;
}

/** As in Pulumi, a provider's URL takes precedence over a salt. */
function keyOfFile(file: Readonly<Record<string, unknown>>): Key | undefined {
  const url = String(file.secretsprovider ?? "");
  // Pulumi's Base64 decoder skips line breaks, such as the one that ends a `>` block.
  const encryptedKey = String(file.encryptedkey ?? "").replace(/[\r\n]/g, "");
  if (url.includes("://")) return { url, encryptedKey };
  return file.encryptionsalt ? "a passphrase" : undefined;
}

function describeKey(key: Key | undefined): string {
  if (typeof key !== "object") return key ?? "no key";
  return `secretsprovider ${key.url} and ${key.encryptedKey ? `encryptedkey ${key.encryptedKey}` : "no encryptedkey"}`;
}

/** The salt is not printed, because it allows guessing the passphrase, and this text can end up in a pull request. */
function editFor(inState: Key, target: Target): string {
  if (typeof inState === "object")
    return "set its secretsprovider and encryptedkey to the state's, and remove any encryptionsalt";
  const remove = "remove its secretsprovider and encryptedkey";
  const salt = `${pulumiCommand("stack export", target)} | jq -r .deployment.secrets_providers.state.salt`;
  return inState === "a passphrase"
    ? `${remove}, and set encryptionsalt to the output of \`${salt}\``
    : remove;
}

/**
 * The stack's own resource has no provider, so refreshing it only rewrites the state, as does refreshing an empty one.
 * `change-secrets-provider` would generate a third key, and has no `--config-file`.
 */
function reEncryptCommand(stackUrn: string | undefined, target: Target): string {
  return pulumiCommand(stackUrn ? `refresh --yes --target ${shellQuote(stackUrn)}` : "refresh --yes", target);
}
