// `npm run new -- DIR` writes a team's own repository from this one, or upgrades one that it has written before.

import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { ROOT } from "./newRepository/files";
import { writeRepository } from "./newRepository/write";

const USAGE = "usage: npm run new -- DIR, such as: npm run new -- ../etcd";

function pack(): Buffer {
  console.error("Building the package…");
  const folder = mkdtempSync(join(tmpdir(), "etcd-pack-"));
  try {
    // With `ignore-scripts` in the user's npm configuration, the tarball would have an old build, or none.
    const args = ["pack", "--silent", "--ignore-scripts=false", "--pack-destination", folder];
    execFileSync("npm", args, { cwd: ROOT, stdio: ["ignore", "ignore", "inherit"] });
    return readFileSync(join(folder, String(readdirSync(folder)[0])));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

try {
  const [dir, ...more] = process.argv.slice(2);
  // A shell leaves a quoted ~ as it is, which would create a folder of that name.
  if (!dir || /^[-~]/.test(dir) || more.length > 0) throw new Error(USAGE);
  // npm runs a script in the clone's root, wherever the command was typed.
  console.log(writeRepository(resolve(process.env.INIT_CWD ?? ".", dir), pack));
} catch (error) {
  console.error(`error: ${(error as Error).message}`);
  process.exitCode = 1;
}
