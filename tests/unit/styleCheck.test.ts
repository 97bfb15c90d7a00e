import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "./repository.ts";

const checkout = mkdtempSync(join(tmpdir(), "style-check-"));
afterAll(() => rmSync(checkout, { recursive: true }));

test("the style check skips the files that git ignores, even without a repository", () => {
  for (const file of ["biome.json", ".gitignore"]) copyFileSync(join(ROOT, file), join(checkout, file));
  mkdirSync(join(checkout, ".soak"));
  const files = ["source.json", ".soak/scale.json", "preview.json", "gha-creds-1.json"];
  for (const file of files) writeFileSync(join(checkout, file), '{"is":"unformatted"}');

  const biome = join(ROOT, "node_modules/.bin/biome");
  const { stdout, stderr } = spawnSync(biome, ["ci", "."], { cwd: checkout, encoding: "utf8" });
  expect(files.filter((file) => (stdout + stderr).includes(file))).toEqual(["source.json"]);
});
