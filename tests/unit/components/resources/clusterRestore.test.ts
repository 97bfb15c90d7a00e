import * as pulumi from "@pulumi/pulumi";
import type { RestoreState } from "../../../../client/requests.ts";
import { parsePhase } from "../../../../core/controller/phases.ts";
import { CHANGES_TITLE } from "../../../../core/plan/messages.ts";
import { CONFIRMED_BACKUP_VARIABLE, WRITES_LOST } from "../../../../core/plan/restore.ts";
import { build, cloudOf } from "../build.ts";
import { DISABLED_FOR_RESTORE, type Graph, type Scenario } from "../mocks.ts";

const restoreFrom = "gs://b/20260131T120000Z-controller-0-3.4.10.db";

/** Restores the backup onto a running cluster. */
const restore = (scenario: Scenario) => build({ restoreFrom }, {}, cloudOf(), scenario);

/** Has one controller report this about its data disk. */
const diskOf = (name: string, state: Partial<RestoreState>): Scenario => ({
  answer: (controller, request) =>
    controller === name && request === "restore-state" ? { ...DISABLED_FOR_RESTORE, ...state } : undefined,
});

const bootstrapsIn = (graph: Graph) => graph.resources.filter(({ name }) => name.endsWith("-bootstrap"));

const phasesIn = (graph: Graph) =>
  graph
    .byType(":Command")
    .filter(({ name }) => name.includes("-restore-"))
    .map(({ inputs }) => parsePhase("restore", String(inputs.create)));

afterEach(() => jest.restoreAllMocks());

test("all members get one revision, from a time that later runs keep", async () => {
  const before = Date.now();
  const graph = await build({ restoreFrom });
  const began = graph.byType(":Stash").find(({ name }) => name.endsWith("-began"));
  const revisions = phasesIn(graph).map((phase) => phase?.revision);
  expect(began?.inputs.input).toBeGreaterThanOrEqual(before);
  expect(revisions).toEqual(Array(3).fill(`${began?.inputs.input}000`));
  expect(graph.optionsOf(began?.name ?? "").ignoreChanges).toEqual(["input"]);
  expect(graph.warnings).toContainEqual(expect.stringContaining("3.4.10 cannot bump revisions"));
});

test("the preview of a new stack names the backup that it starts from, but no lost writes", async () => {
  const step: Scenario["step"] = ({ name }) => (name === "self" ? undefined : "pending");
  await build({ restoreFrom }, undefined, undefined, { isPreview: true, step });
  const messages = jest.mocked(pulumi.log.info).mock.calls.map(([message]) => message);
  expect(messages).toEqual([expect.stringMatching(`^${CHANGES_TITLE}\n.* starts with .*${restoreFrom}$`)]);
  expect(messages.join()).not.toContain(WRITES_LOST);
});

test("the revision is the one that the restore command has prepared the data for", async () => {
  jest.replaceProperty(process, "env", { ...process.env, [CONFIRMED_BACKUP_VARIABLE]: restoreFrom });
  const beganMs = Date.now() - 60_000;
  const inProgress = { backup: restoreFrom, source: restoreFrom, beganMs, configKey: "a", grant: true };
  const graph = await restore(diskOf("controller-1", { inProgress, unstarted: restoreFrom }));
  expect(phasesIn(graph).map((phase) => phase?.revision)).toEqual(Array(3).fill(`${beganMs}000`));
  expect(bootstrapsIn(graph)).toHaveLength(3);
  expect(graph.byType(":Stash").find(({ name }) => name.endsWith("-limits"))?.inputs.input).toEqual({
    etcdVersion: "3.4.10",
    quotaBackendBytes: 2 ** 31,
    dataDiskSizeGb: expect.any(Number),
  });
});

test("no member starts if they have restored to different revisions", async () => {
  const stdoutOf = (name: string) => ({ stdout: `revision ${name.startsWith("member-1") ? 8 : 7}\n` });
  const graph = await restore({
    mayFail: true,
    step: ({ name }) => (/^member-.-restore/.test(name) ? stdoutOf(name) : undefined),
  });
  expect(graph.error).toContain("(controller-0: 7, controller-1: 8, controller-2: 7)");
  expect(bootstrapsIn(graph)).toEqual([]);
});

test("no member starts if Pulumi skips a finished Command whose controller has its old data back", async () => {
  const graph = await restore({ mayFail: true, ...diskOf("controller-1", { unstarted: "" }) });
  expect(graph.error).toMatch(/no member was started:\n +- controller-1 does not.*\nRun /);
  expect(bootstrapsIn(graph)).toEqual([]);
});

test("nothing is restored if one member has ever started on the backup, whatever the outputs say", async () => {
  const history = [restoreFrom, "gs://b/20260201T120000Z-controller-0-3.4.10.db"];
  const graph = await restore(diskOf("controller-2", { history }));
  expect(phasesIn(graph).map((phase) => phase?.backup)).toEqual(["", "", ""]);
  expect(graph.questions).not.toContain("may-restore");
});
