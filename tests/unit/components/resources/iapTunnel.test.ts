import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { withOwnRuntime } from "../../../../components/engine/ownRuntime.ts";
import { settled } from "../../../../components/engine/settled.ts";
import { readEtcdStack } from "../../../../components/etcdStack.ts";
import { requireGcloud, throughIap } from "../../../../components/resources/iapTunnel.ts";
import { listen } from "../../../../components/resources/tunnelListener.ts";
import { LOOPBACK, tunnelPort } from "../../../../core/controller/iapTunnel.ts";
import { prefixed } from "../../../../core/etcd/topology.ts";
import { freePort } from "../../../../lab/tests/conformance/harness/sshServer.ts";
import { etcdOutputs } from "../etcdOutputs.ts";

jest.unmock("../../../../components/resources/iapTunnel");

const mockEnds: string[] = [];
jest.mock("../../../../components/engine/endRun", () => ({
  ...jest.requireActual("../../../../components/engine/endRun"),
  endRun: async (message: string) => void mockEnds.push(message),
}));

// A tunnel does not listen in a unit test, so these tests hide their mocks from it.
let mockIsHidden = true;
jest.mock("../../../../components/engine/mockRun", () => {
  const real = jest.requireActual("../../../../components/engine/mockRun");
  return { ...real, currentMocks: () => (mockIsHidden ? undefined : real.currentMocks()) };
});

// This machine may have a real gcloud. Make sure that only the test's fake one can run.
const mockBin = mkdtempSync(join(tmpdir(), "gcloud-"));
jest.mock("node:child_process", () => {
  const { spawn } = jest.requireActual("node:child_process");
  return {
    spawn: (program: string, ...rest: unknown[]) => spawn(`${mockBin}/${program}`, ...rest),
  };
});

const VM = { name: "controller-0", zone: "us-west1-a", project: "p-1" };
const REFUSED = `process.stderr.write("ERROR: (gcloud.compute.start-iap-tunnel) Error while connecting [4033: 'not authorized'].\\n")`;

const BANNER = "SSH-2.0-Go\r\n";

let vm: Server;
let slot = 0;

/** A fake gcloud that forwards one connection to the test's server. */
const carrying = () => `
  const socket = require("node:net").connect(${(vm.address() as AddressInfo).port}, "${LOOPBACK}");
  process.stdin.on("end", () => process.exit()).pipe(socket);
  socket.on("close", () => process.exit()).pipe(process.stdout);`;

/** Installs a fake gcloud as the only one on the PATH. It records its PID and its arguments. */
function fakeGcloud(script: string): void {
  const note = `require("node:fs").appendFileSync("${mockBin}/ran", process.pid + " " + process.argv.slice(2).join(" ") + "\\n");`;
  writeFileSync(join(mockBin, "gcloud"), `#!${process.execPath}\n${note}\n${script}\n`, { mode: 0o755 });
}
const ran = () =>
  existsSync(`${mockBin}/ran`) ? readFileSync(`${mockBin}/ran`, "utf8").trim().split("\n") : [];

async function until(isSo: () => boolean): Promise<void> {
  for (let tries = 0; !isSo(); tries++) {
    if (tries > 12_000) throw new Error(`still not so: ${isSo}`);
    await sleep(10);
  }
}

const untilOver = (read: { isOver: boolean }) => until(() => read.isOver);
const answered = <T extends { text: string }>(read: T) => until(() => read.text !== "").then(() => read);

function isGone(line: string | undefined): boolean {
  try {
    return !process.kill(Number.parseInt(line ?? "", 10), 0);
  } catch {
    return true;
  }
}

/** A stack name unique to this process, because other tests listen on ports too. */
const STACK = `test-${process.pid}`;
const portOf = (portGroup: string, index: number) =>
  tunnelPort(prefixed(portGroup, `organization/etcd-on-gce/${STACK}`), index);
