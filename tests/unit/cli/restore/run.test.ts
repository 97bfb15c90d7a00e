import { readersIn } from "../../../../cli/backups/storage.ts";
import { COMMAND_TYPE, restoreName, restoreStashName } from "../../../../core/controller/phases.ts";
import { capturedOutput } from "../commands/fakeControllers.ts";
import { denialBy, OLD, snapshot, urnOf, World } from "./world.ts";

const printed = capturedOutput();
const notes = () => jest.mocked(process.stderr.write).mock.calls.join("");
const cannotCheck = (world: World) => {
  for (const member of world.members) member.skipped = "its VM has no access scope";
};
const refuses = (world: World, refusals: object) =>
  Object.assign(world.members.at(-1)?.refusals ?? {}, refusals);

test("everything is checked and recorded before the stop, and a key is read and written at the end", async () => {
  const world = new World({});
  await world.restore(OLD);
  expect(world.calls).toEqual([
    ...["lock", "claim-restore 0", "begin-restore 0", "prepare-restore 0", "grant", "prepare-restore 0"],
    ...["lock", "begin-restore 0", "config"],
    ...["disable-etcd 0", "up", "restore phase 0", "bootstrap phase 0", "outputs"],
    ...["revoke", "claim-restore 0", "check-access 0", "end-restore 0"],
  ]);
});

test("--outside is refused before any change, unless Pulumi can reach the controllers from outside too", async () => {
  const world = new World({});
  await expect(world.restore(OLD, { outside: true })).rejects.toThrow('set sshReach to "iap"');
  expect(world.calls).toEqual([]);
  world.sshReach = "iap";
  await world.restore(OLD, { outside: true });
  expect(world.calls).toContain("up");
});

test("nothing is changed without a confirmation", async () => {
  const world = new World({}, {}, {});
  const { isTTY } = process.stdin;
  process.stdin.isTTY = false;
  try {
    await expect(world.restore(OLD, { yes: false })).rejects.toThrow("Add --yes");
  } finally {
    process.stdin.isTTY = isTTY;
  }
  expect(world.calls).toEqual([]);
});

describe.each([false, true])("with read access from before: %s", (canRead) => {
  test.each<[string, string, (world: World) => unknown]>([
    [
      "one controller cannot restore the backup",
      "controller-2: BACKUP_DAMAGED",
      (world) => refuses(world, { "prepare-restore": "BACKUP_DAMAGED: it cannot be restored" }),
    ],
    [
      "one data disk is full",
      "controller-2: DATA_DISK_FULL",
      (world) => refuses(world, { "prepare-restore": "DATA_DISK_FULL: no space" }),
    ],
    [
      "no controller can check a backup that was cut off",
      `${OLD} is incomplete`,
      (world) => cannotCheck(Object.assign(world, { content: snapshot().subarray(0, 8192) })),
    ],
    [
      "no controller can check a backup that is larger than the quota",
      "set quotaBackendBytes to at least 15360",
      (world) =>
        cannotCheck(Object.assign(world, { declared: { ...world.declared, quotaBackendBytes: 12288 } })),
    ],
    [
      "etcd runs on a controller that does not answer",
      "ETCD_RUNS",
      (world) => Object.assign(world.members[2] ?? {}, { isLost: true }),
    ],
    ["another run has locked the state", "currently locked", (world) => (world.isLocked = true)],
    [
      "another tool holds the stop lock",
      "STOP_IN_PROGRESS",
      (world) => refuses(world, { "begin-restore": "STOP_IN_PROGRESS: another run is stopping a member" }),
    ],
    ...["prepare-restore 1", "lock", "begin-restore 2"].map(
      (step): [string, string, (world: World) => unknown] => [
        `the command is interrupted during "${step}"`,
        "Ctrl-C",
        (world) =>
          (world.operator.before = (call) =>
            call === step && world.operator.interrupt.abort(new Error("Ctrl-C"))),
      ],
    ),
  ])("etcd is not stopped, and everything stays as it was, if %s", async (_, message, arrange) => {
    const world = Object.assign(new World({}, {}, {}), { canRead });
    arrange(world);
    const before = world.surroundings();
    await expect(world.restore(OLD)).rejects.toThrow(new RegExp(`${message}.*did not stop etcd`, "s"));
    expect(world.surroundings()).toEqual(before);
  });
});

test("a program that ignores the key is refused before any change", async () => {
  const world = Object.assign(new World({}), { readsKey: false });
  await expect(world.restore(OLD)).rejects.toThrow("does not restore anything");
  expect(world.calls).toEqual([]);
});

