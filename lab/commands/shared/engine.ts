import { randomBytes } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { LAB_DIR, labDirectory, labPath, ROOT } from "./paths.ts";
import { processesWith, signal } from "./processes.ts";
import { chooseProviders } from "./providers.ts";
import { readToolchain } from "./toolchain.ts";

const STATE = "state";

/** The directory of the file backend that holds the stacks' state. */
export const STATE_DIR = labPath(STATE);

const BACKEND = "PULUMI_BACKEND_URL";

/** The environment entry, `NAME=value`, that identifies the engines, programs and plugins of the lab in a directory. */
function backendOf(labDir: string): string {
  return `${BACKEND}=${backendUrl(labDir)}`;
}

/**
 * Turns off the file backend's metadata files. An engine that is killed while writing one leaves it empty, and the
 * stack can then never be read again ("failed to load checkpoint: EOF").
 */
function backendUrl(labDir: string): string {
  return `file://${labDir}/${STATE}?metadata=skip`;
}

/** The running engines of the lab in a directory. */
export function enginesOf(labDir: string): number[] {
  return processesWith(backendOf(labDir)).filter((pid) => {
    try {
      return readFileSync(`/proc/${pid}/comm`, "utf8") === "pulumi\n";
    } catch {
      return false;
    }
  });
}

/**
 * SIGKILLs a lab's engines and their child processes, as if the operator's machine had died.
 *
 * @returns the engines.
 */
export function killEngines(labDir: string): number[] {
  const engines = enginesOf(labDir);
  // Kill the engine first, so that it can neither clean up after its plugins nor record their failure.
  for (const pid of engines) signal(pid, "SIGKILL");
  for (const pid of processesWith(backendOf(labDir))) signal(pid, "SIGKILL");
  return engines;
}

/** The passphrase of the lab's stacks, generated once for each lab. */
function passphraseFile(): string {
  labDirectory();
  const file = labPath("passphrase");
  if (!existsSync(file)) writeFileSync(file, randomBytes(24).toString("base64url"), { mode: 0o600 });
  return file;
}

/** See {@link chooseProviders}. */
export function choosePlugins(): string | undefined {
  return chooseProviders(existsSync(join(STATE_DIR, ".pulumi")));
}

/** The engine's environment: it uses the lab's state and plugins, and makes no requests to the internet. */
export function engineEnvironment(): NodeJS.ProcessEnv {
  const { engineDir, pulumiHome } = readToolchain();
  labDirectory(STATE);
  const env: NodeJS.ProcessEnv = {
    ...process.env,
    PATH: `${join(ROOT, "lab/gcloud")}:${engineDir}:${process.env.PATH ?? ""}`,
    ETCD_LAB_ROOT: ROOT,
    ETCD_LAB_PROVIDER_LINKS: choosePlugins() ?? "",
    PULUMI_HOME: pulumiHome,
    [BACKEND]: backendUrl(LAB_DIR),
    PULUMI_CONFIG_PASSPHRASE_FILE: passphraseFile(),
    PULUMI_SKIP_UPDATE_CHECK: "true",
    PULUMI_HIDE_NOTIFICATIONS: "true",
    PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
    PULUMI_IGNORE_AMBIENT_PLUGINS: "true",
    PULUMI_DISABLE_REGISTRY_RESOLVE: "true",
  };
  // An SSH agent would be used in addition to the deploy key, and a proxy is unreachable from the lab.
  const unwanted =
    /^(SSH_AUTH_SOCK|PULUMI_CONFIG_PASSPHRASE|PULUMI_ACCESS_TOKEN|PULUMI_STACK|https?_proxy|all_proxy|GOOGLE_.*)$/i;
  for (const name of Object.keys(env)) if (unwanted.test(name)) delete env[name];
  return env;
}
