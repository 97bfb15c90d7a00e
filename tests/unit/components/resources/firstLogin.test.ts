import { getInstanceSerialPort } from "@pulumi/gcp/compute/getInstanceSerialPort.js";
import * as pulumi from "@pulumi/pulumi";
import { ControllerError } from "../../../../client/errors.ts";
import { sshFailure } from "../../../../client/ssh/failure.ts";
import { runOnNode } from "../../../../client/ssh/runOnNode.ts";
import { lookUpVm } from "../../../../components/planning/observe.ts";
import type { ControllerVm, ControllerVmArgs } from "../../../../components/resources/controllerVm.ts";
import { VmAccess } from "../../../../components/resources/vmAccess.ts";
import { renderStartupScript } from "../../../../core/controller/startupScript.ts";
import type { ObservedVm } from "../../../../core/plan/observed.ts";

jest.mock("@pulumi/gcp/compute/getInstanceSerialPort.js", () => ({ getInstanceSerialPort: jest.fn() }));
jest.mock("../../../../components/engine/endRun", () => ({
  endRun: (message: string) => Promise.reject(new Error(message)),
}));
jest.mock("../../../../components/planning/observe", () => ({ lookUpVm: jest.fn() }));
jest.mock("../../../../client/ssh/runOnNode");
jest.mock("node:timers/promises", () => ({
  setTimeout: async (ms: number) => jest.setSystemTime(Date.now() + ms),
}));

const TEMPORARY = `ssh-ed25519 ${"T".repeat(68)}`;
const ANNOUNCED = `booting\r\netcd-on-gce temporary host key: ${TEMPORARY}\r\n`;
const ZONE = "us-west1-a";
const VM = {
  instanceId: "1",
  project: "acme-prod",
  zone: ZONE,
  loginUser: "sa_123",
  hostKey: "PINNED",
  isStopped: false,
} as ObservedVm;
const RECORDED = { instanceId: "1", hostKey: "PINNED" };
const ROOT = { status: 0, stdout: "", stderr: "" };
const NO_SUDO = { status: 1, stdout: "", stderr: "sudo: a password is required\n" };
const ssh = jest.mocked(runOnNode);
const serialPort = jest.mocked(getInstanceSerialPort);

beforeEach(() => {
  jest.useFakeTimers({ doNotFake: ["nextTick", "setImmediate", "setTimeout"] });
  jest.spyOn(pulumi.log, "info").mockResolvedValue();
  jest.mocked(lookUpVm).mockImplementation(async (name, zone) => (isOurVm(name, zone) ? VM : undefined));
  ssh.mockReset();
  serialPort.mockReset();
  presents("PINNED");
  consoleShows("");
});
afterEach(() => jest.useRealTimers());

function presents(hostKey: string, answer = ROOT): void {
  ssh.mockImplementation(async ({ knownHosts }) => {
    if (knownHosts !== `controller-0 ${hostKey}\n`) throw sshFailure("Host key verification failed.", {});
    return answer;
  });
}

function isOurVm(name: string, zone: string | undefined): boolean {
  return name === "controller-0" && zone === ZONE;
}

/** The startup script prints to the first of the VM's four serial ports. */
function consoleShows(contents: string): void {
  serialPort.mockImplementation(async ({ instance, zone, port }) => {
    if (!isOurVm(instance, zone)) throw new Error("googleapi: Error 404: The resource was not found");
    return { contents: port === 1 ? contents : "" } as never;
  });
}

/** The host keys that verified the connections over which the private key was sent. */
function secretSentTo(): string[] {
  return ssh.mock.calls.flatMap(([{ knownHosts }, script]) =>
    script.includes("SECRET") ? [knownHosts] : [],
  );
}

/** A controller whose VM was `before` when the run began. */
function controllerWith(before: Partial<ObservedVm> | undefined, plan: object, osLogin?: object) {
  const controller = { name: "controller-0", ip: "10.240.0.10", zone: ZONE };
  const args = {
    osLogin,
    deployKey: { privateKeyOpenssh: "KEY" },
    controller,
    network: { ready: [] },
    plan: { vm: before && { ...VM, ...before }, converged: RECORDED, expectsStop: false, ...plan },
    sshDialErrorLimit: 60,
  };
  const vm = { hostKey: "PINNED", controller } as unknown as ControllerVm;
  return new VmAccess(vm, args as unknown as ControllerVmArgs, pulumi.output("SECRET"));
}

