import * as pulumi from "@pulumi/pulumi";
import type { AnswerTo } from "../../../../client/requests.ts";
import { consentRefusal, missingConsent } from "../../../../components/rollout/restoreConsent.ts";
import { CONFIRMED_BACKUP_VARIABLE, WRITES_LOST } from "../../../../core/plan/restore.ts";
import { build, cloudOf } from "../build.ts";
import { CLOUD, type Cloud, DISABLED_FOR_RESTORE, type Graph, type Scenario } from "../mocks.ts";

const backup = "gs://b/20260131T120000Z-controller-0-3.4.10.db";
const OTHER = "gs://b/20260201T120000Z-controller-0-3.4.10.db";

type Controller = Partial<AnswerTo<"restore-state">> | "silent" | "no disk";

const inProgress = (address: string, beganMs: number | null) => ({
  inProgress: { backup: address, source: address, beganMs, configKey: null, grant: null },
});
const marked = (address: string) => inProgress(address, 1);
const holding = (address: string) => ({ ...inProgress(address, null), unstarted: address });
const DISABLED = {};
const ENABLED = { isEtcdDisabled: false };
const NEW_VM = { ...ENABLED, hasEtcdUnit: false };
const EMPTY = { hasData: false };
const UNMOUNTED = { hasData: null };

function reasonsFor(controllers: readonly Controller[], confirmedBackup?: string): string {
  const named = controllers.map((state, index) => ({ name: `controller-${index}`, state }));
  return missingConsent({
    backup,
    confirmedBackup,
    mayLoseData: true,
    isFounded: true,
    withDisk: named.filter(({ state }) => state !== "no disk").map(({ name }) => name),
    answers: new Map(
      named.flatMap(({ name, state }) =>
        typeof state === "string" ? [] : [[name, { ...DISABLED_FOR_RESTORE, ...state }] as const],
      ),
    ),
  }).join("\n");
}

test.each<[string, Controller[]]>([
  ["etcd is disabled everywhere", [DISABLED, DISABLED, DISABLED]],
  ["etcd is disabled on the only member that answers", [DISABLED, "silent", "no disk"]],
  ["etcd is enabled only where there is no data", [DISABLED, { ...ENABLED, ...EMPTY }]],
  ["etcd is disabled, and every disk is empty", [EMPTY, EMPTY, "no disk"]],
  ["a failed attempt has recreated a VM", [DISABLED, DISABLED, NEW_VM]],
  ["a new VM holds this backup", [{ ...NEW_VM, ...holding(backup) }, NEW_VM]],
  ["an attempt with another backup has failed", [holding(OTHER), DISABLED]],
])("a plain up has consent if %s", (_, controllers) => expect(reasonsFor(controllers)).toBe(""));

test.each<[string, Controller[], string]>([
  ["etcd is merely down on one member", [DISABLED, ENABLED], "not disabled on controller-1"],
  ["that member's disk is not mounted", [DISABLED, { ...ENABLED, ...UNMOUNTED }], "not disabled"],
  ["that member holds another backup", [DISABLED, { ...ENABLED, ...holding(OTHER) }], "not disabled"],
  ["no VM answers", ["silent", "silent"], "no member that has data"],
  ["only a member without data answers", [EMPTY, "silent"], "no member that has data"],
  ["every VM is new", [NEW_VM, NEW_VM], "no member that has data"],
  ["no disk could be checked for a marker", [UNMOUNTED, UNMOUNTED], "no member that has data"],
  ["the command has disabled etcd for this backup", [marked(backup), DISABLED], "RESTORE_IN_PROGRESS"],
  ["the command has disabled etcd for another backup", [DISABLED, marked(OTHER)], "RESTORE_IN_PROGRESS"],
  ["the command has replaced the data", [{ ...holding(backup), ...marked(backup) }], "RESTORE_IN_PROGRESS"],
  ["only an empty disk has the marker", [DISABLED, { ...EMPTY, ...marked(backup) }], "RESTORE_IN_PROGRESS"],
  ["an abort was interrupted", [inProgress(backup, null)], "RESTORE_IN_PROGRESS"],
])("a plain up has no consent if %s", (_, controllers, reason) =>
  expect(reasonsFor(controllers)).toContain(reason),
);

test("the refusal says that someone may be running a restore if one member records it", () => {
  const answers = new Map<string, AnswerTo<"restore-state">>([
    ["controller-0", DISABLED_FOR_RESTORE],
    ["controller-1", { ...DISABLED_FOR_RESTORE, ...marked(backup) }],
  ]);
  const request = {
    backup,
    confirmedBackup: undefined,
    mayLoseData: true,
    isFounded: true,
    withDisk: [...answers.keys()],
    answers,
  };
  expect(consentRefusal(request, missingConsent(request), {})).toContain(
    "Someone may still be running a restore",
  );
});

