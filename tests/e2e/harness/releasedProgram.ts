import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { mirrorSums } from "../../../lab/commands/shared/mirrorSums";
import type { Lab } from "./lab";

const ROOT = join(__dirname, "../../..");

/** The files that Pulumi needs to run the program. */
export const PROGRAM = [
  "Pulumi.yaml",
  "package.json",
  "tsconfig.json",
  "index.ts",
  "components",
  "core",
  "remote",
];

/** Looks up a release's commit in the one place that lists them. */
export function commitOf(release: string): string {
  const page = "docs/develop/compatibility.md";
  const rows = readFileSync(join(ROOT, page), "utf8").matchAll(/^\| (\S+) \| `([0-9a-f]{40})` \|$/gm);
  const commit = [...rows].find(([, name]) => name === release)?.[2];
  if (!commit) throw new Error(`${page} lists no release ${release}`);
  return commit;
}

/**
 * Extracts an earlier commit's program into the lab's directory, for `lab pulumi -C`.
 *
 * @param paths what to take from that commit. node_modules, the lab's settings and the rest come from the checkout.
 * @returns the program's directory.
 * @throws Error if this clone does not have the commit.
 */
export function programOf(commit: string, lab: Lab, paths: readonly string[] = PROGRAM): string {
  if (spawnSync("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: ROOT }).status !== 0) {
    throw new Error(`this test needs commit ${commit}, which this clone lacks; run git fetch --unshallow`);
  }
  const dir = join(lab.dir, `program-${commit.slice(0, 7)}`);
  mkdirSync(dir);
  const archive = execFileSync("git", ["archive", commit, ...paths], { cwd: ROOT, maxBuffer: 2 ** 26 });
  execFileSync("tar", ["-x", "-C", dir], { input: archive });
  const todays = ["node_modules", "Pulumi.lab.yaml", ...PROGRAM.filter((path) => !paths.includes(path))];
  for (const path of todays) symlinkSync(join(ROOT, path), join(dir, path));
  return dir;
}

/** Returns the checksum of the lab's etcd build. `lab pulumi` sets it automatically only for the checkout's program. */
export function sumOf(etcdVersion: string): { etcdSha256: string } {
  const sum = mirrorSums().get(etcdVersion);
  if (!sum) throw new Error(`the lab's mirror has no etcd ${etcdVersion}`);
  return { etcdSha256: sum };
}
