import { GuardInputError } from "../../../../cli/guard/input.ts";
import { judgePreview } from "../../../../cli/guard/judge.ts";
import { step } from "./steps.ts";

const SECRET = "hunter2-planted";

/** Inputs that are not a preview, each with the expected error. */
test.each([
  [null, /^the input: .*expected object/],
  [[], /^the input: .*expected object/],
  ["text", /^the input: .*expected object/],
  [{}, "the input has neither steps nor a changeSummary"],
  [{ version: 3, deployment: {} }, "the input has neither steps nor a changeSummary"],
  [
    { diagnostics: [{ severity: "warning", message: SECRET }] },
    "the input has neither steps nor a changeSummary",
  ],
  [{ steps: {} }, /^steps: .*expected array/],
  [{ steps: [SECRET] }, /^steps.0: .*expected object/],
  [{ steps: [{ op: SECRET, urn: "x" }] }, "steps.0.op: an unknown operation"],
  [{ steps: [{ op: "create", urn: SECRET }] }, "steps.0.urn: not a URN"],
  [
    { steps: [{ ...step("create", "vm", "controller-0"), newState: SECRET }] },
    /^steps.0.newState: .*expected object/,
  ],
  [{ changeSummary: { create: 3 } }, "the changeSummary counts changes, but there are no steps"],
  [{ steps: [], diagnostics: SECRET }, /^diagnostics: .*expected array/],
])("%j is rejected", (json, problem) => {
  expect(() => judgePreview(json)).toThrow(GuardInputError);
  expect(() => judgePreview(json)).toThrow(problem);
  expect(() => judgePreview(json)).not.toThrow(SECRET);
});
