import { homedir } from "node:os";
import { credentials } from "../../../cli/commands/credentials.ts";
import { guard } from "../../../cli/commands/guard.ts";
import { preview } from "../../../cli/commands/preview.ts";
import { restore } from "../../../cli/commands/restore.ts";
import { ssh } from "../../../cli/commands/ssh.ts";
import { COMMANDS } from "../../../cli/main.ts";

const IN_HOME = `${homedir()}/keys`;

test.each(COMMANDS)("~/ is the home directory in every option of $name that takes a path", (command) => {
  const line = command.commandLine();
  const paths = line.options.filter(({ flags }) => /<(file|directory|folder|path)>/.test(flags));
  line.parseOptions(paths.map(({ long }) => `${long}=~/keys`));
  expect(new Set(paths.map((each) => line.getOptionValue(each.attributeName())))).toEqual(new Set([IN_HOME]));
});

test.each([
  ["-o=~/keys", IN_HOME],
  ["-o=/etc/keys", "/etc/keys"],
  ["-o=./=keys", "./=keys"],
  ["--output=~", homedir()],
  ["--output=./~/keys", "./~/keys"],
  ["--output=~keys", "~keys"],
])("%s means %s", (flag, path) => {
  expect(credentials.parse([flag])[0].output).toBe(path);
});

test.each(COMMANDS)("the = after a short flag of $name is not part of its value", (command) => {
  const line = command.commandLine();
  const options = line.options.filter(({ short, required }) => short && required);
  line.parseOptions(options.map(({ short }) => `${short}=value`));
  expect(new Set(options.map((each) => line.getOptionValue(each.attributeName())))).toEqual(
    new Set(["value"]),
  );
});

test("an argument keeps its leading =", () => {
  expect(restore.parse(["=snap.db"])[1]).toEqual(["=snap.db"]);
});

test("~/ is expanded in an argument, unless the path is on a controller", () => {
  expect(restore.parse(["~/keys"])[1]).toEqual([IN_HOME]);
  expect(guard.parse(["~/keys"])[1]).toEqual([IN_HOME]);
  expect(ssh.parse(["controller-0", "ls", "~/keys"])[1]).toEqual(["controller-0", ["ls", "~/keys"]]);
});

test("preview expands the paths that it passes to Pulumi, but not a setting's value", () => {
  const words = (path: string) => [`--config-file=${path}`, "--save-plan", path, "--config=a=~/keys"];
  expect(preview.parse(words("~/keys"))[1]).toEqual([words(IN_HOME)]);
});
