import {
  commandName,
  MEMBER_PHASES,
  memberListIn,
  parseCommandName,
  parsePhase,
  renderPhase,
} from "../../../../core/controller/phases.ts";

const VALUES = { name: "controller-0", version: "3.4.10", members: "a=https://b", instances: "1,2" };

test("a phase runs as root with a time limit and one value per line, and can be parsed back", () => {
  const command = renderPhase("membership", VALUES);
  expect(command).toBe(`sudo timeout -k 10 600 python3 -B /usr/local/lib/etcd-node membership '{
  "name": "controller-0",
  "version": "3.4.10",
  "members": "a=https://b",
  "triggers": {
    "instances": "1,2"
  }
}'`);
  expect(parsePhase("membership", command)).toEqual(VALUES);
});

test("any value can be parsed back", () => {
  const odd = { ...VALUES, name: "it's a } and a '\n}'" };
  expect(parsePhase("membership", renderPhase("membership", odd))).toEqual(odd);
});

test("the command-line options of format f9972ad are parsed too", () => {
  expect(parsePhase("membership", "x.sh \\\n  --name a \\\n  --mode create")).toEqual({ name: "a" });
  expect(parsePhase("membership", "sudo bash -s")).toBeUndefined();
});

test("a command's name identifies its phase and member", () => {
  for (const phase of MEMBER_PHASES) {
    expect(parseCommandName(commandName(12, phase))).toEqual({ phase, index: 12 });
  }
  expect(parseCommandName("etcd-membership")).toEqual({ phase: "membership" });
  for (const name of ["member-0-restart", "member-x-install", "membership", "etcd-install", "toString"]) {
    expect(parseCommandName(name)).toBeUndefined();
  }
});

test.each(["", "\n\n", "Welcome\n\n\n", "Welcome\n\nno newline\n\n"])(
  "the member list is found after %j",
  (before) => {
    expect(memberListIn(`${before}first\nsecond`)).toBe("first\nsecond");
  },
);