/** Waits for the VM with ID 1. */
function wait(before: Partial<ObservedVm> | undefined, plan: object = {}, osLogin?: object): Promise<void> {
  return controllerWith(before, plan, osLogin).waitForLogin("1");
}

describe("the host key", () => {
  test.each([
    ["that the last run has recorded", {}, {}],
    [
      "whose key is in its startup script, as up to format f8d4cd7d",
      { hostKey: undefined },
      { converged: {} },
    ],
    ["whose metadata someone has edited", { hostKey: "OTHER" }, {}],
  ])("is not checked on a running VM %s", async (_, before, plan) => {
    await wait(before, plan);
    expect([ssh.mock.calls, serialPort.mock.calls]).toEqual([[], []]);
  });

  test.each([
    ["is new", undefined, {}],
    ["was replaced", { instanceId: "0" }, {}],
    ["was moved to another zone", { instanceId: "0", zone: "us-west1-c" }, {}],
    ["was replaced by a run that failed", {}, { converged: { ...RECORDED, instanceId: "0" } }],
    ["was created by a first run that failed", {}, { converged: undefined }],
    ["was reset after its key had been replaced", {}, { converged: { ...RECORDED, hostKey: "LEAKED" } }],
    ["is restarted by this run", {}, { expectsStop: true }],
    ["was stopped", { isStopped: true }, {}],
  ])("is sent to a VM that %s, verified by the key on its console", async (_, before, plan) => {
    presents(TEMPORARY);
    consoleShows(ANNOUNCED);
    await wait(before, plan);
    expect(secretSentTo()).toEqual([`controller-0 ${TEMPORARY}\n`]);
  });

  test("is checked once after a restart that the plan has not predicted", async () => {
    presents(TEMPORARY);
    consoleShows(ANNOUNCED);
    const access = controllerWith({}, {});
    await access.waitForLogin("1");
    for (const _call of [1, 2]) await access.waitForLogin("1", { hasRestarted: true });
    expect(secretSentTo()).toEqual([`controller-0 ${TEMPORARY}\n`]);
  });

  test("is sent over the first connection that a new VM gets, because sshguard counts failed ones", async () => {
    presents(TEMPORARY);
    consoleShows(ANNOUNCED);
    for (let second = 0; second < 60; second++) serialPort.mockResolvedValueOnce({ contents: "" } as never);
    await wait(undefined);
    expect([ssh.mock.calls.length, secretSentTo().length]).toEqual([1, 1]);
  });

  test("is tried first on any other VM, and less often than sshguard allows if it is two minutes late", async () => {
    presents(TEMPORARY);
    const start = Date.now();
    serialPort.mockImplementation(
      async () => ({ contents: Date.now() > start + 120_000 ? ANNOUNCED : "" }) as never,
    );
    await wait({ isStopped: true });
    expect(ssh.mock.calls[0]?.[0].knownHosts).toBe("controller-0 PINNED\n");
    expect(ssh.mock.calls.length).toBeLessThan(15);
    expect(secretSentTo()).toHaveLength(1);
  });

  test("a console that cannot be read is not blamed on the VM", async () => {
    presents(TEMPORARY);
    serialPort.mockRejectedValue(new Error("googleapi: Error 429: Quota exceeded"));
    const { message } = await wait(undefined, { converged: undefined }).catch((error) => error);
    expect(message).toMatch(/Error 429: Quota exceeded.*run `pulumi up` again/s);
    expect(message).not.toMatch(/reset|startup script/i);
  });

  test("if a boot has not repaired it, the next step is a new VM on the same disk", async () => {
    presents("OTHER");
    consoleShows("\nbooting\n");
    await expect(wait({ isStopped: true })).rejects.toThrow(/#delete-the-vm-and-keep-its-data-disk$/);
  });

  test("needs no console if the VM has it already", async () => {
    await wait({}, { converged: undefined });
    expect([ssh.mock.calls.length, serialPort.mock.calls, secretSentTo()]).toEqual([1, [], []]);
  });

  test("arrives although the console is not ready, rate-limited and late", async () => {
    presents(TEMPORARY);
    consoleShows(ANNOUNCED);
    serialPort
      .mockRejectedValueOnce(new Error("googleapi: Error 400: The resource is not ready, resourceNotReady"))
      .mockRejectedValueOnce(new Error("googleapi: Error 403: Rate Limit Exceeded, rateLimitExceeded"))
      .mockResolvedValueOnce({ contents: "booting\r\n" } as never);
    await wait(undefined);
    expect(secretSentTo()).toHaveLength(1);
  });

  test("a refused console ends the run at once", async () => {
    presents(TEMPORARY);
    serialPort.mockRejectedValue(new Error("googleapi: Error 403: Required 'x' permission, forbidden"));
    await expect(wait(undefined)).rejects.toThrow(/CONSOLE_REFUSED: .*Required 'x'.*getSerialPortOutput/s);
    expect(serialPort).toHaveBeenCalledTimes(1);
  });

  test("the command that shows the console names the VM's project, because gcloud may default to another", async () => {
    presents(TEMPORARY);
    await expect(wait(undefined)).rejects.toThrow(
      `\`gcloud compute instances get-serial-port-output controller-0 --project=acme-prod --zone=${ZONE}\``,
    );
  });

  test("without a key on the console, the error says what was read, and nothing is sent", async () => {
    presents(TEMPORARY);
    consoleShows("\nbooting\n\u001b[2Jno script\n");
    await expect(wait(undefined)).rejects.toThrow(/HOST_KEY_NOT_INSTALLED: .*the last is "\?\[2Jno script"/);
    expect(secretSentTo()).toEqual([]);
  });

  test.each([
    ["is empty", () => consoleShows("")],
    ["is refused", () => serialPort.mockRejectedValue(new Error("googleapi: Error 403: forbidden"))],
  ])(
    "if the console %s, the error names a step after which a run looks for the key again",
    async (_, arrange) => {
      presents(TEMPORARY);
      arrange();
      await expect(wait(undefined, { converged: undefined })).rejects.toThrow(/and run `pulumi up` again/);
      await expect(wait({ isStopped: true })).rejects.toThrow(/stop the VM again .*`pulumi up --refresh`/);
    },
  );

  test("a host with another key than its console shows is reported as such", async () => {
    presents("OTHER");
    consoleShows(ANNOUNCED);
    await expect(wait(undefined)).rejects.toThrow(/HOST_KEY_NOT_INSTALLED: .*another machine may be/);
  });

  test("a VM that does not answer ends the run only if the run has created it", async () => {
    consoleShows(ANNOUNCED);
    ssh.mockRejectedValue(sshFailure("Connection timed out", {}));
    await wait({ isStopped: true });
    await expect(wait(undefined)).rejects.toThrow(/controller-0: VM_NOT_REACHED: .*Connection timed out/);
  });

  test("a machine without OpenSSH does not wait", async () => {
    consoleShows(ANNOUNCED);
    ssh.mockRejectedValue(new ControllerError("local", "ssh is not installed"));
    await expect(wait(undefined)).rejects.toThrow("ssh is not installed");
    expect(ssh).toHaveBeenCalledTimes(1);
  });

  test.each([undefined, { ...VM, isStopped: true }, { ...VM, hostKey: "LEAKED" }])(
    "is not waited for on a VM that --target left out: %j",
    async (vm) => {
      jest.mocked(lookUpVm).mockResolvedValue(vm);
      await wait(undefined);
      expect(ssh).not.toHaveBeenCalled();
    },
  );
});

describe("before the rollout asks the members", () => {
  const resume = (before: Partial<ObservedVm> | undefined, plan: object = { converged: undefined }) =>
    controllerWith(before, plan).prepare();

  test("a VM that a killed run has left with a temporary key gets its own, although the console is late", async () => {
    presents(TEMPORARY);
    consoleShows(ANNOUNCED);
    serialPort.mockResolvedValueOnce({ contents: "booting\r\n" } as never);
    await resume({});
    expect(secretSentTo()).toEqual([`controller-0 ${TEMPORARY}\n`]);
  });

  test("an empty console does not end the run, which may replace the VM", async () => {
    presents(TEMPORARY);
    await resume({});
    expect([serialPort.mock.calls.length > 1, secretSentTo()]).toEqual([true, []]);
  });

  test.each([
    ["does not exist", undefined, undefined],
    ["is stopped", { isStopped: true }, undefined],
    ["the last run has recorded", {}, {}],
    ["has its key in its startup script", { hostKey: undefined }, undefined],
  ])("no SSH connection is opened to a VM that %s", async (_, before, plan) => {
    await resume(before, plan);
    expect(ssh).not.toHaveBeenCalled();
  });
});

describe("a replaced host key", () => {
  const STALE = `booting\r\netcd-on-gce temporary host key: ssh-ed25519 ${"S".repeat(68)}\r\n`;
  const PLAN = { converged: { ...RECORDED, hostKey: "LEAKED" } };
  /** The key that verified each connection which the VM accepted, and what that connection did. */
  let accepted: string[];

  /** A running VM that does what the scripts say. Its console still shows the key from its first boot. */
  function vmPresents(key: string): void {
    accepted = [];
    consoleShows(key === TEMPORARY ? STALE + ANNOUNCED : STALE);
    ssh.mockImplementation(async ({ knownHosts }, script) => {
      if (knownHosts !== `controller-0 ${key}\n`) throw sshFailure("Host key verification failed.", {});
      const isStartup = script === renderStartupScript("PINNED");
      accepted.push(
        `${key}: ${isStartup ? "startup script" : script.includes("SECRET") ? "install" : "login"}`,
      );
      if (script.includes("SECRET")) key = "PINNED";
      if (isStartup) {
        key = TEMPORARY;
        consoleShows(STALE + ANNOUNCED);
        for (const _late of [1, 2, 3]) serialPort.mockResolvedValueOnce({ contents: STALE } as never);
      }
      return ROOT;
    });
  }

  test.each([
    ["the metadata names the old key", "LEAKED", "LEAKED"],
    ["a killed run has updated the metadata", "PINNED", "LEAKED"],
    ["a failed run has installed another key", "SECOND", "SECOND"],
    ["a killed run has put another key only in the metadata", "SECOND", "LEAKED"],
  ])("arrives without a boot if %s, and the old key carries no secret", async (_, hostKey, key) => {
    vmPresents(key);
    const access = controllerWith({ hostKey }, PLAN);
    await access.prepare();
    await access.dropOldKey();
    await access.waitForLogin("1");
    expect(accepted.filter((one) => one.startsWith(key))).toEqual([
      `${key}: login`,
      `${key}: startup script`,
    ]);
    expect(accepted.filter((one) => one.endsWith("install"))).toEqual([`${TEMPORARY}: install`]);
    expect(ssh.mock.calls.length - accepted.length).toBeLessThan(9);
  });

  test.each(["LEAKED", TEMPORARY])(
    "waits for the metadata, and until then the rollout asks with the console's key: %s",
    async (key) => {
      vmPresents(key);
      const access = controllerWith({ hostKey: "LEAKED" }, PLAN);
      await access.prepare();
      await access.dropOldKey();
      expect([secretSentTo(), (await access.to(VM)).knownHosts]).toEqual([[], `controller-0 ${TEMPORARY}\n`]);
      await access.waitForLogin("1");
      expect((await access.to(VM)).knownHosts).toBe("controller-0 PINNED\n");
    },
  );

  test("stays on the VM until its turn, and the rollout asks with it", async () => {
    vmPresents("LEAKED");
    const access = controllerWith({ hostKey: "LEAKED" }, PLAN);
    await access.prepare();
    expect([accepted, (await access.to(VM)).knownHosts]).toEqual([
      ["LEAKED: login"],
      "controller-0 LEAKED\n",
    ]);
  });

  test("if sshd rejects its configuration, the run ends at once, quotes it, and advises no reset", async () => {
    const stderr = "etcd-node: ERROR SSHD_CONFIG_INVALID: line 3: Bad configuration option: Oops\n";
    presents("LEAKED", { status: 1, stdout: "", stderr });
    consoleShows(STALE);
    const start = Date.now();
    const { message } = await wait({ hostKey: "LEAKED" }, PLAN).catch((error) => error);
    expect(message).toMatch(/controller-0: SSHD_CONFIG_INVALID: line 3: Bad .*Oops\nThe VM has kept its/);
    expect([Date.now() - start < 1000, /reset/i.test(message)]).toEqual([true, false]);
  });

  test("arrives after the VM's turn if the VM refused the login before it", async () => {
    vmPresents("LEAKED");
    await wait({ hostKey: "LEAKED" }, PLAN);
    expect(accepted).toEqual(["LEAKED: startup script", `${TEMPORARY}: install`]);
  });

  test("is not sent to a host that has the old key and only claims to have run the script", async () => {
    presents("LEAKED");
    consoleShows(STALE);
    const access = controllerWith({ hostKey: "LEAKED" }, PLAN);
    await access.prepare();
    await access.dropOldKey();
    expect((await access.to(VM)).knownHosts).toBe("controller-0 PINNED\n");
    await expect(access.waitForLogin("1")).rejects.toThrow(/HOST_KEY_NOT_INSTALLED/);
    expect(secretSentTo()).not.toContain("controller-0 LEAKED\n");
  });

  test.each([403, 429])(
    "leaves the old key on the VM and in its metadata if the console gives %i",
    async (status) => {
      vmPresents("LEAKED");
      serialPort.mockRejectedValue(new Error(`googleapi: Error ${status}`));
      await expect(controllerWith({ hostKey: "LEAKED" }, PLAN).prepare()).rejects.toThrow(
        /run `pulumi up` again/,
      );
      expect(accepted).toEqual([]);
    },
  );
});

describe("with OS Login", () => {
  beforeEach(() => consoleShows(ANNOUNCED));

  const waitForLogin = (before: Partial<ObservedVm> | undefined, isProven = true) =>
    wait(before, {}, { email: "ssh@p.iam.gserviceaccount.com", user: "sa_123", privateKey: "KEY", isProven });

  test("a run without changes opens no SSH connection", async () => {
    await waitForLogin({});
    expect(ssh).not.toHaveBeenCalled();
  });

  test.each([
    ["had another user", { loginUser: "etcd-deploy" }, true],
    ["was switched by a run that failed", {}, false],
  ])("a VM that %s is checked, with its pinned host key", async (_, before, isProven) => {
    await waitForLogin(before, isProven);
    expect(ssh.mock.calls.map(([access]) => access)).toMatchObject([
      { target: "sa_123@10.240.0.10", knownHosts: "controller-0 PINNED\n" },
    ]);
  });

  test("a VM that --target has left with another user is not waited for", async () => {
    jest.mocked(lookUpVm).mockResolvedValue({ ...VM, loginUser: "etcd-deploy" });
    await waitForLogin(undefined);
    expect(ssh).not.toHaveBeenCalled();
  });

  test("it retries while the guest agent sets up the login and then sudo", async () => {
    ssh
      .mockRejectedValueOnce(sshFailure("Permission denied (publickey).", {}))
      .mockResolvedValueOnce(NO_SUDO);
    await waitForLogin(undefined);
    expect(ssh).toHaveBeenCalledTimes(3);
  });

  test.each(["PINNED", TEMPORARY])(
    "a login without sudo to %s ends the run, naming the roles",
    async (key) => {
      presents(key, NO_SUDO);
      await expect(waitForLogin(undefined)).rejects.toThrow(
        /controller-0: OS_LOGIN_REFUSED: .*a password is required\n.* needs roles\/compute.osAdminLogin/,
      );
    },
  );

  test("a VM that does not answer is not blamed on the roles", async () => {
    ssh.mockRejectedValue(sshFailure("Connection timed out", {}));
    await expect(waitForLogin(undefined)).rejects.toThrow(/controller-0: VM_NOT_REACHED: .*timed out/);
  });
});