const setStack = (isPreview = false) =>
  pulumi.runtime.setMocks(
    { newResource: () => ({ id: "id", state: { outputs: etcdOutputs("etcd") } }), call: () => ({}) },
    "etcd-on-gce",
    STACK,
    isPreview,
    "organization",
  );

const USE = { controller: VM.name, portGroup: "" };

/** Opens a tunnel to the VM, and returns a function that connects to it. */
async function way(limits?: Parameters<typeof listen>[2]) {
  const port = await freePort();
  await listen(port, pulumi.output(VM), limits);
  expect(mockEnds).toEqual([]);
  return dialler(port);
}

/** A VM that Pulumi is still creating. */
function pendingVm() {
  let finishCreating = (_: typeof VM) => {};
  const target = new Promise<typeof VM>((resolve) => {
    finishCreating = resolve;
  });
  return { target, finishCreating };
}

/** Returns a function that connects to a port as Pulumi would. */
function dialler(port: number) {
  return (firstWords = BANNER) => {
    const socket = connect(port, LOOPBACK).on("error", () => undefined);
    socket.write(firstWords);
    const read = { socket, text: "", isOver: false };
    socket.on("data", (chunk) => {
      read.text += chunk;
    });
    socket.on("close", () => {
      read.isOver = true;
    });
    return read;
  };
}

beforeAll(async () => {
  await setStack();
  vm = createServer((socket: Socket) => {
    socket.write("SSH\n");
    socket.on("error", () => undefined).pipe(socket);
  }).listen(0, LOOPBACK);
  await until(() => vm.listening);
});
beforeEach(() => {
  mockEnds.length = 0;
  rmSync(`${mockBin}/ran`, { force: true });
});
afterAll(() => {
  vm.close();
  rmSync(mockBin, { recursive: true });
});

