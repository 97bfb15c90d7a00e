import {
  commandName,
  MEMBER_PHASES,
  parseCommandName,
  parsePhase,
  renderPhase,
} from "../../../../core/node/phases";

const VALUES = { name: "controller-0", version: "3.4.10", members: "a=https://b", instances: "1,2" };

test("a phase is a bounded command as root, with one value a line, and is read back", () => {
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

test("a value is read back whatever it is", () => {
  const odd = { ...VALUES, name: "it's a } and a '\n}'" };
  expect(parsePhase("membership", renderPhase("membership", odd))).toEqual(odd);
});

test("options of the scripts that releases before had are read as well", () => {
  expect(parsePhase("membership", "x.sh \\\n  --name a \\\n  --mode create")).toEqual({ name: "a" });
  expect(parsePhase("membership", "sudo bash -s")).toBeUndefined();
});

test("a command's name tells its phase and member", () => {
  for (const phase of MEMBER_PHASES) {
    expect(parseCommandName(commandName(12, phase))).toEqual({ phase, index: 12 });
  }
  expect(parseCommandName("etcd-membership")).toEqual({ phase: "membership" });
  for (const name of ["member-0-restart", "member-x-install", "membership", "etcd-install", "toString"]) {
    expect(parseCommandName(name)).toBeUndefined();
  }
});
