import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { backupFindings } from "../../../../cli/health/backups.ts";
import { backupAt, evidenceOf, OWN_BACKUPS } from "./evidence.ts";

const PRINT_REFUSAL = `
from types import SimpleNamespace
from host import storage
storage.service_account = lambda: "etcd@example.com"
storage.error_message = lambda response: "Denied"
refusal = storage.refusal_for(SimpleNamespace(status=403), "gs://backups/a.db", "objectCreator")
print(refusal)
`;

test("the controllers' own text for a denied upload is recognized, and loses its command", () => {
  const cwd = join(import.meta.dirname, "../../../../remote");
  const failure = execFileSync("python3", ["-B", "-c", PRINT_REFUSAL], { cwd, encoding: "utf8" }).trim();
  const evidence = evidenceOf({
    members: [{ backups: { ...OWN_BACKUPS, failure } }],
    bucket: [backupAt(0.5)],
  });
  const bucket = evidence.bucket && { ...evidence.bucket, writers: { "controller-0": "etcd@example.com" } };
  expect(backupFindings({ ...evidence, bucket })).toMatchObject([
    {
      problem: expect.stringMatching(/403 Denied$/),
      command: expect.stringContaining("add-iam-policy-binding"),
    },
  ]);
});
