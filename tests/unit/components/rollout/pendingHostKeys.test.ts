import { setImmediate } from "node:timers/promises";
import { resumeKeyInstall } from "../../../../components/resources/firstLogin";
import { admitRestore } from "../../../../components/rollout/restoreAdmission";
import { build } from "../build";

jest.mock("../../../../components/resources/firstLogin");
jest.mock("../../../../components/rollout/restoreAdmission");

test("a run installs the host keys that an earlier one left pending before it asks any controller", async () => {
  const events: string[] = [];
  jest.mocked(resumeKeyInstall).mockImplementation(async ({ controller }) => {
    await setImmediate();
    events.push(controller.name);
  });
  jest.mocked(admitRestore).mockImplementation(async () => {
    events.push("first question");
    return { backupToRestore: "" };
  });
  await build();
  expect(events).toEqual(["controller-0", "controller-1", "controller-2", "first question"]);
});
