import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { backupName, COPIES_FOLDER, SURVIVORS_FOLDER } from "../../../core/etcd/backup";
import { filledIn, manualBlock } from "../../manual/blocks";
import { needs } from "../../needs";

const BLOCKS = {
  state: filledIn(manualBlock("delete-state-bucket"), { STACK: "dev" }),
  key: filledIn(manualBlock("destroy-state-key"), { STACK: "dev" }),
  backups: filledIn(manualBlock("delete-backup-bucket"), { BACKUP_PROJECT: "vault", BUCKET: "backups" }),
};
const KEY = "secretsprovider: gcpkms://projects/acme/locations/us-west1/keyRings/pulumi/cryptoKeys/etcd";
const ACCOUNT = "serviceAccount:etcd-controller@acme.iam.gserviceaccount.com";
const policyWith = (writer: string) =>
  JSON.stringify({
    bindings: [
      { role: "roles/storage.admin", members: ["user:you@example.com"] },
      { role: "roles/storage.objectCreator", members: [writer] },
    ],
  });
const BACKUPS = [
  backupName(new Date(0), "controller-0", "3.4.10"),
  `${COPIES_FOLDER}/`,
  "imported/",
  `${SURVIVORS_FOLDER}/`,
]
  .map((name) => `gs://backups/${name}\n`)
  .join("");

/** A checkout whose only stack has been destroyed and removed. `answers/` has what the listing commands print. */
const ALONE = {
  "Pulumi.dev.env": "export PROJECT=acme REGION=us-west1 PULUMI_BACKEND_URL=gs://acme-pulumi\n",
  "Pulumi.dev.yaml": `${KEY}\n`,
  "Pulumi.prod.yaml": `${KEY.replace("acme", "acme-prod")}\nconfig:\n  etcd-on-gce:backupBucket: backups-prod\n`,
  "answers/stacks": "[]\n",
  "answers/contents": "gs://acme-pulumi/.pulumi/\n",
  "answers/backups": BACKUPS,
  "answers/buckets": "",
  "answers/policy": policyWith(`deleted:${ACCOUNT}?uid=123456789012345678901`),
};

/** Both programs are shell functions. A listing fails if its answer is missing, and any other call is recorded. */
const FAKES = `
pulumi() { test "$*" = "stack ls --all --json" && cat answers/stacks; }
gcloud() {
  case "$*" in
    "storage ls gs://backups "*) cat answers/backups ;;
    "storage ls "*) cat answers/contents ;;
    "storage buckets list "*) cat answers/buckets ;;
    "storage buckets get-iam-policy "*) cat answers/policy ;;
    *) echo "$*" >>calls ;;
  esac
}
`;

function paste(shell: string, block: string, changes: Record<string, string | undefined> = {}) {
  const dir = mkdtempSync(join(tmpdir(), "etcd-delete-"));
  for (const [name, text] of Object.entries({ ...ALONE, calls: "", ...changes })) {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    if (text !== undefined) writeFileSync(join(dir, name), text);
  }
  const options = { cwd: dir, encoding: "utf8", env: { PATH: process.env.PATH, HOME: "/nowhere" } } as const;
  const { status, stdout } = spawnSync(shell, ["-c", FAKES + block], options);
  const calls = readFileSync(join(dir, "calls"), "utf8");
  rmSync(dir, { recursive: true });
  return { status, stdout, calls };
}

for (const [shell, { test }] of Object.entries({ bash: needs("jq"), zsh: needs("jq", "zsh") })) {
  test.each([
    ["state", /^storage rm --recursive gs:\/\/acme-pulumi /],
    ["key", /^kms keys versions destroy 1 .*--location=us-west1 --project=acme$/m],
    ["backups", /--clear-retention-period .*\nstorage rm --recursive gs:\/\/backups /],
  ] as const)(`in ${shell}, the block for the %s deletes what no other stack uses`, (name, calls) => {
    expect(paste(shell, BLOCKS[name])).toEqual({
      status: 0,
      stdout: "",
      calls: expect.stringMatching(calls),
    });
  });

  test(`in ${shell}, the block for the backups deletes an empty bucket`, () => {
    expect(paste(shell, BLOCKS.backups, { "answers/backups": "" }).calls).toContain("storage rm");
  });

  test.each([
    ["state", { "answers/stacks": '[{"name": "organization/nodes/dev"}]' }, "organization/nodes/dev"],
    ["state", { "answers/contents": "gs://acme-pulumi/.pulumi/\ngs://acme-pulumi/team/\n" }, "team/"],
    ["key", { "nodes/Pulumi.dev.yaml": `${KEY}\n` }, "nodes/Pulumi.dev.yaml"],
    ["key", { "Pulumi.dev.yaml": `${KEY}-hsm\n` }, "none"],
    ["key", { "answers/buckets": "acme-pulumi-staging\n" }, "acme-pulumi-staging"],
    ["backups", { "Pulumi.a.yaml": "  etcd-on-gce:backupBucket: backups\n" }, "Pulumi.a.yaml"],
    ["backups", { "Pulumi.b.yaml": '  etcd-on-gce:restoreFrom: "gs://backups/1.db"\n' }, "Pulumi.b.yaml"],
    ["backups", { "answers/policy": policyWith(ACCOUNT) }, ACCOUNT],
    ["backups", { "answers/backups": `gs://backups/.pulumi/\n${BACKUPS}` }, "gs://backups/.pulumi/\n$"],
    ["backups", { "answers/backups": `${BACKUPS}gs://backups/users.db\n` }, "gs://backups/users.db"],
  ] as const)(`in ${shell}, the block for the %s deletes nothing with %j`, (name, changes, named) => {
    const stdout = expect.stringMatching(new RegExp(`^Nothing was .*${named}`, "s"));
    expect(paste(shell, BLOCKS[name], changes)).toEqual({ status: 1, stdout, calls: "" });
  });

  test.each([
    ["state", "answers/stacks"],
    ["state", "answers/contents"],
    ["key", "answers/buckets"],
    ["backups", "answers/policy"],
    ["backups", "answers/backups"],
  ] as const)(`in ${shell}, the block for the %s deletes nothing if its check fails`, (name, answer) => {
    expect(paste(shell, BLOCKS[name], { [answer]: undefined })).toMatchObject({ status: 1, calls: "" });
  });
}
