import { problemsOf } from "./problemsOf.ts";

const problemsWith = (labels: Record<string, string>) => problemsOf({ labels: JSON.stringify(labels) });

test("an invalid key and an invalid value are both reported", () => {
  expect(problemsWith({ Team: "Platform Ops" })).toEqual([
    'labels: got "Team"; write keys of up to 63 lowercase letters, digits, `_` and `-`, starting with a letter',
    'labels.Team: got "Platform Ops"; write up to 63 lowercase letters, digits, `_` and `-`',
  ]);
});

test.each(["", "1st", "_team", "Équipe", "app.kubernetes.io/name", "a".repeat(64)])(
  "the key %j is refused",
  (key) => expect(problemsWith({ [key]: "a" })).toEqual([expect.stringContaining("write keys")]),
);

test.each(["Prod", "Ü", "1.2", "a b", "me@example.com", "🙂", "a".repeat(64)])(
  "the value %j is refused",
  (team) => {
    expect(problemsWith({ team })).toEqual([expect.stringContaining("labels.team: got")]);
  },
);

test.each([
  ["team", ""],
  ["cost_center-2-", "-4711_"],
  ["équipe", "größe"],
  ["команда", "платформа"],
  ["チーム", "基盤"],
  ["टीम", "१२"],
  ["ü".repeat(63), "a".repeat(63)],
])("%s=%s is accepted", (key, value) => {
  expect(problemsWith({ [key]: value })).toEqual([]);
});

test("the labels leave room for the one that the program adds to a VM", () => {
  const labels = (length: number) => Object.fromEntries(Array.from({ length }, (_, n) => [`k${n}`, ""]));
  expect(problemsWith(labels(63))).toEqual([]);
  expect(problemsWith(labels(64))).toEqual([expect.stringContaining("use at most 63 labels")]);
});
