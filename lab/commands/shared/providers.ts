import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readlinkSync, renameSync, symlinkSync } from "node:fs";
import { basename, join } from "node:path";
import { LabError } from "./labError.ts";
import { labDirectory, labPath, ROOT } from "./paths.ts";
import { pluginKinds } from "./toolchain.ts";

/** The plugins that a Terraform provider can replace. */
const REPLACED = ["gcp", "tls"] as const;

/** A lab that runs the providers has this directory, with a link to each of them. */
const LINKS = labPath("providers");

/** True if new labs, such as those of the tests, run the Terraform providers. */
export function asksForProviders(): boolean {
  return process.env.ETCD_LAB_PLUGINS === "terraform";
}

/** The paths of the providers, which are downloaded first if necessary. @throws LabError if they cannot be had. */
export function providerBinaries(): Readonly<Record<(typeof REPLACED)[number], string>> {
  const step = join(ROOT, "lab/toolchain/steps/providers.sh");
  try {
    // Send the script's log to stderr, because stdout may carry the engine's JSON.
    execFileSync(step, ["make"], { stdio: ["ignore", process.stderr, process.stderr] });
  } catch {
    throw new LabError("the Terraform providers are not available");
  }
  const [gcp = "", tls = ""] = execFileSync(step, ["path"], { encoding: "utf8" }).split("\n");
  return { gcp, tls };
}

/** The file name of the provider that this lab runs in place of a plugin, if it runs one. */
export function providerFor(plugin: string): string | undefined {
  const link = join(LINKS, plugin);
  return existsSync(link) ? basename(readlinkSync(link)) : undefined;
}

/**
 * Applies `ETCD_LAB_PLUGINS` to a new lab. A lab keeps its choice, because its state has the outputs of those plugins.
 *
 * @param hasState whether Pulumi has run in this lab
 * @returns the directory with the links to the providers, or undefined if this lab does not run them.
 * @throws LabError if the variable asks for other plugins than the lab has.
 */
export function chooseProviders(hasState: boolean): string | undefined {
  const choice = process.env.ETCD_LAB_PLUGINS;
  const hasProviders = existsSync(LINKS);
  if (!choice || asksForProviders() === hasProviders) return hasProviders ? LINKS : undefined;
  if (hasProviders || hasState)
    throw new LabError(
      `ETCD_LAB_PLUGINS=${choice}: this lab was started with other plugins; unset it, or remove the lab with \`npm run lab -- down\``,
    );
  // The engine finds the providers through the scripts that start the stand-ins.
  if (pluginKinds().some(({ name, kind }) => name !== "command" && kind === "official"))
    throw new LabError(
      "ETCD_LAB_PLUGINS=terraform: the cache has Pulumi's official plugins; run `ETCD_LAB_PLUGINS=stand-in lab/bin/setup` first",
    );
  const binaries = providerBinaries();
  const links = mkdtempSync(join(labDirectory(), "providers-"));
  for (const plugin of REPLACED) symlinkSync(binaries[plugin], join(links, plugin));
  renameSync(links, LINKS);
  return LINKS;
}
