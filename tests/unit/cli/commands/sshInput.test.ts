import { ssh } from "../../../../cli/commands/ssh.ts";
import { runSsh } from "../../../../client/ssh/client.ts";

jest.mock("../../../../client/ssh/client");
jest.mock("../../../../cli/stack", () => ({ openStack: () => [] }));
jest.mock("../../../../cli/ssh/access", () => ({ accessOf: () => ({}) }));

test.each([
  ["a shell", []],
  ["a command", ["sudo", "tee", "/tmp/file"]],
])("%s on the controller gets this terminal's input and output", async (_, command) => {
  jest.mocked(runSsh).mockResolvedValue(0);
  await ssh.run(["controller-0", ...command]);
  expect(jest.mocked(runSsh).mock.lastCall?.slice(1, 3)).toEqual([
    command,
    ["inherit", "inherit", "inherit"],
  ]);
});
