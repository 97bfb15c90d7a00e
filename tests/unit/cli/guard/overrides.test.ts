import { judgePreview } from "../../../../cli/guard/judge.ts";
import { overridesInBody } from "../../../../cli/guard/overrides.ts";
import { preview, stack, step } from "./steps.ts";

const replaced = preview([stack(), step("replace", "disk", "controller-1-data")]);
const renamed = preview([stack(), step("delete", "disk", "controller-1-data")]);

test("an override allows the change that it names", () => {
  const report = judgePreview(replaced, { overrides: ["data-disk-replaced:controller-1"] });
  expect(report).toMatchObject({ verdict: "safe", exitCode: 0, refused: [], overrideProblems: [] });
  expect(report.allowed.map(({ subject }) => subject)).toEqual(["controller-1"]);
});

test("an override allows no other change", () => {
  const report = judgePreview(renamed, { overrides: ["data-disk-deleted:controller-2"] });
  expect(report).toMatchObject({ verdict: "unsafe", exitCode: 1 });
  expect(report.refused.map(({ subject }) => subject)).toEqual(["controller-1"]);
  expect(report.overrideProblems).toEqual([
    'the override "data-disk-deleted:controller-2" matches nothing in this run; remove it',
  ]);
});

test("an override that matches nothing is an error, even if the run is safe", () => {
  expect(judgePreview(preview([stack()]), { overrides: ["founders-changed:etcd-founders"] }).exitCode).toBe(
    1,
  );
});

test.each(["data-disk-replaced", "data-disk-replaced:", "no-such-rule:x", "*:*", "", "founders-changed:a b"])(
  "%j is no override",
  (text) => {
    const { exitCode, overrideProblems } = judgePreview(preview([stack()]), { overrides: [text] });
    expect(exitCode).toBe(1);
    expect(overrideProblems[0]).toMatch(/is not RULE:SUBJECT/);
  },
);

test.each(["data-disk-replaced:controller-0", "network-replaced:etcd-network"])(
  "%s may be unused, because the program also checks that change",
  (text) => {
    const given = [{ overrides: [text] }, { inBody: [`dev ${text}`] }];
    for (const each of given)
      expect(judgePreview(preview([stack()]), each)).toMatchObject({ exitCode: 0, withoutEffect: [text] });
  },
);

describe("an override in a pull request's description", () => {
  const forDisks = (rule: string, ...members: number[]) =>
    members.map((index) => `${rule}:controller-${index}`);
  const all = forDisks("data-disk-replaced", 0, 1, 2);
  const allOf = (name: string) => all.map((override) => `${name} ${override}`);
  const rolling = (...members: number[]) =>
    preview([stack(), ...members.map((index) => step("replace", "disk", `controller-${index}-data`))]);
  const code = (json: unknown, ...inBody: string[]) => judgePreview(json, { inBody }).exitCode;
  const { stack: own } = judgePreview(rolling(0));

  test("applies to the stack that it names, and is ignored by others", () => {
    expect(code(rolling(0, 1, 2), ...allOf(own))).toBe(0);
    expect(code(rolling(0, 1, 2), ...allOf("other"))).toBe(1);
    expect(code(preview([stack()]), ...allOf("other"))).toBe(0);
  });

  test("applies to every stack if it names none, and may match nothing", () => {
    expect(code(rolling(0, 1, 2), ...all)).toBe(0);
    expect(code(preview([stack()]), ...all)).toBe(0);
  });

  test("allows the remainder of an interrupted run, and nothing else", () => {
    expect(code(rolling(1, 2), ...all)).toBe(0);
    expect(code(rolling(0, 1, 2), ...forDisks("data-disk-replaced", 0, 1))).toBe(1);
    expect(code(rolling(0, 1), ...forDisks("data-disk-deleted", 0, 1))).toBe(1);
  });

  test("is an error if it is malformed", () => {
    expect(code(preview([stack()]), `${own} no-such-rule:x`)).toBe(1);
    expect(code(preview([stack()]), `${own} ${all[0]} because`)).toBe(1);
  });
});

/** A pull request's body, and the overrides in it. */
test.each([
  ["etcd-guard-allow: data-disk-replaced:controller-1", ["data-disk-replaced:controller-1"]],
  ["Text.\r\n\r\n- etcd-guard-allow: a:b\r\n* `etcd-guard-allow: c:d`\r\n", ["a:b", "c:d"]],
  ["Etcd-Guard-Allow:a:b", ["a:b"]],
  ["etcd-guard-allow: a:b because of this", ["a:b because of this"]],
  ["etcd-guard-allow:", [""]],
  ["etcd-guard-allow: `dev a:b_c`", ["dev a:b_c"]],
  ["etcd-guard-allow: a:b_c+d_e  ", ["a:b_c+d_e"]],
  ["Please write etcd-guard-allow: a:b", []],
  ["> etcd-guard-allow: a:b", []],
  ["**etcd-guard-allow: a:b**", []],
  ["    etcd-guard-allow: a:b", []],
  ["<!--\netcd-guard-allow: a:b\n-->\netcd-guard-allow: c:d", ["c:d"]],
  ["<!-- etcd-guard-allow: a:b", []],
  ["```\netcd-guard-allow: a:b\n```\netcd-guard-allow: c:d", ["c:d"]],
  ["```\netcd-guard-allow: a:b", []],
  ["````\n```\netcd-guard-allow: a:b\n```\n````\netcd-guard-allow: c:d", ["c:d"]],
  ["~~~\n```\n~~~\netcd-guard-allow: a:b", ["a:b"]],
  ["", []],
])("overrides are extracted from the description %j", (body, expected) => {
  expect(overridesInBody(body)).toEqual(expected);
});
