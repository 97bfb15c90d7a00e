import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { CREATED_BY_INIT } from "../../../cli/init/decide/answers/vmAccount.ts";
import { backupName, COPIES_FOLDER, ORIGINS_FOLDER, SURVIVORS_FOLDER } from "../../../core/etcd/backup.ts";
import { filledIn, manualBlock } from "../../manual/blocks.ts";
import { needs } from "../../needs.ts";

const EMAIL = "etcd-controller@acme.iam.gserviceaccount.com";
const BLOCKS = {
  account: filledIn(manualBlock("delete-controllers-account"), { STACK: "dev", ACCOUNT: EMAIL }),
  state: filledIn(manualBlock("delete-state-bucket"), { STACK: "dev" }),
  backups: filledIn(manualBlock("delete-backup-bucket"), { BACKUP_PROJECT: "vault", BUCKET: "backups" }),
};
const ACCOUNT = `serviceAccount:${EMAIL}`;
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
  `${ORIGINS_FOLDER}/`,
  `${SURVIVORS_FOLDER}/`,
]
  .map((name) => `gs://backups/${name}\n`)
  .join("");

/** The files that `pulumi stack rm` leaves in the state bucket, and these others. */
const stateBucketWith = (...others: string[]) =>
  [".pulumi/meta.yaml", ".pulumi/stacks/etcd-on-gce/dev.json.gz.bak", ...others]
    .map((name) => `gs://acme-pulumi/${name}\n`)
    .join("");

/** A checkout whose only stack has been destroyed and removed. `answers/` has what the listing commands print. */
const ALONE = {
  "Pulumi.dev.env": "export PROJECT=acme REGION=us-west1 PULUMI_BACKEND_URL=gs://acme-pulumi\n",
  "Pulumi.prod.yaml": `config:\n  etcd-on-gce:backupBucket: backups-prod\n  etcd-on-gce:serviceAccountEmail: prod-${EMAIL}\n`,
  "answers/description": `${CREATED_BY_INIT}\n`,
  "answers/vms": `name,email\nprod-controller-0,prod-${EMAIL}\n`,
  "answers/state": stateBucketWith(),
  "answers/backups": BACKUPS,
  "answers/policy": policyWith(`deleted:${ACCOUNT}?uid=123456789012345678901`),
};

/** gcloud is a shell function. A listing fails if its answer is missing, and any other call is recorded. */
const FAKES = `
gcloud() {
  case "$*" in
    "storage ls gs://backups "*) cat answers/backups ;;
    "storage ls gs://acme-pulumi/** "*) cat answers/state ;;
    "storage buckets get-iam-policy "*) cat answers/policy ;;
    "iam service-accounts describe "*) cat answers/description ;;
    "compute instances list "*) cat answers/vms ;;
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
    ["account", /^iam service-accounts delete etcd-controller@acme\./],
    ["state", /^storage rm --recursive gs:\/\/acme-pulumi /],
    ["backups", /--clear-retention-period .*\nstorage rm --recursive gs:\/\/backups /],
  ] as const)(`in ${shell}, the block for the %s deletes what no other stack uses`, (name, calls) => {
    expect(paste(shell, BLOCKS[name])).toEqual({
      status: 0,
      stdout: "",
      calls: expect.stringMatching(calls),
    });
  });

  test(`in ${shell}, the block for the state accepts a URL that ends with a slash`, () => {
    const env = { "Pulumi.dev.env": "export PROJECT=acme PULUMI_BACKEND_URL=gs://acme-pulumi/\n" };
    expect(paste(shell, BLOCKS.state, env).calls).toMatch(/^storage rm --recursive gs:\/\/acme-pulumi /);
  });

  test.each([
    ["a stack of another Pulumi project", ".pulumi/stacks/nodes/dev.json.gz"],
    ["a stack in Pulumi's old layout, which `pulumi stack ls` omits", ".pulumi/stacks/old.json"],
    ["a stack in a folder", "team/.pulumi/stacks/nodes/dev.json"],
    ["another file", "team/notes.txt"],
  ])(`in ${shell}, the block for the state deletes nothing if the bucket has %s`, (_, file) => {
    expect(paste(shell, BLOCKS.state, { "answers/state": stateBucketWith(file) })).toEqual({
      status: 1,
      stdout: expect.stringMatching(`^Nothing was deleted, .*: gs://acme-pulumi/${file}\n$`),
      calls: "",
    });
  });

  test(`in ${shell}, the block for the backups deletes an empty bucket`, () => {
    expect(paste(shell, BLOCKS.backups, { "answers/backups": "" }).calls).toContain("storage rm");
  });

  test.each([
    ["account", { "answers/description": "\n" }, "init did not create"],
    ["account", { "Pulumi.a.yaml": `  etcd-on-gce:serviceAccountEmail: ${EMAIL}\n` }, "Pulumi.a.yaml"],
    ["account", { "answers/vms": `name,email\ncontroller-0,${EMAIL}\n` }, "controller-0"],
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
    ["account", "answers/description"],
    ["account", "answers/vms"],
    ["state", "answers/state"],
    ["backups", "answers/policy"],
    ["backups", "answers/backups"],
  ] as const)(`in ${shell}, the block for the %s deletes nothing if its check fails`, (name, answer) => {
    expect(paste(shell, BLOCKS[name], { [answer]: undefined })).toMatchObject({ status: 1, calls: "" });
  });
}
