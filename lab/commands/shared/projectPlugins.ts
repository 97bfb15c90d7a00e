import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { type InstalledPackage, isSupported } from "../../../core/pulumiPackages.ts";
import { ROOT } from "./paths.ts";

const PLUGINS = ["command", "gcp", "tls"] as const;

/**
 * Adds the plugins for the provider packages that a project has installed. The engine needs exactly their versions, and
 * cannot download them from inside the lab.
 */
export function addPluginsOf(projectDir: string, pulumiHome: string): void {
  for (const plugin of PLUGINS) {
    const installed = installedIn(projectDir, `@pulumi/${plugin}`);
    if (!installed || !isSupported(installed)) continue;
    const folder = join(pulumiHome, "plugins", `resource-${plugin}-v${installed.version}`);
    if (existsSync(join(folder, `pulumi-resource-${plugin}`))) continue;
    // Send the script's log to stderr, because stdout may carry the engine's JSON.
    execFileSync(join(ROOT, "lab/toolchain/steps/plugins.sh"), ["add", plugin, installed.version], {
      stdio: ["ignore", process.stderr, process.stderr],
    });
  }
}

function installedIn(projectDir: string, name: InstalledPackage["name"]): InstalledPackage | undefined {
  const folders = createRequire(join(projectDir, "package.json")).resolve.paths(name) ?? [];
  const manifest = folders.map((folder) => join(folder, name, "package.json")).find(existsSync);
  return manifest ? { name, version: JSON.parse(readFileSync(manifest, "utf8")).version } : undefined;
}
