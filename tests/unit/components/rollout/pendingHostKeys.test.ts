import { setImmediate } from "node:timers/promises";
import { VmAccess } from "../../../../components/resources/vmAccess";
import { requireConsoleInUp } from "../../../../components/rollout/consoleCheck";
import { admitRestore } from "../../../../components/rollout/restoreAdmission";
import { build } from "../build";

jest.mock("../../../../components/rollout/consoleCheck");
jest.mock("../../../../components/rollout/restoreAdmission");

test("a run installs pending host keys before it asks any controller, and checks the console before it touches a VM", async () => {
  const events: string[] = [];
  const slowly = (event: string) => async () => {
    // This is far longer than the program needs to get to its next step.
    for (let turn = 0; turn < 2000; turn++) await setImmediate();
    events.push(event);
  };
  jest.spyOn(VmAccess.prototype, "prepare").mockImplementation(slowly("key"));
  jest.mocked(requireConsoleInUp).mockImplementation(slowly("console"));
  jest.mocked(admitRestore).mockImplementation(async () => {
    events.push("first question");
    return { backupToRestore: "" };
  });
  await build({}, {}, undefined, {
    step: ({ type }) => void (type.endsWith(":Instance") && events.push("VM")),
  });
  expect(events).toEqual(["key", "key", "key", "first question", "console", "VM", "VM", "VM"]);
});