test("the command consents only to the backup that was confirmed", () => {
  expect(reasonsFor([marked(backup), "silent"], backup)).toBe("");
  expect(reasonsFor([marked(backup), "silent"], OTHER)).toContain("RESTORE_IN_PROGRESS");
});

describe("the program", () => {
  const onlyDisks: Cloud = (token, asked) =>
    (token.endsWith(":getInstance") ? CLOUD : cloudOf())(token, asked);

  function run(last: Record<string, string> | undefined, before: Cloud, scenario: Scenario = {}) {
    let cloud = before;
    return build({ restoreFrom: backup }, last, (token, asked) => cloud(token, asked), {
      mayFail: true,
      // Google Cloud has the lost VMs and disks again once Pulumi has created them.
      step({ type }) {
        if (type.endsWith(":Instance")) cloud = cloudOf();
        return undefined;
      },
      ...scenario,
    });
  }

  function expectRefused(graph: Graph): void {
    expect(graph.error).toMatch(/no consent.*keep the data.*--abort.*restore --stack test gs:/s);
    expect([":Instance", ":Disk", ":Command"].flatMap(graph.byType)).toEqual([]);
    expect(graph.resources.filter(({ name }) => name.includes("-restore-"))).toEqual([]);
  }

  test("refuses a forgotten restoreFrom when only the disks are left", async () =>
    expectRefused(await run({}, onlyDisks)));

  test("offers no step before the one that keeps the data, even if a VM is stopped", async () => {
    const { error = "" } = await run({}, cloudOf({}, { currentStatus: "TERMINATED" }), {
      answer: (_, request) =>
        request === "restore-state" ? { ...DISABLED_FOR_RESTORE, ...ENABLED } : undefined,
    });
    const [keep, discard] = error.split("\n").filter((line) => /\b(run|start) (`|it)/.test(line));
    expect([keep, discard]).toEqual([
      expect.stringMatching(/^To keep the data, run `.* --abort`/),
      expect.stringMatching(/^To restore this backup, which discards every write/),
    ]);
  });

  test.each([
    ["after the loss of every disk", {}, true],
    ["of a new stack", undefined, false],
  ])("a preview %s announces a rollback only if there was data", async (_, last, isAnnounced) => {
    const info = jest.spyOn(pulumi.log, "info").mockClear();
    await run(last, CLOUD, {
      isPreview: true,
      step: ({ name }) => (/^(controller|member)-/.test(name) ? "pending" : undefined),
    });
    expect(info.mock.calls.some(([message]) => message.includes(WRITES_LOST))).toBe(isAnnounced);
  });

  test("does not check that in a preview", async () =>
    expect((await run({}, onlyDisks, { isPreview: true })).error).toBeUndefined());

  test("needs no consent after the loss of every disk", async () =>
    expect((await run({}, CLOUD)).error).toBeUndefined());

  describe("after the loss of every disk, a backup that has been restored before", () => {
    afterEach(() => jest.restoreAllMocks());

    test("is refused, because there is usually a newer one", async () => {
      const graph = await run({ restoreFrom: backup }, CLOUD);
      expect(graph.error).toMatch(/left over from an earlier restore.*restore --stack test latest.*--again/s);
      expect([":Instance", ":Disk", ":Command"].flatMap(graph.byType)).toEqual([]);
    });

    test("is restored if the `restore` command has confirmed it", async () => {
      jest.replaceProperty(process, "env", { ...process.env, [CONFIRMED_BACKUP_VARIABLE]: backup });
      expect((await run({ restoreFrom: backup }, CLOUD)).error).toBeUndefined();
    });
  });

  describe("in a stack without outputs", () => {
    /** Nobody has disabled etcd. Once the restore phases have run, the controllers give their usual answers. */
    function members(hasServed: boolean): Scenario {
      const asked = new Set<string>();
      return {
        answer(name, request) {
          if (request === "member-state") return { state: "stopped", hasData: hasServed, hasServed };
          if (request !== "restore-state" || asked.has(name)) return undefined;
          asked.add(name);
          return { ...DISABLED_FOR_RESTORE, ...ENABLED, hasData: hasServed };
        },
      };
    }

    test("retries a first up that has failed", async () =>
      expect((await run(undefined, cloudOf(), members(false))).error).toBeUndefined());

    test("refuses if a member has served", async () =>
      expectRefused(await run(undefined, cloudOf(), members(true))));

    test("refuses if only the disks are left, and says that they may be empty", async () => {
      const graph = await run(undefined, onlyDisks);
      expectRefused(graph);
      expect(graph.error).toContain("empty leftovers of a failed first `pulumi up`");
    });

    test("refuses if a stopped VM may have served, and names it", async () => {
      const graph = await run(undefined, cloudOf({}, { currentStatus: "TERMINATED" }), members(false));
      expectRefused(graph);
      expect(graph.error).toMatch(/^controller-1 did not answer.*start a VM/m);
    });
  });
});
