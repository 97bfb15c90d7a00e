import { parsePhase } from "../../../../core/controller/phases.ts";
import { CONFIRMED_BACKUP_VARIABLE } from "../../../../core/plan/restore.ts";
import { build, cloudOf } from "../build.ts";
import { DISABLED_FOR_RESTORE } from "../mocks.ts";

const restoreFrom = "gs://b/20260131T120000Z-controller-0-3.4.10.db";
const OTHER_BACKUP = "gs://b/20260201T120000Z-controller-0-3.4.10.db";
const HOUR_MS = 3_600_000;

/** The time that the restored revision stands for, if each controller records that a restore began at some time. */
async function restoreTimeMs(...markers: (readonly [backup: string, beganMs: number])[]): Promise<number> {
  jest.replaceProperty(process, "env", { ...process.env, [CONFIRMED_BACKUP_VARIABLE]: restoreFrom });
  const graph = await build({ restoreFrom }, {}, cloudOf(), {
    answer(controller, request) {
      const [backup, beganMs] = markers[Number(controller.at(-1))] ?? [];
      if (request !== "restore-state" || !backup) return undefined;
      const inProgress = { backup, source: backup, beganMs, configKey: null, grant: null };
      return { ...DISABLED_FOR_RESTORE, inProgress, unstarted: restoreFrom };
    },
  });
  const command = graph.byType(":Command").find(({ name }) => name.includes("-restore-"));
  return Number(parsePhase("restore", String(command?.inputs.create))?.revision) / 1000;
}

afterEach(() => jest.restoreAllMocks());

test("a start time in the future is not used, or a later restore would move revisions backwards", async () => {
  const before = Date.now();
  const time = await restoreTimeMs([restoreFrom, before + 24 * HOUR_MS]);
  expect(time).toBeGreaterThanOrEqual(before);
  expect(time).toBeLessThanOrEqual(Date.now());
});

test("the latest attempt with this backup sets the time, and an attempt with another backup does not", async () => {
  const latest = Date.now() - 2 * HOUR_MS;
  expect(
    await restoreTimeMs(
      [restoreFrom, latest - HOUR_MS],
      [restoreFrom, latest],
      [OTHER_BACKUP, latest + HOUR_MS],
    ),
  ).toBe(latest);
});
