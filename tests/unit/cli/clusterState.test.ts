import { clusterIn } from "../../../cli/clusterState.ts";
import { readStackExport, type StateResource } from "../../../core/stackExport.ts";
import { stackExport } from "./verify/cluster.ts";

const stateWith = (bucket: string) => readStackExport(JSON.stringify(stackExport(3, bucket)));
const isConverge = ({ name }: StateResource) => name.endsWith("-converge");

test("controllers are known even when a refresh has removed their VMs", () => {
  expect(clusterIn(stateWith("")).controllers).toMatchObject(
    [0, 1, 2].map((index) => ({ name: `controller-${index}`, ip: `10.240.0.1${index}`, vm: undefined })),
  );
});

test("the bucket is found when an up failed after giving it to only some controllers", () => {
  const reached = stateWith("backups").find(({ name }) => name === "member-1-converge") as StateResource;
  const state = stateWith("").map((resource) => (resource.name === reached.name ? reached : resource));
  expect(clusterIn(state).backupBucket).toBe("backups");
});

test("the last successful run's settings are used when no converge Command is left", () => {
  const outputs = { vmFingerprints: {}, settings: { backupBucket: "backups", etcdVersion: "3.5.33" } };
  const state = stateWith("").map((each) =>
    each.type === "pulumi:pulumi:Stack" ? { ...each, outputs } : each,
  );
  expect(clusterIn(state.filter((each) => !isConverge(each)))).toMatchObject({
    backupBucket: "backups",
    version: "3.5.33",
  });
  expect(clusterIn(state)).toMatchObject({ backupBucket: "", version: "3.4.10" });
});

test.each([
  [["15", "15", "15"], 15],
  [["15", "30", "30"], 30],
  // Formats before 8b7490b2 have no interval.
  [["15", undefined, undefined], 60],
])("controllers that were given the intervals %j are backed up every %i minutes", (intervals, minutes) => {
  const state = stateWith("backups")
    .filter(isConverge)
    .map((converge, index) => {
      const line = intervals[index] ? `"interval": "${intervals[index]}",` : "";
      return {
        ...converge,
        inputs: { create: String(converge.inputs.create).replace('"interval": "60",', line) },
      };
    });
  expect(clusterIn(state).backupIntervalMinutes).toBe(minutes);
});

test("an empty state has no controllers", () => {
  expect(clusterIn([])).toMatchObject({ controllers: [], backupBucket: "", serviceAccounts: [] });
});
