import { readdirSync } from "node:fs";
import { join } from "node:path";
import { judgePreview } from "../../../../cli/guard/judge.ts";
import { RULES } from "../../../../cli/guard/violation.ts";
import { ROOT, read } from "../../repository.ts";

/** Previews of a real engine, made by tests/previews/record.ts. */
const judge = (name: string) => judgePreview(JSON.parse(read(`tests/previews/${name}.json`)));

test.each(RULES)("%s refuses the recorded preview of the same name", (rule) => {
  expect(judge(rule).refused.map((finding) => finding.rule)).toContain(rule);
});

test.each<[string, string, object]>([
  ["nothing", "safe", { changes: [], refusals: [], settingsProblems: [] }],
  [
    "accepted",
    "safe",
    { changes: [expect.stringMatching(/^ {2}- sshSourceRanges .* → .*: firewall rules/)] },
  ],
  [
    "refused",
    "unsafe",
    { refusals: expect.arrayContaining([expect.stringMatching(/^ {2}- networkName: got/)]) },
  ],
  [
    "wrong-setting",
    "incomplete",
    { settingsProblems: [expect.stringMatching(/^ {2}- controllerCount: got 4/)] },
  ],
])("%s: the program's messages are found, and the verdict is %s", (name, verdict, program) => {
  expect(judge(name)).toMatchObject({ verdict, previewErrors: 0, program });
});

test("allowing cluster-destroyed is enough to destroy a cluster", () => {
  const destroyed = JSON.parse(read("tests/previews/cluster-destroyed.json"));
  expect(judgePreview(destroyed, { inBody: ["lab cluster-destroyed:lab"] }).exitCode).toBe(0);
});

test("every recorded preview is covered by a test", () => {
  const recorded = readdirSync(join(ROOT, "tests/previews")).filter((file) => file.endsWith(".json"));
  expect(recorded).toHaveLength(RULES.length + 4);
});
