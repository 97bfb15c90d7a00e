import { guard, runGuard } from "../../../../cli/commands/guard.ts";
import { preview, stack, step } from "../guard/steps.ts";

function run(args: string[], files: Record<string, string>) {
  const said = { out: "", err: "" };
  const [options, [input]] = guard.parse(args);
  const code = runGuard(options, input, {
    read: (file) => files[file] ?? "",
    out: (text) => {
      said.out += text;
    },
    err: (text) => {
      said.err += text;
    },
  });
  return { code, ...said };
}

const safe = JSON.stringify(preview([stack()]));
const unsafe = JSON.stringify(preview([stack(), step("replace", "disk", "controller-1-data")]));

test("reads stdin, or the file that is named", () => {
  expect(run([], { "-": safe })).toMatchObject({ code: 0, err: "" });
  expect(run(["preview.json"], { "preview.json": unsafe })).toMatchObject({ code: 1, err: "" });
});

test("prints JSON for machines", () => {
  const { out } = run(["--format", "json"], { "-": unsafe });
  expect(JSON.parse(out)).toMatchObject({
    reportVersion: 2,
    verdict: "unsafe",
    refused: [{ rule: "data-disk-replaced" }],
  });
});

test("takes overrides from the command line and from a pull request's body", () => {
  expect(run(["--allow", "data-disk-replaced:controller-1"], { "-": unsafe }).code).toBe(0);
  const body = "Why: a bigger disk type.\n\netcd-guard-allow: data-disk-replaced:controller-1\n";
  expect(run(["--pr-body-file", "body"], { "-": unsafe, body }).code).toBe(0);
  const pull = JSON.stringify({ number: 7, body });
  expect(run(["--pull-request", "pull"], { "-": unsafe, pull }).code).toBe(0);
  expect(run(["--pull-request", "pull"], { "-": unsafe, pull: '{"body":null}' }).code).toBe(1);
  expect(run(["--pull-request", "pull"], { "-": unsafe, pull: "" }).code).toBe(2);
  // An override may match nothing, as it does in the other stack or after the change is applied.
  expect(run(["--pr-body-file", "body"], { "-": safe, body }).code).toBe(0);
});

test("invalid input exits with code 2 and is not quoted", () => {
  expect(run([], { "-": "" })).toMatchObject({
    code: 2,
    out: "",
    err: expect.stringContaining("the input is empty"),
  });
  const bad = run([], { "-": 'error: token "hunter2" is bad' });
  expect(bad).toMatchObject({ code: 2, out: "", err: expect.stringContaining("the input is not JSON") });
  expect(bad.err).not.toContain("hunter2");
});
