import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { homedir } from "node:os";
import { join } from "node:path";
import { runProgram } from "../../client/runProgram.ts";
import { at, jsonOf, record } from "../../core/json.ts";
import { gcloudJson } from "../gcloud.ts";
import { packageRoot, packageVersion } from "../ownPackage.ts";
import { pulumiVersion } from "../preflight/tools.ts";
import type { Scenario } from "./scenario.ts";

const require = createRequire(import.meta.url);

const SDKS = ["@pulumi/pulumi", "@pulumi/gcp", "@pulumi/command", "@pulumi/tls"];

/** The versions and settings for the report. Other settings appear by name only, because their values may be private. */
export async function setupOf({
  settings,
  upgrade,
  customised,
  provider,
}: Scenario): Promise<Record<string, string>> {
  const gcloud = await gcloudJson<Record<string, string>>("version").catch(() => undefined);
  const isGoogle = !("computeCustomEndpoint" in provider);
  return {
    "Compute Engine": isGoogle ? "Google's" : "a custom endpoint, such as the lab",
    "etcd-on-gce": await ownVersion(),
    "Pulumi CLI": (await pulumiVersion()) ?? "unknown",
    ...Object.fromEntries(
      SDKS.map((name) => [`\`${name}\``, versionIn(require.resolve(`${name}/package.json`))]),
    ),
    gcloud: gcloud?.["Google Cloud SDK"] ?? "unknown",
    "Node.js": `${process.versions.node} on ${process.platform} ${process.arch}`,
    etcd: `${settings.etcdVersion}, then ${upgrade.etcdVersion}`,
    cluster: `${settings.controllerCount} members in ${settings.zones.join(", ")}, \`sshReach\` ${settings.sshReach}`,
    ...(customised.length > 0 ? { "from `--settings`": customised.join(", ") } : {}),
  };
}

/** What the report must not contain, with the word to write instead. */
export function privateNames(
  scenario: Scenario,
  dir: string,
  projectNumber: string | undefined,
): Map<string, string> {
  const { project, networkProject, settingsProject, settings, provider, raw } = scenario;
  const texts = (value: unknown): string[] =>
    typeof value === "string" ? [value] : Object.values(record(value)).flatMap(texts);
  const otherProjects = texts([raw, provider]).flatMap((text) => /projects\/([^/]+)/.exec(text)?.[1] ?? []);
  const secrets = texts([provider.accessToken, provider.credentials]);
  const mirror = "etcdDownloadBaseUrl" in raw ? [new URL(settings.etcdDownloadBaseUrl).hostname] : [];
  const replace = (names: readonly (string | undefined)[], word: string) =>
    names.flatMap((name): [string, string][] => (name ? [[name, word]] : []));
  return new Map([
    ...replace(
      [networkProject, settingsProject, ...otherProjects, ...texts(provider.billingProject)],
      "OTHER_PROJECT",
    ),
    ...replace([project], "PROJECT"),
    ...replace([projectNumber], "NUMBER"),
    ...replace(secrets, "SECRET"),
    ...replace(mirror, "MIRROR"),
    ...replace([dir], "FOLDER"),
    ...replace([packageRoot()], "PACKAGE"),
    ...replace([homedir()], "HOME"),
  ]);
}

/** A fork's version number does not change between releases, so this adds the commit. */
async function ownVersion(): Promise<string> {
  const root = packageRoot();
  const version = packageVersion();
  if (!existsSync(join(root, ".git"))) return version;
  const describe = ["git", "describe", "--always", "--dirty", "--exclude=*"];
  const { stdout, exitCode } = await runProgram(describe, { cwd: root });
  return exitCode === 0 ? `${version} (${stdout.trim()})` : version;
}

function versionIn(manifest: string): string {
  return String(at(jsonOf(readFileSync(manifest, "utf8")), "version"));
}