test.each([
  ["a backup", OLD, () => new World({})],
  ["a stopped survivor", "controller-0", () => new World({ state: "stopped", sizeBytes: null })],
])("%s that nearly fills the quota causes a warning before the stop", async (_, source, create) => {
  const world = Object.assign(create(), { backupBytes: 980_000 });
  world.declared.quotaBackendBytes = 1_000_000;
  refuses(world, { "disable-etcd": "UNREACHED: the test ends here" });
  await expect(world.restore(source)).rejects.toThrow("UNREACHED");
  expect(printed() + notes()).toMatch(/warning: .*98% of the quota.*quotaBackendBytes to at least 1225000/);
});

// The restore phase reuses the prepared data, so it never sees the file.
test.each([
  [8192, true],
  [8192 + 32, false],
])("a backup of %i bytes causes a warning that it has no checksum: %s", async (backupBytes, warns) => {
  await Object.assign(new World({}), { backupBytes }).restore(OLD);
  expect(/warning: .*no checksum/.test(printed())).toBe(warns);
});

describe("with a second cluster in the stack", () => {
  const beside = (isUnchanged: boolean) => {
    const command = urnOf(COMMAND_TYPE, restoreName("green-member-0", OLD));
    const pending = [
      isUnchanged ? { urn: command, op: "same", oldState: {} } : { urn: command, op: "create" },
      { urn: urnOf("pulumi:index:Stash", restoreStashName("green", OLD, "limits")), op: "update" },
    ];
    return Object.assign(new World({}), { pending });
  };

  test("a backup that the other one restored earlier can be restored", async () => {
    const world = beside(true);
    await world.restore(OLD);
    expect(world.last).toBe(OLD);
  });

  test.each([true, false])(
    "a key that the other one reads is refused, if this one reads it too: %s",
    async (readsKey) => {
      const world = Object.assign(beside(false), { readsKey });
      await expect(world.restore(OLD)).rejects.toThrow("passes restoreFrom to another cluster");
    },
  );
});

test("a survivor whose database is larger than the quota is refused before it is stopped", async () => {
  const world = new World("lost", "lost", { sizeBytes: 2 ** 31 });
  await expect(world.restore("controller-2")).rejects.toThrow(/QUOTA_TOO_SMALL.*did not stop etcd/s);
});

test("a full data disk does not refuse the restore that grows it", async () => {
  const world = new World({}, {}, {});
  refuses(world, { "prepare-restore": "DATA_DISK_FULL: no space" });
  world.declared.dataDiskSizeGb = 40;
  await world.restore(OLD);
  expect(notes()).toContain(
    "controller-2 could not check the backup, because its data disk has to grow first",
  );
});

test("if no controller can check the backup, the command says what was not checked", async () => {
  const world = new World({});
  cannotCheck(world);
  await world.restore(OLD);
  expect(notes()).toContain("whether etcd can restore it was not checked");
  expect(world.calls.indexOf("grant")).toBeLessThan(world.calls.indexOf("disable-etcd 0"));
});

describe("the read access", () => {
  test("propagates while etcd still serves", async () => {
    const world = Object.assign(new World({}), { propagation: 2 });
    await world.restore(OLD);
    expect(world.calls.filter((call) => /pause|disable|^up/.test(call))).toEqual([
      "pause",
      "pause",
      "disable-etcd 0",
      "up",
    ]);
  });

  test("is waited for by repeating `pulumi up` if there are no controllers yet", async () => {
    const world = Object.assign(new World("lost"), { propagation: 1 });
    await world.restore(OLD);
    expect(world.calls.filter((call) => /pause|^up/.test(call))).toEqual(["up", "pause", "up"]);
  });

  test("is not waited for if another bucket turns the controllers away", async () => {
    const world = new World("lost");
    world.failures = [denialBy("releases")];
    await expect(world.restore(OLD)).rejects.toThrow("releases");
    expect(world.calls.filter((call) => /pause|^up/.test(call))).toEqual(["up"]);
  });

  test.each([
    ["gs://bucket/etcd", true],
    ["gs://bucket-of-releases/etcd", false],
  ])("is kept only if etcd is downloaded from the same bucket: %s", async (releaseUrl, isKept) => {
    const world = Object.assign(new World({}), { releaseUrl });
    await world.restore(OLD);
    expect(world.canRead).toBe(isKept);
  });

  test.each([{}, "lost"] as const)(
    "is kept and pointed out if the user had granted it: %j",
    async (member) => {
      const world = Object.assign(new World(member), { canRead: true });
      await world.restore(OLD);
      expect([world.canRead, notes()]).toEqual([
        true,
        expect.stringContaining("remove-iam-policy-binding gs://bucket"),
      ]);
    },
  );

  test("is not granted if the policy could not be read, which is no obstacle if it exists already", async () => {
    const world = Object.assign(new World({}), { policyFailures: 1 });
    await expect(world.restore(OLD)).rejects.toThrow(/could not be read.*did not stop etcd/s);
    await Object.assign(world, { policyFailures: Infinity, canRead: true }).restore(OLD);
    expect(world.calls.join()).not.toMatch(/grant|revoke/);
  });

  test("counts as granted only through the binding that a restore would remove", () => {
    const role = "roles/storage.objectViewer";
    const bindings = [
      { role, members: ["serviceAccount:a", "user:b", "deleted:serviceAccount:c?uid=1"] },
      { role, members: ["serviceAccount:d"], condition: { title: "until May" } },
      { role: "roles/storage.objectCreator", members: ["serviceAccount:e"] },
    ];
    expect([readersIn(JSON.stringify({ bindings })), readersIn('{"etag": "CAE="}')]).toEqual([["a"], []]);
  });

  test("is left alone with --no-grant, also by whoever continues the restore", async () => {
    const world = Object.assign(new World({}), { canRead: true, failures: ["it failed"] });
    await expect(world.restore(OLD, { grant: false })).rejects.toThrow("has not finished");
    await world.restore();
    expect([world.last, world.canRead]).toEqual([OLD, true]);
  });
});

