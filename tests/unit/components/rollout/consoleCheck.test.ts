import * as pulumi from "@pulumi/pulumi";
import { runOnNode } from "../../../../client/ssh/runOnNode.ts";
import type { ControllerVm, ControllerVmArgs } from "../../../../components/resources/controllerVm.ts";
import { VmAccess } from "../../../../components/resources/vmAccess.ts";
import { readConsole } from "../../../../components/resources/vmConsole.ts";
import { requireConsoleInPreview, requireConsoleInUp } from "../../../../components/rollout/consoleCheck.ts";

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
const EMPTY = { lines: [], description: "its console is empty", isRead: true, isRefused: false };
const ssh = jest.mocked(runOnNode);

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ["nextTick", "setImmediate", "setTimeout"] });
  ssh.mockReset().mockResolvedValue({ status: 0, stdout: "", stderr: "" });
  jest.mocked(readConsole).mockReset().mockResolvedValue(EMPTY);
});
afterEach(() => jest.useRealTimers());

/** @param controllers their plans. `isCreated` means that a preview does not know the VM's ID, and `isKeyReplaced` the same for its host key. */
function clusterOf(controllers: readonly object[], backupToRestore = "") {
  const vms = controllers.map((plan, index) => {
    const controller = { index, name: `controller-${index}`, ip: `10.240.0.1${index}`, zone: "us-west1-a" };
    const instance = { id: pulumi.output("isCreated" in plan ? pulumi.unknown : "id") };
    const hostKey = pulumi.output("isKeyReplaced" in plan ? pulumi.unknown : "PINNED");
    const vm = { controller, hostKey, instance } as ControllerVm;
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
    jest.mocked(readConsole).mockImplementation(async ({ name }) => {
      const line = /"(etcd-on-gce .*)"/.exec(ssh.mock.calls[0]?.[1] ?? "")?.[1] ?? "";
      return name === "controller-1" && Date.now() > start + 30_000 ? { ...EMPTY, lines: [line] } : EMPTY;
    });
    await expect(check(...clusterOf([REPLACED, RUNNING]))).resolves.toBeUndefined();
  });

  test("that moves a VM to another zone reads the console in the zone where it is now", async () => {
    const moved = { ...REPLACED, vm: { ...RUNNING.vm, zone: "us-west1-c" } };
    await check(...clusterOf([moved])).catch(() => undefined);
    expect(jest.mocked(readConsole).mock.lastCall?.[0]).toEqual({ name: "controller-0", zone: "us-west1-c" });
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

  test("does not blame the image if the consoles cannot be read", async () => {
    jest.mocked(readConsole).mockResolvedValue({ ...EMPTY, isRead: false, description: "Error 429" });
    const { message } = await check(...clusterOf([REPLACED])).catch((error) => error);
    expect(message).toContain("Error 429");
    expect(message).not.toContain("serial port");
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

describe("a preview that replaces a host key", () => {
  const NEW_KEY = { vm: { ...RUNNING.vm, hostKey: "LEAKED" }, isKeyReplaced: true };

  test("checks the console, and logs in with the key in the VM's metadata", async () => {
    await expect(requireConsoleInPreview(...clusterOf([NEW_KEY]))).rejects.toThrow(/CONSOLE_SILENT/);
    expect(ssh.mock.calls.map(([{ knownHosts }]) => knownHosts)).toEqual(["controller-0 LEAKED\n"]);
  });

  test("is refused if Google refuses, even if it cannot log in", async () => {
    ssh.mockRejectedValue(new Error("timed out"));
    await requireConsoleInPreview(...clusterOf([NEW_KEY]));
    jest.mocked(readConsole).mockResolvedValue({ ...EMPTY, isRefused: true });
    await expect(requireConsoleInPreview(...clusterOf([NEW_KEY]))).rejects.toThrow(/CONSOLE_REFUSED/);
  });

  test("is refused if nothing records the old key, as up to format f8d4cd7d", async () => {
    const cluster = clusterOf([{ ...RUNNING, isKeyReplaced: true }]);
    await expect(requireConsoleInPreview(...cluster)).rejects.toThrow(/controller-0: .* without --replace/s);
  });
});

test("a restore's preview is refused if it has to create a missing VM", async () => {
  const restore = clusterOf([RUNNING, MISSING], "gs://backups/one.db");
  await expect(requireConsoleInPreview(...restore)).rejects.toThrow(/CONSOLE_SILENT/);
});
