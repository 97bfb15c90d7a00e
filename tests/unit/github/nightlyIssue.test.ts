import { needs } from "../../needs.ts";
import { BOT, type Issue, runSteps, stepsOf } from "./fakeGitHub.ts";

const { test } = needs("Linux", "jq");

const OWN: Issue = { number: 7, title: "The nightly check is red", state: "open", author: BOT };
const STRANGERS: Issue = { ...OWN, number: 8, author: { login: "mallory" } };
const NEWER = Array.from({ length: 50 }, (_, i) => ({ ...OWN, number: 10 + i, title: "Something else" }));

const CREATE = "issue create --title The nightly check is red --body";
const COMMENT =
  "issue comment 7 --body The run lists each problem and the command that fixes it. See https://github.com/us/etcd/actions/runs/100";

test.each<[string, string, Issue[], string[]]>([
  ["failure", "no issue", [], [CREATE]],
  ["failure", "a closed issue", [{ ...OWN, state: "closed" }], [CREATE]],
  ["failure", "a stranger's issue", [STRANGERS], [CREATE]],
  ["failure", "its issue behind many others", [OWN, STRANGERS, ...NEWER], [COMMENT]],
  ["failure", "two of its issues", [OWN, { ...OWN, number: 6 }], [COMMENT]],
  ["cancelled", "its issue", [OWN], [COMMENT]],
  ["success", "its issue", [OWN, STRANGERS], ["issue close 7 --comment This run has succeeded:"]],
  ["success", "two of its issues", [OWN, { ...OWN, number: 6 }], ["issue close 7", "issue close 6"]],
  ["success", "no issue", [], []],
])("nightly reports the result `%s`, with %s", (result, _what, issues, calls) => {
  expect(runSteps(stepsOf("nightly.yml", "tell"), { issues }, { "needs.verify.result": result })).toEqual({
    status: 0,
    output: "",
    changes: calls.map((call) => expect.stringContaining(call)),
  });
});
