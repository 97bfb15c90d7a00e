import { execFileSync } from "node:child_process";
import { chmodSync, cpSync, mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

interface Packed {
  readonly filename: string;
  readonly files: readonly { readonly path: string }[];
}

/** Builds the package's tarball. npm records each file's mode, which depends on the umask, so it packs a copy. */
export function pack(root: string): Buffer {
  using copy = mkdtempDisposableSync(join(tmpdir(), "etcd-pack-"));
  for (const { path } of npmPack(root, "--dry-run").files) {
    cpSync(join(root, path), join(copy.path, path));
    chmodSync(join(copy.path, path), 0o644);
  }
  // The copy has no sources, so it must not be built again.
  const { scripts: _, ...manifest } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  writeFileSync(join(copy.path, "package.json"), `${JSON.stringify(manifest, undefined, 2)}\n`);
  return readFileSync(join(copy.path, npmPack(copy.path).filename));
}

function npmPack(cwd: string, ...flags: string[]): Packed {
  // With `ignore-scripts` in the user's npm configuration, the tarball would have an old build, or none.
  const args = ["pack", "--json", "--silent", "--ignore-scripts=false", "--pack-destination=.", ...flags];
  const stdout = execFileSync("npm", args, { cwd, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });
  // Depending on the version of npm, the answer is a list or an object.
  return Object.values<Packed>(JSON.parse(stdout))[0] as Packed;
}
