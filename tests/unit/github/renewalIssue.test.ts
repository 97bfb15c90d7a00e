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
  const pulumi = `pulumi() { echo '${JSON.stringify(outputs)}'; }`;
  const run = `${pulumi}\nsource .github/scripts/renewal-issue.sh prod`;
  const { status, changes } = runSteps([{ run, env: { GH_TOKEN: "token", GH_REPO: "us/etcd" } }], { issues });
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

test("during a CA rotation, the deadline is step 3", () => {
  const [issue] = issuesOpenedFor(replaced("2099-01-20T00:00:00Z", undefined, [1, 2]), []);
  expect([issue?.includes("before step 3"), issue?.includes("2099")]).toEqual([true, false]);
});

test.each([
  ["step 2 of a rotation", replaced("2099-01-20T00:00:00Z", undefined, [1, 2])],
  ["its rollback", replaced("2099-01-20T00:00:00Z", undefined, [2, 3])],
])("after %s, the issue says that the API servers need the keys too", (_, outputs) => {
  expect(issuesOpenedFor(outputs, [])).toEqual([expect.stringContaining("API servers need the key too")]);
});

test("if the new certificates end with their CA, the issue asks for a rotation", () => {
  expect(issuesOpenedFor(replaced("2101-01-01T00:00:00Z"), [])).toEqual([
    expect.stringContaining("--title prod: rotate the CA before 2101-01-01T00:00:00Z"),
  ]);
});
