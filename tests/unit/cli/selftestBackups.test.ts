import { backup } from "../../../cli/commands/backup.ts";
import { restore } from "../../../cli/commands/restore.ts";
import { Backups } from "../../../cli/selftest/backups.ts";
import { CommandError } from "../../../cli/selftest/runChild.ts";
import { scenarioOf } from "../../../cli/selftest/scenario.ts";
import { ScenarioRun } from "../../../cli/selftest/steps.ts";
import type { Workspace } from "../../../cli/selftest/workspace.ts";
import type { Writer } from "../../../cli/selftest/writer.ts";
import { statusReport } from "../../../cli/status/report.ts";
import { backupAt, evidenceOf, OWN_BACKUPS } from "./health/evidence.ts";

const scenario = scenarioOf({ project: "my-project" });
const MEMBER = `serviceAccount:${scenario.prefix}-etcd-controller@my-project.iam.gserviceaccount.com`;
const ADDRESS = `gs://${scenario.bucket}/20260131T120000Z-controller-0-3.5.33.db`;

/** The selftest's backups, on a bucket that lists these backups and gives the controllers these roles. */
function backupsWith({ listed = [ADDRESS], roles = ["objectCreator"] }) {
  const ran: string[] = [];
  const tool = async ([name, ...args]: readonly string[]) => {
    // The real parsers reject a flag that a command does not have.
    (name === "restore" ? restore : backup).parse(args);
    ran.push([name, ...args].join(" "));
    const backups = listed.map((address) => ({ address }));
    return JSON.stringify(args[0] === "list" ? { backups } : { address: ADDRESS });
  };
  const gcloud = async (words: readonly string[]) => {
    ran.push(words.join(" "));
    return JSON.stringify({
      bindings: roles.map((role) => ({ role: `roles/storage.${role}`, members: [MEMBER] })),
    });
  };
  return { ran, backups: new Backups(scenario, { tool, gcloud }, new AbortController().signal) };
}

test("the selftest only lets the controllers add backups, and leaves the read access to `restore`", async () => {
  const { ran, backups } = backupsWith({});
  await backups.createBucket();
  await backups.restore(await backups.take());
  expect(ran.join("\n").match(/--role=\S+/g)).toEqual(["--role=roles/storage.objectCreator"]);
  expect(ran).toContain(`restore ${ADDRESS} --yes`);
});

test("a backup that `backup list` does not show fails the step", async () => {
  await expect(backupsWith({ listed: [] }).backups.take()).rejects.toThrow("does not show it");
});

test("a restore that leaves the controllers able to read the backups fails the step", async () => {
  const { backups } = backupsWith({ roles: ["objectCreator", "objectViewer"] });
  await expect(backups.restore(ADDRESS)).rejects.toThrow("roles/storage.objectViewer on the bucket");
});

describe("verify, after a backup has failed on controller-0,", () => {
  /** Runs the selftest's second step, on a cluster where only a new backup on that member clears the failure. */
  function inspect({ canBackUp = true, hasOtherDrift = false }) {
    let failure = "SELF_UNHEALTHY";
    const tool = async ([name, ...args]: readonly string[]) => {
      if (name === "verify" && (failure || hasOtherDrift)) throw new CommandError("verify failed", "");
      if (name === "backup" && !canBackUp) throw new CommandError("backup failed", "");
      if (name === "backup" && backup.parse(args)[0].on === "controller-0") failure = "";
      const members = [{ backups: { ...OWN_BACKUPS, failure } }, {}, {}];
      return JSON.stringify(statusReport(evidenceOf({ members, bucket: [backupAt(1)] })));
    };
    const run = new ScenarioRun(scenario, { tool } as Workspace, {} as Writer, new AbortController().signal);
    return run.steps()[1]?.run();
  }

  test("passes if that member can back up now, and the report says so", () =>
    expect(inspect({})).resolves.toBe("repeated a failed backup on controller-0"));

  test("fails if it still cannot", () =>
    expect(inspect({ canBackUp: false })).rejects.toThrow("backup failed"));

  test("fails for any other drift", () =>
    expect(inspect({ hasOtherDrift: true })).rejects.toThrow("verify failed"));
});
