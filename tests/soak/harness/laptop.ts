import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { execa } from "execa";
import { readToolchain } from "../../../lab/commands/shared/toolchain.ts";
import { netnsOf } from "../../../lab/hosts/names.ts";
import type { Lab } from "../../e2e/harness/lab.ts";

export const ROOT = resolve(import.meta.dirname, "../../..");

/**
 * Runs a shell command in the lab's network, as on a new user's laptop: with Pulumi, its plugins and the lab's gcloud,
 * but with no backend or stack. It has its own process group, so that a test can press Ctrl-C.
 */
export function onLaptop(lab: Lab, cwd: string, command: string, env: NodeJS.ProcessEnv = {}) {
  const { engineDir, pulumiHome } = readToolchain();
  const providers = join(lab.dir, "providers");
  return execa("ip", ["netns", "exec", netnsOf(lab.dir), "bash", "-c", command], {
    cwd,
    extendEnv: false,
    env: {
      HOME: process.env.HOME,
      PATH: [join(ROOT, "lab/gcloud"), engineDir, process.env.PATH].join(":"),
      ETCD_LAB_DIR: lab.dir,
      ETCD_LAB_ROOT: ROOT,
      ETCD_LAB_PROVIDER_LINKS: existsSync(providers) ? providers : "",
      PULUMI_HOME: pulumiHome,
      PULUMI_SKIP_UPDATE_CHECK: "true",
      PULUMI_HIDE_NOTIFICATIONS: "true",
      PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
      PULUMI_IGNORE_AMBIENT_PLUGINS: "true",
      PULUMI_DISABLE_REGISTRY_RESOLVE: "true",
      npm_config_update_notifier: "false",
      ...env,
    },
    detached: true,
    all: true,
    reject: false,
    stdin: "ignore",
  });
}

/** Fails with everything that the command printed, unless it exited with this code. */
export function expectExit(
  { exitCode, all }: { exitCode?: number | undefined; all?: string | undefined },
  code: number,
): void {
  if (exitCode !== code) throw new Error(`expected exit code ${code}, got ${exitCode}:\n${all}`);
}
