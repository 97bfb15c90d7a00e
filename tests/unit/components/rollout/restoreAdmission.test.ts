import * as pulumi from "@pulumi/pulumi";
import type { RestoreState } from "../../../../client/requests.ts";
import { DrivenCluster, type Driver } from "../../../../components/rollout/controllerSteps.ts";
import { admitRestore, missingRestoredData } from "../../../../components/rollout/restoreAdmission.ts";
import type { Observed } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { CONFIRMED_BACKUP_VARIABLE } from "../../../../core/plan/restore.ts";
import { oneGone, runningCluster, settingsOf, withControllers } from "../../core/plan/cases.ts";

const FILE = "20260131T120000Z-controller-0-3.4.10.db";
const BACKUP = `gs://b/${FILE}`;
const OTHER_BACKUP = "gs://b/20260201T120000Z-controller-0-3.4.10.db";
const NAMES = ["controller-0", "controller-1", "controller-2"];

/** What a controller reports, apart from the answer of a member in normal service. */
type Disk = Partial<RestoreState> | "silent";

const IN_SERVICE = {
  inProgress: null,
  unstarted: "",
  history: [],
  fingerprint: "",
  isEtcdDisabled: false,
  hasData: true,
  hasEtcdUnit: true,
};
const DISABLED = { isEtcdDisabled: true };
const ETCD_RUNS = { answer: "no", reasons: [{ code: "ETCD_RUNS", message: "etcd is running" }] };

function clusterWith(disks: readonly Disk[], observed: Observed = runningCluster()) {
  const plan = planOf(observed, settingsOf({ restoreFrom: BACKUP }));
  const controllers = disks.map((disk) => ({
    client: {
      async ask(request: string) {
        if (disk === "silent") throw new Error("no answer");
        return request === "may-restore" ? ETCD_RUNS : { ...IN_SERVICE, ...disk };
      },
    },
  }));
  const fail = (message: string) => Promise.reject(new Error(message));
  return { plan, cluster: new DrivenCluster(plan, { controllers, fail } as unknown as Driver) };
}

function admit(disks: readonly Disk[], observed?: Observed) {
  const { plan, cluster } = clusterWith(disks, observed);
  return admitRestore(plan, cluster);
}

beforeEach(() => {
  jest.spyOn(pulumi.log, "info").mockResolvedValue();
});
afterEach(() => jest.restoreAllMocks());

describe("the backup counts as restored", () => {
  test.each([
    ["it", BACKUP],
    ["the copy that `restore --again` has made of it", `gs://b/restored-again/1/${FILE}`],
  ])("if one member has started on %s", async (_, restored) => {
    expect(await admit([{}, "silent", { history: [restored] }])).toEqual({ backupToRestore: "" });
  });

  test("neither because of another backup, nor before a member has started on it", async () => {
    const disk = { ...DISABLED, history: [OTHER_BACKUP], unstarted: BACKUP };
    expect(await admit([disk, disk, disk])).toEqual({ backupToRestore: BACKUP });
  });
});

describe("consent", () => {
  const confirm = (backup: string) =>
    jest.replaceProperty(process, "env", { ...process.env, [CONFIRMED_BACKUP_VARIABLE]: backup });

  test("is given by the `restore` command for its own backup only", async () => {
    confirm(BACKUP);
    expect(await admit([{}, {}, {}])).toEqual({ backupToRestore: BACKUP });
    confirm(OTHER_BACKUP);
    await expect(admit([{}, {}, {}])).rejects.toThrow("no consent");
  });

  test("is refused with the reason and with what the controllers object to", async () => {
    await expect(admit([DISABLED, {}, DISABLED])).rejects.toThrow(
      /etcd is not disabled on controller-1\n.*ETCD_RUNS/,
    );
  });

  test("cannot come from empty disks while a disk without a VM may have data", async () => {
    const empty = { ...DISABLED, hasData: false };
    const observed = withControllers(runningCluster(), { "controller-1": { vm: undefined } });
    await expect(admit([empty, "silent", empty], observed)).rejects.toThrow("controller-1 did not answer");
  });

  test("is not needed from a controller whose disk is gone", async () => {
    const empty = { ...DISABLED, hasData: false };
    expect(await admit([empty, "silent", empty], oneGone())).toEqual({ backupToRestore: BACKUP });
  });
});

describe("before the members start, a controller", () => {
  const missingOn = (disk: Disk, names = NAMES) => {
    const restored = { unstarted: BACKUP };
    return missingRestoredData(clusterWith([restored, disk, restored]).cluster, BACKUP, names);
  };

  test.each<[string, Disk]>([
    ["is waiting to start on it", { unstarted: BACKUP }],
    ["has started on it", { history: [OTHER_BACKUP, BACKUP] }],
  ])("has the restored data if it %s", async (_, disk) => {
    expect(await missingOn(disk)).toEqual([]);
  });

  test.each<[string, Disk, string]>([
    ["does not answer", "silent", "did not answer"],
    ["has its old data", {}, "does not"],
    ["is waiting to start on another backup", { unstarted: OTHER_BACKUP }, "does not"],
    ["has started on another backup", { history: [OTHER_BACKUP] }, "does not"],
  ])("lacks the restored data if it %s", async (_, disk, reason) => {
    expect(await missingOn(disk)).toEqual([expect.stringContaining(`controller-1 ${reason}`)]);
  });

  test("is judged only if it is named", async () => {
    expect(await missingOn("silent", ["controller-0"])).toEqual([]);
  });

  test("lacks the restored data if it cannot be asked, because the rollout has not begun", async () => {
    expect(await missingRestoredData(undefined, BACKUP, NAMES)).toHaveLength(3);
  });
});
