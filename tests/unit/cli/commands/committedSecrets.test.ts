import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { makeBackup } from "../../../../cli/commands/backup.ts";
import { credentials } from "../../../../cli/commands/credentials.ts";
import { snapshot } from "../restore/world.ts";
import { capturedOutput, fakeControllers } from "./fakeControllers.ts";

capturedOutput();
let home: string;
const REFUSAL = /^--output: Git would add .* to this stack's repository/;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "committed-"));
  mkdirSync(join(home, "repository/etcd"), { recursive: true });
  execFileSync("git", ["init", "--quiet", join(home, "repository")]);
  writeFileSync(join(home, "repository/.gitignore"), "*.db\n");
  writeFileSync(join(home, "repository/etcd/Pulumi.yaml"), "name: etcd-on-gce\n");
  symlinkSync(join(home, "repository"), join(home, "link"));
});
afterEach(() => rmSync(home, { recursive: true }));

function save(output: string): Promise<void> {
  const download = async (path: string) => writeFileSync(path, snapshot());
  const controllers = fakeControllers([], {}).map((each) => ({ ...each, download }));
  const cwd = join(home, "repository/etcd");
  return makeBackup({ format: "json", cwd, output: join(home, output) }, controllers);
}

test.each(["repository/etcd/snapshot", "repository/snapshot.db.bak", "link/snapshot"])(
  "a snapshot is not saved as %s, which Git would add",
  async (output) => {
    await expect(save(output)).rejects.toThrow(REFUSAL);
  },
);

test("a snapshot is saved outside the repository, or under a name that Git ignores", async () => {
  await save("snapshot");
  await save("repository/snapshot.db");
  expect([readdirSync(home), readdirSync(join(home, "repository"))]).toEqual([
    expect.arrayContaining(["snapshot"]),
    expect.arrayContaining(["snapshot.db"]),
  ]);
});

test("the API servers' key is not written where Git would add it", async () => {
  const cwd = join(home, "repository/etcd");
  await expect(credentials.run(["--cwd", cwd, "--output", join(cwd, "new/keys")])).rejects.toThrow(REFUSAL);
  expect(readdirSync(cwd)).toEqual(["Pulumi.yaml"]);
});
