import { runVerify, verify } from "../../../../cli/commands/verify";
import type { StackController } from "../../../../cli/members/stackController";
import { configValue } from "../../../../cli/stack";
import { readStackExport } from "../../../../core/stackExport";
import { differing, report, stackExport } from "../verify/cluster";
import { capturedOutput, type FakeMember, fakeControllers, forEachController } from "./fakeControllers";

jest.mock("node:timers/promises");
jest.mock("../../../../cli/stack");

const printed = capturedOutput();
const HASH = { revision: 10, compactRevision: 0, hash: 1 };
const SAME_HASHES = forEachController(HASH);

async function run(
  args: string[],
  answer = report(),
  state = JSON.stringify(stackExport()),
  hashes = SAME_HASHES,
  member: FakeMember = {},
) {
  const controllers = fakeControllers([], member, member, member).map((controller) => ({
    ...controller,
    ask: (async (request) =>
      request === "check"
        ? answer
        : request === "hash-data"
          ? { hashes, failures: {} }
          : controller.ask("status")) as StackController["ask"],
  }));
  const google = { read: async () => undefined, storage: { list: async () => [] } };
  return runVerify(verify.parse(args)[0], readStackExport(state), controllers, google, async () => []);
}

const OLD_VERSION = differing("version", "wrong-version", "etcd server", "3.4.10", "3.4.9");

test("exits with code 0 without drift, and 1 with drift, whose fix names the stack", async () => {
  expect(await run([])).toBe(0);
  expect(await run(["-s", "dev"], OLD_VERSION)).toBe(1);
  expect(printed()).toContain("pulumi up --replace '**::member-0-install' --stack dev\n");
});

test("exits with code 1 if a member's data has another hash", async () => {
  expect(await run([], undefined, undefined, { ...SAME_HASHES, "controller-1": { ...HASH, hash: 2 } })).toBe(
    1,
  );
  expect(printed()).toMatch(/^same data +ok +DRIFT +ok$/m);
});

describe("with a restoreFrom in the stack file that has not been restored", () => {
  beforeEach(() => void jest.mocked(configValue).mockReturnValue("gs://backups/old.db"));

  test("a cluster that is serving has no drift", async () => expect(await run([])).toBe(0));

  test("a cluster that is down has the restore among its findings", async () => {
    const newVm = { state: "stopped", data: "unknown", dataDisk: null, version: "", alarms: null } as const;
    expect(await run(["--format", "json"], undefined, undefined, undefined, newVm)).toBe(1);
    expect(JSON.parse(printed()).findings).toContainEqual(
      expect.objectContaining({
        id: "restore-unfinished",
        fix: expect.stringMatching(/replace the data.*--abort/),
      }),
    );
    expect(printed()).not.toContain("pulumi up --");
  });
});

test("prints JSON for machines", async () => {
  await run(["--format", "json"], OLD_VERSION);
  expect(JSON.parse(printed())).toMatchObject({
    controllers: ["controller-0", "controller-1", "controller-2"],
    hasDrift: true,
    findings: [0, 1, 2].map((index) => ({
      id: "wrong-version",
      where: `controller-${index}`,
      check: "version",
    })),
  });
});

test("a stack without a cluster cannot be compared", () =>
  expect(run([], undefined, "{}")).rejects.toThrow("has no controllers"));

test("--expiry-days takes a whole number of days", async () => {
  expect(await run(["--expiry-days", "20000"])).toBe(1);
  expect(printed()).toContain("cluster: certificate kubernetes\n");
  for (const bad of ["-1", "x", "1.5"]) {
    await expect(run([`--expiry-days=${bad}`])).rejects.toThrow(`--expiry-days: got ${bad};`);
  }
});
