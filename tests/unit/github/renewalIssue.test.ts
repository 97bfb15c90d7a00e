import { needs } from "../../needs";
import { BOT, type Issue, runSteps } from "./fakeGitHub";

const { test } = needs("Linux", "jq");

const TITLE = "prod: give the API servers their new certificates before 2099-01-20T00:00:00Z";
const OWN: Issue = { number: 1, title: TITLE, state: "open", author: BOT };
const STRANGERS: Issue = { ...OWN, author: { login: "mallory" } };
const replaced = (time: string) => ({ replacedCertificateExpiry: { "etcd-client": time } });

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
  const pulumi = `pulumi() { echo '${JSON.stringify(outputs)}'; }`;
  const title = TITLE.replace(/\S+$/, /\d{4}-[^"]+/.exec(JSON.stringify(outputs))?.[0] ?? "");
  const run = `${pulumi}\nsource .github/scripts/renewal-issue.sh prod`;
  const { status, changes } = runSteps([{ run, env: { GH_TOKEN: "token", GH_REPO: "us/etcd" } }], { issues });
  expect(status).toBe(0);
  expect(changes).toEqual(isOpened ? [expect.stringContaining(`issue create --title ${title}`)] : []);
});