test("a cluster that denies reads is not reported as restored until it allows them", async () => {
  const world = new World({}, {}, {});
  world.access = { failure: "could not read a key: etcdserver: permission denied", hasAuthentication: true };
  await expect(world.restore(OLD)).rejects.toThrow(
    /permission denied.*etcd-member.*kube-apiserver-etcd-client/s,
  );
  expect([printed().includes("Restored"), world.canRead]).toEqual([false, false]);
  world.access.failure = "";
  world.calls.length = 0;
  await world.restore(OLD);
  expect([printed(), notes()]).toEqual([
    expect.stringContaining("Restored"),
    expect.stringContaining("warning: etcd's authentication is on"),
  ]);
  expect(world.calls).not.toContain("up");
});

describe("a dry run", () => {
  test("tests the backup on one follower, says what would be lost, and revokes what it granted", async () => {
    const world = Object.assign(new World({ role: "leader" }, {}, {}), { isLocked: true });
    const before = world.surroundings();
    await world.dryRun(OLD);
    expect(world.calls.filter((call) => !call.startsWith("check-room"))).toEqual([
      "test-restore 1",
      "grant",
      "test-restore 1",
      "revoke",
    ]);
    expect(world.surroundings()).toEqual(before);
    expect(printed()).toMatch(
      /Time: +2026-01-31 11:00:00 UTC.*Size: +1 MiB\nRevision: +4\nKeys: +7.*succeeded.*6 writes later/s,
    );
    expect(notes()).toContain("Letting account read gs://bucket");
  });

  test.each([false, true])("fails on a damaged backup, and leaves the read access at %s", async (canRead) => {
    const world = Object.assign(new World({}), { canRead });
    world.operator.before = () =>
      world.canRead && refuses(world, { "test-restore": "BACKUP_DAMAGED: it cannot be restored" });
    await expect(world.dryRun(OLD)).rejects.toThrow("BACKUP_DAMAGED");
    expect(world.canRead).toBe(canRead);
  });

  test.each([
    [{ etcdVersion: "3.6.14" }, "a backup from etcd 3.5"],
    [{ quotaBackendBytes: 2 ** 20 }, "QUOTA_TOO_SMALL"],
  ])("fails if the backup does not fit %j", async (settings, message) => {
    const world = new World({});
    Object.assign(world.deployed, settings);
    await expect(world.dryRun(OLD)).rejects.toThrow(message);
  });

  test("says which settings it has used, and that it has not checked authentication", async () => {
    const world = new World({});
    world.declared.etcdVersion = "3.6.14";
    await world.dryRun(OLD);
    expect(printed()).toMatch(/Settings: +as deployed: etcdVersion 3.5.33, quotaBackendBytes 2 GiB/);
    expect(printed()).toMatch(/Authentication: +not checked/);
  });

  test("reports the test restore as not checked if no controller can make it", async () => {
    const world = new World({});
    cannotCheck(world);
    await world.dryRun(OLD);
    expect(printed()).toMatch(/Test restore: +not checked.*no access scope/);
  });
});
