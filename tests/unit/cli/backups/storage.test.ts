import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { ROOT } from "../../repository.ts";

/** The tool leads its process group, so this signals the same processes as Ctrl-C at a terminal. */
const GCLOUD_DURING_CTRL_C = `#!/bin/sh
kill -s INT -- "-$PPID"
echo "$3" >finished
`;

const REVOKE = `
import { gcloudStorage } from ${JSON.stringify(join(ROOT, "cli/backups/storage.ts"))};
process.on("SIGINT", () => console.log("interrupted"));
await gcloudStorage.revokeRead("bucket", "vm@example.com");
`;

const dir = mkdtempSync(join(tmpdir(), "etcd-storage-"));
afterAll(() => rmSync(dir, { recursive: true }));

test("Ctrl-C does not stop the gcloud command that revokes the controllers' access", async () => {
  writeFileSync(join(dir, "gcloud"), GCLOUD_DURING_CTRL_C, { mode: 0o755 });
  const options = { cwd: dir, env: { PATH: dir }, detached: true };
  const { stdout } = await execa(process.execPath, ["--input-type=module", "--eval", REVOKE], options);
  expect([stdout, readFileSync(join(dir, "finished"), "utf8")]).toEqual([
    "interrupted",
    "remove-iam-policy-binding\n",
  ]);
});
