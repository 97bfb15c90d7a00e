import { settled } from "../../../../components/engine/settled.ts";
import { EtcdCluster, type EtcdClusterArgs } from "../../../../components/etcdCluster.ts";
import { parsePhase } from "../../../../core/controller/phases.ts";
import { GENERATION_LABEL } from "../../../../core/plan/generation.ts";
import { CONFIRMED_BACKUP_VARIABLE } from "../../../../core/plan/restore.ts";
import { settingsArgs } from "../../../../core/settings/index.ts";
import { REQUIRED } from "../../core/settings/parsed.ts";
import { cloudOf, outputsOf } from "../build.ts";
import { CLOUD, type Cloud, graphOf } from "../mocks.ts";

// Which runs may found the cluster, and which of them restore the backup in `restoreFrom` again.

const restoreFrom = "gs://b/20260131T120000Z-controller-0-3.5.33.db";
const SETTINGS = { controllerCount: "1", etcdVersion: "3.5.33", restoreFrom };
const LAST_OUTPUTS = { ...outputsOf(SETTINGS), generation: 0, restoredBackups: [restoreFrom] };

interface Before {
  readonly lastOutputs: Record<string, unknown>;
  /** The labels of the data disk, if it exists. */
  readonly diskLabels?: Record<string, string>;
  readonly hasVm?: boolean;
}

/** Runs an `up` that creates whatever is missing. */
async function up({ lastOutputs, diskLabels, hasVm = false }: Before) {
  let vmExists = hasVm;
  let labels = diskLabels;
  const cloud: Cloud = (token, asked) => {
    if (token.endsWith(":getDisk") && labels) return { ...cloudOf(SETTINGS)(token, asked), labels };
    return (token.endsWith(":getInstance") && vmExists ? cloudOf(SETTINGS) : CLOUD)(token, asked);
  };
  const program = () =>
    settled(
      new EtcdCluster("etcd", settingsArgs({ ...REQUIRED, ...SETTINGS }) as EtcdClusterArgs).outputs()
        .generation,
    );
  const graph = await graphOf(program, lastOutputs, cloud, {
    step({ type, inputs }) {
      vmExists ||= type.endsWith(":Instance");
      if (type.endsWith(":Disk")) labels = inputs.labels as Record<string, string>;
      return undefined;
    },
  });
  const restore = graph.byType(":Command").find(({ name }) => name.includes("-restore-"));
  return {
    generation: (graph.exported as { value: unknown }).value,
    founders: parsePhase("bootstrap", String(graph.one("member-0-bootstrap").inputs.create))?.founders,
    backup: parsePhase("restore", String(restore?.inputs.create))?.backup,
    restoreOptions: graph.optionsOf(restore?.name ?? ""),
  };
}

test("a run on the disks of the last run neither founds the cluster nor repeats the restore", async () => {
  expect(await up({ lastOutputs: LAST_OUTPUTS, diskLabels: {}, hasVm: true })).toMatchObject({
    generation: 0,
    founders: "",
    backup: "",
    restoreOptions: { replacementTrigger: "0", ignoreChanges: ["create", "connection"] },
  });
});

test.each<[string, Before, number]>([
  [
    "the retry of a first run that failed after it had created a disk",
    { lastOutputs: {}, diskLabels: {} },
    0,
  ],
  ["a run after the loss of every disk", { lastOutputs: LAST_OUTPUTS }, 1],
  ["the retry of such a run", { lastOutputs: LAST_OUTPUTS, diskLabels: { [GENERATION_LABEL]: "1" } }, 1],
])("%s founds the cluster from the backup that `restore` has confirmed", async (_, before, generation) => {
  jest.replaceProperty(process, "env", { ...process.env, [CONFIRMED_BACKUP_VARIABLE]: restoreFrom });
  expect(await up(before)).toMatchObject({
    generation,
    founders: expect.stringContaining("controller-0"),
    backup: restoreFrom,
    // Pulumi's state may still have the Command of an earlier generation, and only this option reruns it.
    restoreOptions: { replacementTrigger: String(generation) },
  });
});
