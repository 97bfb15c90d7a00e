import { judgePreview } from "../../../../cli/guard/judge.ts";
import { renderMarkdown } from "../../../../cli/guard/markdown.ts";
import { renderTerminal } from "../../../../cli/guard/terminal.ts";
import { CHANGES_TITLE, listed, MAY_STAY_DOWN } from "../../../../core/plan/messages.ts";
import { restoreLine } from "../../../../core/plan/restore.ts";
import { machines, preview, stack } from "./steps.ts";

const warning = (message: string, type: string) => ({
  severity: "warning",
  message: `warning: ${message}\n`,
  urn: `urn:pulumi:dev::etcd-on-gce::${type}::name`,
});

test("the program's warnings reach the terminal and the comment; a provider's are only counted", () => {
  const own = warning("certificate kubernetes expires in 5 hours", "etcd-on-gce:index:Pki");
  const provider = warning("hunter2 is deprecated", "gcp:compute/instance:Instance");
  const report = judgePreview(preview([stack()], own, provider));
  expect(report.exitCode).toBe(0);
  for (const text of [renderMarkdown(report), renderTerminal(report, { isColoured: false })]) {
    expect(text).toContain("- certificate kubernetes expires in 5 hours\n");
    expect(text).toContain("1 more from providers");
    expect(text).not.toContain("hunter2");
  }
});

test("a restore is not called safe, and still exits with code 0", () => {
  const line = restoreLine("gs://b/20260131T120000Z-controller-0-3.5.33.db");
  const report = judgePreview(
    preview([stack()], { severity: "info", message: listed(CHANGES_TITLE, [line]) }),
  );
  expect(report.exitCode).toBe(0);
  for (const text of [renderMarkdown(report), renderTerminal(report, { isColoured: false })]) {
    expect(text).toContain("This run discards data");
    expect(text).not.toMatch(/Safe|✓|✅/);
  }
});

test("a run that may leave a member down is not called safe, and still exits with code 0", () => {
  const own = warning(`controller-1: it starts as it is, ${MAY_STAY_DOWN}.`, "pulumi:pulumi:Stack");
  const report = judgePreview(preview([stack()], own));
  expect(report).toMatchObject({ verdict: "safe", exitCode: 0 });
  for (const text of [renderMarkdown(report), renderTerminal(report, { isColoured: false })]) {
    expect(text).toContain("A member may stay down unless this is applied with `pulumi up --refresh`");
    expect(text).not.toMatch(/Safe|✓|✅/);
  }
});

test("with nested outputs, removing two of three members is not mistaken for destroying the cluster", () => {
  const flat = stack();
  const outputs = { etcd: { ...flat.oldState?.outputs, vmFingerprints: {} } };
  const nested = { ...flat, oldState: { custom: false, outputs } };
  expect(judgePreview(preview([nested, ...machines("delete", 1, 2)])).refused).toEqual([]);
});
