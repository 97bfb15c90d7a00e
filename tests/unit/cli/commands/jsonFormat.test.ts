import { gcloudStorage } from "../../../../cli/backups/storage.ts";
import { backup } from "../../../../cli/commands/backup.ts";
import { status } from "../../../../cli/commands/status.ts";
import { controllersIn, type StackController } from "../../../../cli/members/stackController.ts";
import { readAnswer } from "../../../../client/controller.ts";
import { capturedOutput, fakeControllers } from "./fakeControllers.ts";

jest.mock("../../../../cli/stack", () => ({ openStack: () => [], openAndAnnounce: () => [] }));
jest.mock("../../../../cli/members/stackController", () => ({
  controllersIn: jest.fn(),
}));
jest.mock("../../../../cli/clusterState", () => ({
  clusterIn: () => ({ backupBucket: "backups", outputs: {}, controllers: [], membership: {} }),
}));

const printed = capturedOutput();
const ADDRESS = "gs://backups/20260131T120000Z-controller-0-3.5.33.db";
const TIME = "2026-01-31T12:00:00.000Z";

test("status prints only JSON, with null for what it could not read", async () => {
  const backups = { last: ADDRESS, ageSeconds: 60, failure: "", isTimerOn: true };
  jest
    .mocked(controllersIn)
    .mockReturnValue(fakeControllers([], { role: "leader", backups }, "lost", { backups }));
  jest.spyOn(gcloudStorage, "list").mockRejectedValue(new Error("no access"));
  expect(await status.run(["--format", "json"])).toBe(1);
  const report = JSON.parse(printed());
  expect(report).toMatchObject({
    isHealthy: false,
    hasQuorum: true,
    alarms: [],
    acceptsWrites: true,
    lockHolder: "",
    backups: { bucket: "backups", isChecked: false, newest: { address: ADDRESS, time: TIME } },
    notices: [{ id: "member-unreachable", problem: expect.any(String), fix: expect.any(String) }],
    unchecked: { "backup bucket": "no access" },
  });
  expect(report.members[0]).toEqual({
    name: "controller-0",
    id: "f98dc20bce6225a0",
    vmStatus: null,
    hasDisk: null,
    hasData: true,
    data: "readable",
    walFsyncP99Ms: 3.9,
    walFsyncSamples: 5000,
    zone: "us-west1-a",
    health: "healthy",
    role: "leader",
    version: "3.5.33",
    revision: 10,
    sizeBytes: 2 ** 20,
    inUseBytes: 2 ** 19,
    quotaBytes: 2 ** 31,
    isDefragDue: false,
    isInCrashLoop: false,
    backups: "ok",
    lastBackup: { address: ADDRESS, time: TIME },
    certificateExpiry: "2096-10-02T07:06:40.000Z",
  });
  expect(report.members[1]).toMatchObject({ health: "unreachable", role: null, backups: null });
});

test("backup prints the member and the new backup's address", async () => {
  const backups = { last: "", ageSeconds: 0, failure: "", isTimerOn: true };
  const healthy = fakeControllers([], { backups })[0] as StackController;
  const ask: StackController["ask"] = async (request, ...rest) =>
    request === "backup-now"
      ? readAnswer(request, JSON.stringify({ address: ADDRESS, failure: null }))
      : healthy.ask(request, ...rest);
  jest.mocked(controllersIn).mockReturnValue([{ ...healthy, ask }]);
  expect(await backup.run(["--format", "json"])).toBe(0);
  expect(JSON.parse(printed())).toEqual({ member: "controller-0", address: ADDRESS });
});

test("backup list prints the bucket and its backups", async () => {
  const stored = { address: ADDRESS, etcdVersion: "3.5.33", sizeBytes: 20512 };
  jest.spyOn(gcloudStorage, "list").mockResolvedValue([{ ...stored, time: new Date(TIME) }]);
  expect(await backup.run(["list", "--format", "json"])).toBe(0);
  expect(JSON.parse(printed())).toEqual({ bucket: "backups", backups: [{ ...stored, time: TIME }] });
});