test("a VM that is not reached in time is reported with a fix, and its port is closed", async () => {
  const told = jest.spyOn(pulumi.log, "error").mockResolvedValue();
  fakeGcloud(REFUSED);
  const dial = await way({ idleTimeoutMs: 600_000, retryLimitMs: 300 });
  while (told.mock.calls.length === 0) await untilOver(dial());
  expect(told.mock.calls[0]?.[0]).toMatch(
    /^controller-0 cannot be reached through IAP \(press Ctrl-C to stop waiting\): .*add-iam-policy-binding p-1 .* \(ERROR: .*4033/,
  );
  const tries = ran().length;
  await untilOver(dial());
  expect(ran()).toHaveLength(tries);
});

test("each connection is forwarded in both directions by its own gcloud, which exits with it", async () => {
  fakeGcloud(carrying());
  const read = (await way())();
  read.socket.write("hello");
  await until(() => read.text === `SSH\n${BANNER}hello`);
  const [gcloud] = ran();
  expect(gcloud).toMatch(
    / compute start-iap-tunnel controller-0 22 --listen-on-stdin --zone=us-west1-a --project=p-1 /,
  );
  read.socket.destroy();
  await until(() => isGone(gcloud));
});

test("the tunnel's gcloud gets the default log settings, whatever the user has configured", async () => {
  fakeGcloud("console.log(process.env.CLOUDSDK_CORE_CONSOLE_LOG_FORMAT, process.env.CLOUDSDK_CORE_LOG_HTTP)");
  const read = await answered((await way())());
  read.socket.destroy();
  expect(read.text).toBe("standard false\n");
});

test("a tunnel keeps every connection that is alive", async () => {
  fakeGcloud(carrying());
  const dial = await way();
  const commands = Array.from({ length: 4 }, () => dial());
  await until(() => commands.every(({ text, isOver }) => text !== "" || isOver));
  for (const { socket } of commands) socket.write("still here");
  await until(() => commands.every(({ text, isOver }) => text.endsWith("still here") || isOver));
  expect(commands.map(({ isOver }) => isOver)).toEqual([false, false, false, false]);
  for (const { socket } of commands) socket.destroy();
});

test("stray connections do not cut a running phase, and only an SSH client gets a tunnel", async () => {
  fakeGcloud(carrying());
  const dial = await way();
  const phase = await answered(dial());
  const silent = [dial(""), dial(""), dial("")];
  const browser = dial("GET / HTTP/1.1\r\n\r\n");
  const otherClient = await answered(dial());
  phase.socket.write("still here");
  await until(() => phase.text.endsWith("still here") || phase.isOver);
  expect([phase.isOver, ran().length]).toEqual([false, 2]);
  await untilOver(browser);
  for (const { socket } of [phase, otherClient, ...silent]) socket.destroy();
});

test("the time since a connection that worked does not count as failing", async () => {
  const told = jest.spyOn(pulumi.log, "error").mockResolvedValue().mockClear();
  jest.useFakeTimers({ doNotFake: ["nextTick", "setImmediate", "setTimeout", "clearTimeout"] });
  fakeGcloud(carrying());
  const dial = await way({ idleTimeoutMs: 600_000, retryLimitMs: 600_000 });
  const finished = await answered(dial());
  jest.setSystemTime(Date.now() + 3_600_000);
  fakeGcloud(REFUSED);
  await untilOver(dial());
  jest.useRealTimers();
  expect(told).not.toHaveBeenCalled();
  finished.socket.destroy();
});

test("the wait for Pulumi to create the VM does not count as failing", async () => {
  const told = jest.spyOn(pulumi.log, "error").mockResolvedValue().mockClear();
  jest.useFakeTimers({ doNotFake: ["nextTick", "setImmediate", "setTimeout", "clearTimeout"] });
  fakeGcloud(REFUSED);
  const { target, finishCreating } = pendingVm();
  const { port } = throughIap(slot++, target, USE);
  const command = dialler(port)();
  // The tunnel has accepted the Command by the time that it turns a later connection away.
  await untilOver(dialler(port)("GET / HTTP/1.1\r\n\r\n"));
  jest.setSystemTime(Date.now() + 3_600_000);
  finishCreating(VM);
  await untilOver(command);
  jest.useRealTimers();
  expect(ran()).toHaveLength(1);
  expect(told).not.toHaveBeenCalled();
});

test("the host resolves only once Pulumi has the VM, so that no Command waits for it in a worker", async () => {
  fakeGcloud(carrying());
  const { target, finishCreating } = pendingVm();
  const { host, port } = throughIap(slot++, target, USE);
  const hasResolved = jest.fn();
  void Promise.resolve(host).then(hasResolved);
  // The port is taken at once, so that a conflict ends the run before any VM is touched.
  const browser = dialler(port)("GET / HTTP/1.1\r\n\r\n");
  const refused = jest.fn();
  browser.socket.on("error", refused);
  await untilOver(browser);
  expect(refused).not.toHaveBeenCalledWith(expect.objectContaining({ code: "ECONNREFUSED" }));
  expect(hasResolved).not.toHaveBeenCalled();
  finishCreating(VM);
  expect(await host).toBe(LOOPBACK);
});

test("a Command is turned away, and does not wait forever, if Pulumi has failed to create the VM", async () => {
  fakeGcloud(carrying());
  const { host, port } = throughIap(slot++, pulumi.output(pulumi.unknown as typeof VM), USE);
  expect(await host).toBe(LOOPBACK);
  await untilOver(dialler(port)());
  expect(ran()).toEqual([]);
});

test("a tunnel that dies closes its connection", async () => {
  fakeGcloud(carrying());
  const dead = (await way({ idleTimeoutMs: 600_000, retryLimitMs: 600_000 }))();
  await until(() => dead.text !== "");
  process.kill(Number.parseInt(ran()[0] ?? "", 10), "SIGTERM");
  await until(() => dead.isOver);
});

test("a tunnel that falls silent is killed, and its connection is closed", async () => {
  fakeGcloud(carrying());
  // On a busy machine the limit may pass before gcloud has started, so retry with a longer one.
  for (let idleTimeoutMs = 500; ; idleTimeoutMs *= 2) {
    const silent = (await way({ idleTimeoutMs, retryLimitMs: 600_000 }))();
    await until(() => silent.text !== "" || silent.isOver);
    if (silent.text === "") continue;
    await until(() => silent.isOver && isGone(ran().at(-1)));
    return;
  }
});

test("a port that is in use fails the run, and the error names it", async () => {
  const port = portOf(USE.portGroup, slot);
  const otherProgram = createServer().listen(port, LOOPBACK);
  await until(() => otherProgram.listening);
  await throughIap(slot++, VM, USE).host;
  otherProgram.close();
  expect(mockEnds[0]).toMatch(
    new RegExp(`^port ${port} of this machine must be free,.*lsof -nP -iTCP:${port}`),
  );
});

test.each([
  ["a preview", true],
  ["a unit test that uses setMocks", false],
])("in %s nothing listens, and nothing is started", async (_, isPreview) => {
  await setStack(isPreview);
  mockIsHidden = isPreview;
  const { host, port } = throughIap(slot++, VM, USE);
  mockIsHidden = true;
  await setStack();
  const socket = connect(port, LOOPBACK);
  const refused = await new Promise((resolve) => socket.on("error", resolve));
  expect([host, refused]).toEqual([LOOPBACK, expect.objectContaining({ code: "ECONNREFUSED" })]);
  expect(ran()).toEqual([]);
});

describe("the tunnel of a program that reads the etcd stack", () => {
  // The tunnels of the tests above still listen, and for one stack name in a thousand, two groups get the same ports.
  const portGroup = ["reader", "second", "third"].find(
    (group) => portOf(group, 0) !== portOf(USE.portGroup, 0),
  );

  /** Asks for a controller's connection as often as given, each time from another read, and returns the ports. */
  function portsOf(index: number, times: number) {
    const ask = async () => {
      const etcd = await readEtcdStack("organization/etcd/prod", undefined, { portGroup });
      return (await settled(etcd.connection(index).port)).value as number;
    };
    return withOwnRuntime(async () => {
      await setStack();
      let ports: number[] = [];
      await pulumi.runtime.runInPulumiStack(async () => {
        ports = await Promise.all(Array.from({ length: times }, ask));
      });
      return ports;
    });
  }

  test("is opened once, however often it is asked for", async () => {
    fakeGcloud(carrying());
    const [port = 0, ...others] = await portsOf(0, 3);
    expect([mockEnds, others]).toEqual([[], [port, port]]);
    (await answered(dialler(port)())).socket.destroy();
  });
});

describe("before a VM is created", () => {
  test("a logged-in gcloud passes the check", async () => {
    fakeGcloud("console.log('a token')");
    await requireGcloud();
    expect([ran().length, mockEnds]).toEqual([1, []]);
  });

  test("a logged-out gcloud fails the run, and the error gives the login command", async () => {
    fakeGcloud(
      "console.error('ERROR: no account\\nPlease run:\\n\\n  $ gcloud auth login'); process.exit(1)",
    );
    await requireGcloud();
    expect(mockEnds).toEqual([
      'sshReach "iap" needs gcloud, and no VM was touched: run `gcloud auth login` (ERROR: no account)',
    ]);
  });

  test("gcloud's error is shown even if the user has turned its messages off", async () => {
    fakeGcloud(
      "if (process.env.CLOUDSDK_CORE_VERBOSITY === 'warning') console.error('ERROR: no account'); process.exit(1)",
    );
    await requireGcloud();
    expect(mockEnds).toEqual([expect.stringContaining("(ERROR: no account)")]);
  });

  test("a missing gcloud fails the run", async () => {
    rmSync(join(mockBin, "gcloud"));
    await requireGcloud();
    expect(mockEnds).toEqual([expect.stringContaining("install gcloud, https://")]);
  });
});
