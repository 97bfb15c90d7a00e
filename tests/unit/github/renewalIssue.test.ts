import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { needs } from "../../needs.ts";
import { BOT, type Issue, runSteps } from "./fakeGitHub.ts";

const { test } = needs("Linux", "jq");

const TITLE =
  "prod: give the API servers their new certificates (valid until 2100-01-01T00:00:00Z) before 2099-01-20T00:00:00Z";
const OWN: Issue = { number: 1, title: TITLE, state: "open", author: BOT };
const STRANGERS: Issue = { ...OWN, author: { login: "mallory" } };
const replaced = (time: string, newExpiry = "2100-01-01T00:00:00Z", caTrusted = [2]) => ({
  replacedCertificateExpiry: { "etcd-client": time },
  certificateExpiry: { "etcd-client": newExpiry, "ca-2": "2101-01-01T00:00:00Z" },
  settings: { caActive: 2, caTrusted },
});

function issuesOpenedFor(outputs: object, issues: Issue[]) {
  using programs = mkdtempDisposableSync(join(tmpdir(), "renewal-issue-"));
  // Pulumi hides outputs that are exported under a name, because they include a secret.
  const hidden = "etcd" in outputs ? { etcd: "[secret]" } : outputs;
  const pulumi = `case "$*" in
    "stack output "*--show-secrets*"--stack prod") echo '${JSON.stringify(outputs)}' ;;
    *) echo '${JSON.stringify(hidden)}' ;;
  esac`;
  writeFileSync(join(programs.path, "pulumi"), `#!/bin/sh\n${pulumi}\n`, { mode: 0o755 });
  const run = 'PATH="$PROGRAMS:$PATH" bash .github/scripts/renewal-issue.sh prod';
  const env = { GH_TOKEN: "token", GH_REPO: "us/etcd", PROGRAMS: programs.path };
  const { status, changes } = runSteps([{ run, env }], { issues });
  expect(status).toBe(0);
  return changes;
}

const MINUTE_AGO = new Date(Date.now() - 60_000).toISOString().replace(/\.\d+/, "");

test.each<[string, object, Issue[], boolean]>([
  ["a pending deadline", replaced("2099-01-20T00:00:00Z"), [], true],
  ["a pending deadline in nested outputs", { etcd: replaced("2099-01-20T00:00:00Z") }, [], true],
  ["a deadline that already has an issue", replaced("2099-01-20T00:00:00Z"), [OWN], false],
  [
    "a deadline whose issue is closed",
    replaced("2099-01-20T00:00:00Z"),
    [{ ...OWN, state: "closed" }],
    false,
  ],
  ["a stranger's issue", replaced("2099-01-20T00:00:00Z"), [STRANGERS], true],
  ["a deadline that has just passed", replaced(MINUTE_AGO), [], true],
  ["a deadline that passed long ago", replaced("2001-01-20T00:00:00Z"), [], false],
  ["no renewal", { endpoints: ["x"] }, [], false],
])("the renewal issue, with %s", (_what, outputs, issues, isOpened) => {
  const title = TITLE.replace(/\S+$/, /\d{4}-[^"]+/.exec(JSON.stringify(outputs))?.[0] ?? "");
  expect(issuesOpenedFor(outputs, issues)).toEqual(
    isOpened ? [expect.stringContaining(`issue create --title ${title}`)] : [],
  );
});

test("a second replacement opens its own issue, although the first one's deadline still stands", () => {
  const second = replaced("2099-01-20T00:00:00Z", "2100-06-01T00:00:00Z");
  expect(issuesOpenedFor(second, [{ ...OWN, state: "closed" }])).toHaveLength(1);
});

const STEP_2 = replaced("2099-01-20T00:00:00Z", undefined, [1, 2]);
const ROLLED_BACK = {
  ...replaced("2099-01-20T00:00:00Z", undefined, [2, 3]),
  replacedExpiryByCa: { "etcd-client": { "ca-3": "2099-01-20T00:00:00Z" } },
};

test.each([
  ["step 2 of a rotation", STEP_2, 1],
  ["its rollback", ROLLED_BACK, 3],
])("after %s, the API servers need the keys too, before the other CA is removed", (_, outputs, ca) => {
  const [issue] = issuesOpenedFor(outputs, []);
  expect(issue).toMatch(new RegExp(`before CA ${ca} is removed.*API servers need the key too`));
  expect(issue).not.toContain("2099");
});

test("a replacement gets no second issue if 0.16.0 has worded its title differently", () => {
  const title = TITLE.replace(/before .*/, "before step 3 of the CA rotation");
  expect(issuesOpenedFor(STEP_2, [{ ...OWN, title, state: "closed" }])).toEqual([]);
});

test("if the new certificates end with their CA, the issue asks for a rotation, but only in the last year", () => {
  const endingAt = (time: string) => {
    const outputs = replaced(time);
    return { ...outputs, certificateExpiry: { ...outputs.certificateExpiry, "ca-2": time } };
  };
  const soon = new Date(Date.now() + 300 * 86_400_000).toISOString();
  expect(issuesOpenedFor(endingAt(soon), [OWN])).toEqual([
    expect.stringContaining(`--title prod: rotate the CA before ${soon}`),
  ]);
  expect(issuesOpenedFor(endingAt("2099-01-20T00:00:00Z"), [])).toEqual([]);
});
