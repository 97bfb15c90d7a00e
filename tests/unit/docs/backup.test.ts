import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { blocksBelow } from "../../e2e/harness/page";
import { typeBlocks } from "../../e2e/harness/typePage";

let dir: string;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), "etcd-backup-page-"));
  mkdirSync(join(dir, "buckets"));
});
afterEach(() => rmSync(dir, { recursive: true }));

/** With `echo` in place of the lab, the output shows which Pulumi commands would have run. */
const type = (blocks: string[]) => typeBlocks(dir, blocks, { BUCKET: "b" }, "echo");

test("the bucket of backup.md grants nothing except creating objects to the controllers", async () => {
  expect((await type(blocksBelow("backup.md", "Set it up"))).stdout).toContain("pulumi up");
  expect(readFileSync(join(dir, "b.roles"), "utf8")).toBe(
    "etcd-controller@etcd-lab.iam.gserviceaccount.com objectCreator\n",
  );
});

test("backup.md stops if the bucket's name is taken", async () => {
  mkdirSync(join(dir, "buckets/b"));
  expect((await type(blocksBelow("backup.md", "Set it up"))).stdout).toBe("");
  expect(existsSync(join(dir, "b.roles"))).toBe(false);
});

test("restore.md enables the key version that it restores", async () => {
  const [block = ""] = blocksBelow("restore.md", "The state, or its key, is lost");
  const { stdout } = await type(['gcloud() { echo "$@"; }\n', block]);
  expect(stdout).toMatch(/^kms keys versions restore (.*)\nkms keys versions enable \1$/);
});
