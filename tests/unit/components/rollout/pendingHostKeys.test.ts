import { setImmediate } from "node:timers/promises";
import { VmAccess } from "../../../../components/resources/vmAccess.ts";
import { requireConsoleInPreview, requireConsoleInUp } from "../../../../components/rollout/consoleCheck.ts";
import { admitRestore } from "../../../../components/rollout/restoreAdmission.ts";
import { build } from "../build.ts";
import { MockCluster } from "../mockCluster.ts";

jest.mock("../../../../components/rollout/consoleCheck");
jest.mock("../../../../components/rollout/restoreAdmission");

// Under Pulumi's mocks, these steps return at once. Here they take time, so that it shows if the program does not wait.

let events: string[];
beforeEach(() => {
  events = [];
  jest.mocked(requireConsoleInUp).mockReset();
  jest.mocked(admitRestore).mockResolvedValue({ backupToRestore: "" });
});
afterEach(() => jest.restoreAllMocks());

const slowly = (event: string) => async () => {
  // This is far longer than the program needs to get to its next step.
  for (let turn = 0; turn < 2000; turn++) await setImmediate();
  events.push(event);
};

test("a run installs pending host keys before it asks any controller, and checks the console before it touches a VM", async () => {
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

test("a preview checks the consoles too", async () => {
  await build({}, {}, undefined, { isPreview: true });
  const checked = jest.mocked(requireConsoleInPreview).mock.calls.map(([, vms]) => vms.length);
  expect(checked).toEqual([3]);
});

test("no phase runs on a new VM before it has its host key", async () => {
  jest.spyOn(VmAccess.prototype, "waitForLogin").mockImplementation(slowly("key"));
  await build({ controllerCount: "1", etcdVersion: "3.5.33" }, undefined, undefined, {
    step: ({ name }) => void (name.endsWith("-install") && events.push("install")),
  });
  expect(events).toEqual(["key", "install"]);
});

test("a VM that has restarted unexpectedly gets its host key before the run asks for its member", async () => {
  const cluster = new MockCluster();
  cluster.surprises.set("controller-1", "restarted");
  events = cluster.events;
  jest.spyOn(VmAccess.prototype, "waitForLogin").mockImplementation(async (id, { hasRestarted } = {}) => {
    if (hasRestarted) await slowly(`key for ${id}`)();
  });
  await cluster.up();
  expect(events.filter((event) => /^(stop|key|serving) /.test(event))).toEqual([
    "stop controller-1",
    "key for id-of-controller-1",
    "serving controller-1",
  ]);
});
