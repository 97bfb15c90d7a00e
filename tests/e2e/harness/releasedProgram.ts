import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { mirrorSums } from "../../../lab/commands/shared/mirrorSums.ts";
import { testPackages } from "../../testPackages.ts";
import type { Lab } from "./lab.ts";

const ROOT = join(import.meta.dirname, "../../..");
const PROVIDERS = ["@pulumi/gcp", "@pulumi/tls"];
/** The checkout lacks tsx, and the tools of the releases before 0.13.0 cannot load its version of execa. */
const RELEASED_PACKAGES = ["execa", "tsx"];

/** Looks up a release's commit in the one place that lists them. */
export function commitOf(release: string): string {
  const page = "docs/develop/compatibility.md";
  const rows = readFileSync(join(ROOT, page), "utf8").matchAll(/^\| (\S+) \| `([0-9a-f]{40})` \|/gm);
  const commit = [...rows].find(([, name]) => name === release)?.[2];
  if (!commit) throw new Error(`${page} lists no release ${release}`);
  return commit;
}

/**
 * Extracts a release into the lab's directory. `lab pulumi -C` then runs its program, and `lab tool -C` its tool. Only the
 * installed packages and the lab's settings come from the checkout.
 *
 * @returns the project's directory.
 * @throws Error if this clone does not have the commit.
 */
export function programOf(commit: string, lab: Lab): string {
  if (spawnSync("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: ROOT }).status !== 0) {
    throw new Error(`this test needs commit ${commit}, which this clone lacks; run git fetch --unshallow`);
  }
  const dir = join(lab.dir, `program-${commit.slice(0, 7)}`);
  mkdirSync(dir);
  const paths = [":!Pulumi.lab.yaml", ":!docs", ":!lab", ":!tests"];
  const archive = execFileSync("git", ["archive", commit, "--", ...paths], { cwd: ROOT, maxBuffer: 2 ** 26 });
  execFileSync("tar", ["-x", "-C", dir], { input: archive });
  symlinkSync(join(ROOT, "Pulumi.lab.yaml"), join(dir, "Pulumi.lab.yaml"));
  const modules = join(dir, "node_modules");
  mkdirSync(join(modules, ".bin"), { recursive: true });
  mkdirSync(join(modules, "@pulumi"));
  const names = [
    ...readdirSync(join(ROOT, "node_modules")).filter((name) => name !== ".bin" && name !== "@pulumi"),
    ...readdirSync(join(ROOT, "node_modules/@pulumi")).map((name) => `@pulumi/${name}`),
  ];
  for (const name of names) {
    if (PROVIDERS.includes(name)) copyWithReleasedVersion(name, dir);
    else if (!RELEASED_PACKAGES.includes(name))
      symlinkSync(join(ROOT, "node_modules", name), join(modules, name));
  }
  const packages = testPackages();
  for (const name of RELEASED_PACKAGES) symlinkSync(join(packages, name), join(modules, name));
  lab.env.NODE_PATH = packages;
  symlinkSync(join(dir, "cli/bin.js"), join(modules, ".bin/etcd-on-gce"));
  return dir;
}

/**
 * Gives a release the checkout's code for a provider's package, but with the release's own version. That selects the
 * plugin, and is part of the provider's name in the state, so a takeover has to move every resource to a new provider.
 */
function copyWithReleasedVersion(name: string, project: string): void {
  const manifestOf = (dir: string) => JSON.parse(readFileSync(join(dir, "package.json"), "utf8"));
  const { dependencies, devDependencies } = manifestOf(project);
  const version: string = { ...dependencies, ...devDependencies }[name];
  const copy = join(project, "node_modules", name);
  cpSync(join(ROOT, "node_modules", name), copy, {
    recursive: true,
    filter: (path) => !/\.(ts|map)$/.test(path),
  });
  writeFileSync(join(copy, "package.json"), JSON.stringify({ ...manifestOf(copy), version }));
  execFileSync(join(ROOT, "lab/toolchain/steps/plugins.sh"), ["add", basename(name), version], {
    stdio: "pipe",
  });
}

/** Returns the checksum of the lab's etcd build. `lab pulumi` sets it automatically only for the checkout's program. */
export function sumOf(etcdVersion: string): { etcdSha256: string } {
  const sum = mirrorSums().get(etcdVersion);
  if (!sum) throw new Error(`the lab's mirror has no etcd ${etcdVersion}`);
  return { etcdSha256: sum };
}
