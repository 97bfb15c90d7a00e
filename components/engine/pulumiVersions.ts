import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import {
  type PulumiPackage,
  SUPPORTED_PULUMI_PACKAGES,
  unsupportedPackages,
} from "../../core/pulumiPackages.ts";
import { endRun, runError } from "./endRun.ts";

const require = createRequire(import.meta.url);

const SDK = "@pulumi/pulumi";

/**
 * Checks the installed Pulumi packages. npm's own check of peer dependencies is not enough: it can be turned off, and it
 * does not cover the copy of the SDK that a provider's package loads.
 *
 * @throws RunError that names each unsupported package and the command that fixes it.
 */
export function requirePulumiPackages(): void {
  const names = Object.keys(SUPPORTED_PULUMI_PACKAGES) as PulumiPackage[];
  const installed = names.flatMap((name) => {
    const manifest = require.resolve(`${name}/package.json`);
    const own = { name, version: versionIn(manifest) };
    if (name === SDK) return [own];
    const sdk = require.resolve(`${SDK}/package.json`, { paths: [dirname(manifest)] });
    return [own, { name: SDK, version: versionIn(sdk) } as const];
  });
  const problem = unsupportedPackages(installed);
  if (problem) throw runError(problem);
}

/** Ends the run if the Pulumi CLI is too old. A program of the user's own may have no `requiredPulumiVersion`. */
export async function requirePulumiCli(): Promise<void> {
  const [oldest] = SUPPORTED_PULUMI_PACKAGES[SDK];
  await pulumi
    .requirePulumiVersion(`>=${oldest}`)
    .catch((error: Error) =>
      endRun(`EtcdCluster needs Pulumi ${oldest} or later; nothing was changed: ${error.message}`),
    );
}

function versionIn(manifest: string): string {
  return JSON.parse(readFileSync(manifest, "utf8")).version;
}
