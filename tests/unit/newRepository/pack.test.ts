import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pack } from "../../../scripts/newRepository/pack.ts";

/** Clones and builds a small package under this umask, and packs it. */
function packedUnder(umask: string): Buffer {
  const clone = mkdtempSync(join(tmpdir(), "clone-"));
  const prepare = `umask ${umask} && mkdir -p dist && echo built >dist/main.js`;
  const manifest = JSON.stringify({ name: "small", version: "1.0.0", files: ["dist"], scripts: { prepare } });
  try {
    execFileSync("sh", ["-c", `umask ${umask} && tee package.json >README.md`], {
      cwd: clone,
      input: manifest,
    });
    return pack(clone);
  } finally {
    rmSync(clone, { recursive: true });
  }
}

test("the tarball has the built files, with the same modes under every umask", () => {
  const listing = String(execFileSync("tar", ["-tvzf", "-"], { input: packedUnder("027") }));
  expect(listing.match(/^\S+/gm)).toEqual(Array(3).fill("-rw-r--r--"));
  expect(listing).toContain("package/dist/main.js");
});
