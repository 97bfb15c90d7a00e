import type { Clock } from "../../../../cli/clock.ts";
import type { StackController } from "../../../../cli/members/stackController.ts";
import { readAnswer } from "../../../../client/controller.ts";
import { ControllerError } from "../../../../client/errors.ts";
import type { MemberStatus } from "../../../../client/requests.ts";

/** The same value for every controller that a test can have. */
export function forEachController<Value>(value: Value): Record<string, Value> {
  return Object.fromEntries(Array.from({ length: 7 }, (_, index) => [`controller-${index}`, value]));
}

export const HEALTHY: MemberStatus = {
  state: "serving",
  version: "3.5.33",
  memberIds: {
    "controller-0": "f98dc20bce6225a0",
    "controller-1": "ffed16798470cab5",
    "controller-2": "3a57933972cb5131",
  },
  clusterId: "ef37ad9dc622abac",
  role: "follower",
  revision: 10,
  isBehind: forEachController(false),
  reaches: forEachController({ client: true, peer: true }),
  sizeBytes: 2 ** 20,
  inUseBytes: 2 ** 19,
  quotaBytes: 2 ** 31,
  alarms: [],
  lockHolder: "",
  walFsync: { p99Ms: 3.9, samples: 5000 },
  crashes: { windowHours: 24, count: 0, last: null, areAcknowledged: true },
  bootDisk: { spacePercent: 15, inodesPercent: 6 },
  dataDisk: { spacePercent: 1, inodesPercent: 1 },
  certificateExpiry: 4_000_000_000,
  caExpiry: 4_100_000_000,
  backups: null,
  rebootReasons: [],
  isRebooting: false,
  data: "readable",
  isRolledBack: false,
  restore: { inProgress: null, unstarted: "", history: [], fingerprint: "" },
};

export type FakeMember = Partial<MemberStatus> | "lost" | ControllerError;

/** One controller for each entry. Requests other than `status` are added to `calls`. */
export function fakeControllers(calls: string[], ...members: FakeMember[]): StackController[] {
  return members.map((member, index) => ({
    name: `controller-${index}`,
    zone: "us-west1-a",
    async ask(request, ..._input) {
      if (member === "lost") throw new ControllerError("timeout", "connection timed out");
      if (member instanceof ControllerError) throw member;
      const status = { ...HEALTHY, ...member };
      if (request.startsWith("status")) return readAnswer(request, JSON.stringify(status));
      calls.push(`${request} ${index}`);
      const answer = {
        answer: "yes",
        reasons: [],
        warning: "",
        revision: status.revision,
        isReleased: true,
        fullMembers: [],
        address: null,
        failure: null,
      };
      return readAnswer(request, JSON.stringify(answer));
    },
    download: () => Promise.reject(new Error("the download began")),
    readBackup: () => Promise.reject(new Error("the read of a backup began")),
  }));
}

/**
 * Like {@link fakeControllers}, for members that change. Each request for a status moves that controller on to its next
 * entry, and the last one stays.
 */
export function changingControllers(calls: string[], ...timelines: FakeMember[][]): StackController[] {
  return timelines.map((timeline, index) => {
    const left = [...timeline];
    const controllerAs = (member: FakeMember = {}) =>
      fakeControllers(calls, ...timelines.map(() => member))[index] as StackController;
    return {
      ...controllerAs(),
      ask(request, ...rest) {
        if (!request.startsWith("status")) return controllerAs().ask(request, ...rest);
        return controllerAs(left.length > 1 ? left.shift() : left[0]).ask(request, ...rest);
      },
    };
  });
}

/** Makes a controller answer its first requests to stop with these verdicts, each an answer and `CODE: message`. */
export function refusing(
  controller: StackController,
  ...verdicts: [answer: string, reason: string][]
): StackController {
  return {
    ...controller,
    async ask(request, ...rest) {
      const granted = await controller.ask(request, ...rest);
      const [answer, reason] = (["defrag", "reboot"].includes(request) && verdicts.shift()) || [];
      const [code, message] = reason?.split(/: (.*)/) ?? [];
      return answer
        ? readAnswer(request, JSON.stringify({ answer, reasons: [{ code, message }], warning: "" }))
        : granted;
    },
  };
}

/** Makes the controller's first `times` requests to defragment or reboot end with this error. */
export function failing(
  controller: StackController,
  error: ControllerError,
  times = Infinity,
): StackController {
  let failures = 0;
  return {
    ...controller,
    async ask(request, ...rest) {
      const answer = await controller.ask(request, ...rest);
      if (["defrag", "reboot"].includes(request) && failures++ < times) throw error;
      return answer;
    },
  };
}

/** Makes each of the controller's answers take this long on the clock. */
export function slowBy(seconds: number, clock: Clock, controller: StackController): StackController {
  return {
    ...controller,
    async ask(request, ...rest) {
      await clock.sleep(seconds);
      return controller.ask(request, ...rest);
    },
  };
}

/** What the current test has printed to stderr. Call {@link capturedOutput} first. */
export function progressLines(): string[] {
  return jest.mocked(process.stderr.write).mock.calls.map(([text]) => String(text).trimEnd());
}

/** Returns a function that gives what the current test has printed to stdout. */
export function capturedOutput(): () => string {
  let printed = "";
  beforeEach(() => {
    printed = "";
    jest.spyOn(process.stderr, "write").mockReturnValue(true);
    jest.spyOn(process.stdout, "write").mockImplementation((text) => {
      printed += text;
      return true;
    });
  });
  afterEach(() => jest.restoreAllMocks());
  return () => printed;
}
