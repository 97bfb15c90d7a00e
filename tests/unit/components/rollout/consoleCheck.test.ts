import * as pulumi from "@pulumi/pulumi";
import { runOnNode } from "../../../../client/ssh/runOnNode";
import type { ControllerVm, ControllerVmArgs } from "../../../../components/resources/controllerVm";
import { VmAccess } from "../../../../components/resources/vmAccess";
import { readConsole } from "../../../../components/resources/vmConsole";
import { requireConsoleInPreview, requireConsoleInUp } from "../../../../components/rollout/consoleCheck";

jest.mock("../../../../components/engine/endRun", () => ({
  endRun: (message: string) => Promise.reject(new Error(message)),
}));
jest.mock("../../../../components/resources/vmConsole", () => ({
  ...jest.requireActual("../../../../components/resources/vmConsole"),
  readConsole: jest.fn(),
}));
jest.mock("../../../../client/ssh/runOnNode");
jest.mock("node:timers/promises", () => ({
  setTimeout: async (ms: number) => jest.setSystemTime(Date.now() + ms),
}));

const RUNNING = { vm: { isStopped: false, loginUser: "etcd-deploy" } };
const REPLACED = { ...RUNNING, mayReplaceVm: true, isCreated: true };
const MISSING = { isCreated: true };
const EMPTY = { lines: [], description: "its console is empty", isRefused: false };
const ssh = jest.mocked(runOnNode);

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ["nextTick", "setImmediate", "setTimeout"] });
  ssh.mockReset().mockResolvedValue({ status: 0, stdout: "", stderr: "" });
  jest.mocked(readConsole).mockReset().mockResolvedValue(EMPTY);
});
afterEach(() => jest.useRealTimers());

/** @param controllers their plans. `isCreated` means that a preview does not know the VM's ID. */
function clusterOf(controllers: readonly object[], backupToRestore = "") {
  const vms = controllers.map((plan, index) => {
    const controller = { index, name: `controller-${index}`, ip: `10.240.0.1${index}` };
    const instance = { id: pulumi.output("isCreated" in plan ? pulumi.unknown : "id") };
    const vm = { controller, hostKey: "PINNED", instance } as ControllerVm;
    const args = { controller, plan, deployKey: { privateKeyOpenssh: "KEY" }, network: { ready: [] } };
    new VmAccess(vm, args as unknown as ControllerVmArgs, pulumi.output("SECRET"));
    return vm;
  });
  return [{ controllers, backupToRestore }, vms] as Parameters<typeof requireConsoleInUp>;
}

describe.each([
  ["a preview", requireConsoleInPreview],
  ["an up", requireConsoleInUp],
])("%s", (_, check) => {
  test("that keeps every VM opens no SSH connection", async () => {
    await check(...clusterOf([RUNNING, { ...RUNNING, expectsStop: true }]));
    expect(ssh).not.toHaveBeenCalled();
  });

  test("that replaces a VM goes on once any console shows the line, even late", async () => {
    const start = Date.now();
    jest.mocked(readConsole).mockImplementation(async ({ index }) => {
      const line = /"(etcd-on-gce .*)"/.exec(ssh.mock.calls[0]?.[1] ?? "")?.[1] ?? "";
      return index === 1 && Date.now() > start + 30_000 ? { ...EMPTY, lines: [line] } : EMPTY;
    });
    await expect(check(...clusterOf([REPLACED, RUNNING]))).resolves.toBeUndefined();
  });

  test("is refused if the consoles show only the line of an earlier check", async () => {
    jest.mocked(readConsole).mockResolvedValue({ ...EMPTY, lines: ["etcd-on-gce console check 00"] });
    await expect(check(...clusterOf([REPLACED, RUNNING]))).rejects.toThrow(/controller-0: CONSOLE_SILENT: /);
  });

  test("is refused at once if Google refuses", async () => {
    jest.mocked(readConsole).mockResolvedValue({ ...EMPTY, isRefused: true });
    await expect(check(...clusterOf([REPLACED]))).rejects.toThrow(/CONSOLE_REFUSED/);
    expect(readConsole).toHaveBeenCalledTimes(1);
  });

  test("goes on if no VM runs or answers", async () => {
    ssh.mockRejectedValue(new Error("timed out"));
    await check(...clusterOf([REPLACED, { vm: { isStopped: true } }]));
    expect([ssh.mock.calls.length, jest.mocked(readConsole).mock.calls]).toEqual([1, []]);
  });

  test("goes on if it first creates a missing VM, whose key is the better test", async () => {
    await check(...clusterOf([REPLACED, MISSING]));
    expect(ssh).not.toHaveBeenCalled();
  });
});

test("a restore's preview is refused if it has to create a missing VM", async () => {
  const restore = clusterOf([RUNNING, MISSING], "gs://backups/one.db");
  await expect(requireConsoleInPreview(...restore)).rejects.toThrow(/CONSOLE_SILENT/);
});
