import { judgePreview } from "../../../../cli/guard/judge.ts";
import { renderMarkdown } from "../../../../cli/guard/markdown.ts";
import { renderTerminal } from "../../../../cli/guard/terminal.ts";
import { ENDED_EARLY, STOPPED_TITLE } from "../../../../core/plan/messages.ts";
import { SettingsError } from "../../../../core/settings/index.ts";
import { changes, preview, refusal, stack, step } from "./steps.ts";

const QUOTA = "quotaBackendBytes 2 GiB → 4 GiB: rolling restart";
const NETWORK = [
  "this change would replace all VMs at once:",
  '  - networkName: got "a"; set it back to b',
  "Then run `pulumi up`:",
  "  pulumi config rm etcd-on-gce:networkName",
];
const error = { severity: "error", message: "error: hunter2" };

test("the comment shows the program's messages, with the resources collapsed", () => {
  const report = judgePreview(preview([stack(), step("update", "vm", "controller-0")], changes(QUOTA)));
  expect([report.verdict, report.exitCode]).toEqual(["safe", 0]);
  expect(renderMarkdown(report)).toBe(`<!-- etcd-preview-guard -->

### etcd preview guard: \`dev\`

✅ **Safe.**

What this run does to the cluster:

- ${QUOTA}

<details>
<summary>1 resource changes</summary>

\`\`\`diff
~ controller-0
\`\`\`

</details>
`);
  expect(renderTerminal(report, { isColoured: false })).toBe(`etcd preview guard: dev
✓ Safe.
What this run does to the cluster:
  - ${QUOTA}
1 resource changes: ~ controller-0
`);
});

test("a program that ends early is unsafe, although Pulumi does not count its message as an error", () => {
  const line = `${ENDED_EARLY} etcd were registered.`;
  const report = judgePreview(preview([stack()], { severity: "info#err", message: `${line}\n` }));
  expect([report.verdict, report.exitCode]).toEqual(["unsafe", 1]);
  expect(renderMarkdown(report)).toContain(line);
});

test("a run that the program refuses is unsafe, shows the program's message, and cannot be overridden", () => {
  const overrides = ["network-replaced:etcd-network", "address-replaced:controller-1"];
  const report = judgePreview(preview([stack()], refusal(...NETWORK)), { overrides });
  expect([report.verdict, report.exitCode, report.previewErrors]).toEqual(["unsafe", 1, 0]);
  const text = renderMarkdown(report);
  expect(text).toContain(`⛔ **Unsafe: the program refuses this run. Nothing was changed.**

this change would replace all VMs at once:

- networkName: got "a"; set it back to b

Then run \`pulumi up\`:

\`\`\`
pulumi config rm etcd-on-gce:networkName
\`\`\`

These overrides have no effect, because no guard rule applies to them: \`${overrides.join("`, `")}\`.`);
});

test("a refusal in the middle of a run is reported too", () => {
  const said = { severity: "error", message: `error: ${STOPPED_TITLE}\ncontroller-1: its VM is gone\n` };
  const report = judgePreview(preview([stack()], said));
  expect([report.verdict, report.previewErrors]).toEqual(["unsafe", 0]);
  expect(renderMarkdown(report)).toContain("controller-1: its VM is gone");
});

test("invalid settings are reported, and the verdict is incomplete", () => {
  const { message } = new SettingsError(["controllerCount: got 4; use 1, 3, 5 or 7"]);
  const report = judgePreview(preview([], { severity: "error", message: `error: ${message}\n` }), {
    stack: "dev",
  });
  expect([report.verdict, report.exitCode]).toEqual(["incomplete", 2]);
  expect(renderMarkdown(report)).toContain(`\`dev\`

⚠️ **Incomplete: the settings are invalid. Nothing was changed.**

- controllerCount: got 4; use 1, 3, 5 or 7`);
});

test("any other error makes the verdict incomplete and is not quoted; a warning does not affect it", () => {
  const report = judgePreview(preview([stack()], changes(QUOTA), error));
  expect(report).toMatchObject({ verdict: "incomplete", exitCode: 2, previewErrors: 1 });
  expect(renderMarkdown(report) + JSON.stringify(report)).not.toContain("hunter2");
  expect(judgePreview(preview([stack()], { severity: "warning", message: "w" })).verdict).toBe("safe");
});

test("a rule's refusal includes the override line", () => {
  const steps = [stack(), step("replace", "disk", "controller-1-data")];
  const text = renderMarkdown(judgePreview(preview(steps)));
  expect(text).toContain("⛔ **Unsafe: the guard refuses this run for 1 reason. Nothing was changed.**");
  expect(text).toContain(
    "- `data-disk-replaced`: controller-1's etcd data would be deleted with its disk. Fix: ",
  );
  expect(text).toContain("\n```\netcd-guard-allow: dev data-disk-replaced:controller-1\n```\n");
  const allowed = judgePreview(preview(steps), { inBody: ["data-disk-replaced:controller-1"] });
  expect(renderMarkdown(allowed)).toContain(
    "✅ **Allowed by an override.**\n\n- Allowed by `data-disk-replaced:controller-1`: ",
  );
});

test("text cannot escape the comment, mention someone or move a terminal's cursor", () => {
  const evil = "<img> [x](y) *b* `a``b` ` @team #12 \u001b[2J\u202e";
  const name = "b\n```\n</details>\u001b[2J";
  const report = judgePreview(preview([stack(), step("update", "bucket", name)], changes(evil)));
  const text = renderMarkdown(report);
  expect(text).toContain(
    "- &#60;img&#62; &#91;x&#93;(y) &#42;b&#42; `a``b` &#96; @\u200bteam #\u200b12 ?&#91;2J?\n",
  );
  expect(text.match(/^```/gm)).toHaveLength(2);
  expect(text.match(/^<\/details>/gm)).toHaveLength(1);
  expect(renderTerminal(report, { isColoured: false })).not.toMatch(/[^\P{Cc}\n]|\p{Cf}/u);
});

test("a long list of resources stays below GitHub's limit", () => {
  const steps = Array.from({ length: 2000 }, (_, i) => step("create", "bucket", `${"x".repeat(400)}-${i}`));
  const text = renderMarkdown(judgePreview(preview([stack(), ...steps])));
  expect(text.length).toBeLessThan(65_536);
  expect(text).toContain("2000 resources change");
});
