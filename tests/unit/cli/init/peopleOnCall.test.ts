import type { Flags } from "../../../../cli/init/goal/goal.ts";
import { onBucket, onProject, onServiceAccount } from "../../../../cli/preflight/iam.ts";
import { containing } from "./outcome.ts";
import { BACKUP_FLAGS, CONTROLLERS, PROJECT, Scene, YOU } from "./scene.ts";

const [OLD, NEW] = ["group:old@example.com", "group:new@example.com"];

let scene: Scene;
beforeEach(async () => {
  scene = await new Scene().set({ deletionProtection: true }).deploy({ onCall: [OLD] });
});
const backups = () => onBucket(String(scene.settings.backupBucket));

describe("policies that are left without a channel", () => {
  beforeEach(() => void scene.monitoring.channels.splice(0));

  test("get the people on call, whom the confirmation names", async () => {
    const { text, warnings } = await scene.plan();
    expect(text).toContain("by email to old@example.com.");
    expect([text.includes(`emails ${scene.login}`), warnings]).toEqual([false, []]);
  });
});

describe("the record in the env file", () => {
  const RECORD = /^# On call.*\n/m;
  const project = onProject(PROJECT);
  const onNewBucket = () => scene.grantsOn(onBucket(BACKUP_FLAGS.backupBucket)).join();
  const NEW_THINGS: [string, () => Partial<Flags>][] = [
    ["gs://my-etcd-backups", () => BACKUP_FLAGS],
    ["etcd-ssh@", () => ({ osLogin: true })],
    [
      "the alert policies",
      () => {
        scene.monitoring.policies = [];
        return {};
      },
    ],
  ];

  test("keeps a group with a custom role on call, names it in the confirmation, and leaves that role alone", async () => {
    scene.revoke(project, OLD, "roles/compute.admin");
    scene.grant(project, OLD, `projects/${PROJECT}/roles/etcd`);
    scene.monitoring.policies = [];
    const { text, warnings } = await scene.run({ ...BACKUP_FLAGS, osLogin: true });
    expect([text.includes("by email to old@example.com."), onNewBucket().includes(OLD)]).toEqual([
      true,
      true,
    ]);
    expect(text).toMatch(
      new RegExp(`Let ${OLD} impersonate etcd-ssh@.*let ${OLD} read and restore backups`, "s"),
    );
    expect([warnings, scene.grantsOn(project)]).toEqual([
      [],
      expect.not.arrayContaining([`roles/compute.admin ${OLD}`]),
    ]);
  });

  test("gives nothing to someone who has been taken out of it", async () => {
    scene.envFile = scene.envFile.replace(` ${OLD}`, "");
    expect((await scene.run(BACKUP_FLAGS)).text).not.toContain(OLD);
  });

  test.each<[string, () => void]>([
    ["has lost every role on the project", () => scene.revoke(project, OLD)],
    [
      "was written into it without ever getting a role",
      () => {
        scene.envFile = scene.envFile.replace(OLD, NEW);
      },
    ],
  ])("gives nothing to someone who %s, and says so", async (_, change) => {
    change();
    const { warnings } = await scene.run(BACKUP_FLAGS);
    expect([warnings, onNewBucket().includes("group:")]).toEqual([
      containing("they have no role on the project"),
      false,
    ]);
  });

  test("is read as people edit it, and a mistake in it is named", async () => {
    await scene.run({ onCall: [NEW] });
    scene.envFile = scene.envFile.replace(`${OLD} ${NEW}\n`, ` ${NEW},  ${OLD.replace("old", "Old")} `);
    scene.envFile = scene.envFile.replace("# On call", "  #on call").replace(" (init reads this line)", "");
    await scene.run(BACKUP_FLAGS);
    expect(
      onNewBucket()
        .toLowerCase()
        .match(/group:\w+/g),
    ).toEqual(["group:old", "group:new"]);
    scene.envFile = scene.envFile.replace(NEW, "new@example.com");
    await expect(scene.plan()).rejects.toThrow('in Pulumi.dev.env: got "new@example.com"; write group:EMAIL');
  });

  test.each([
    ["stack", "for dev", "for prod"],
    ["project", `in ${PROJECT}`, "in another-project"],
  ])("does not count if it was copied from another %s", async (_, own, other) => {
    scene.envFile = scene.envFile.replace(own, other);
    const { problems, text } = await scene.plan(BACKUP_FLAGS);
    expect([problems, text.includes(OLD)]).toEqual([containing("does not record who is on call"), false]);
  });

  test("puts nobody on call for a new stack, even if it names that stack, and says so", async () => {
    const envFile = scene.envFile.replace("for dev", "for staging");
    scene.switchTo("staging", { namePrefix: "staging" }).envFile = envFile;
    expect((await scene.run()).warnings).toEqual(
      containing(`${OLD}, who gets nothing from init, because the stack is new`),
    );
    expect((await scene.run(BACKUP_FLAGS)).text + scene.envFile).not.toContain("old@example.com");
  });

  test("does not give back a role that the team has narrowed on the bucket in use", async () => {
    scene.revoke(backups(), OLD);
    await scene.run({ backupAdmin: "user:ann@example.com" });
    expect(scene.grantsOn(backups()).join()).not.toContain(OLD);
  });

  describe("if the project's policy cannot be read", () => {
    beforeEach(() => {
      scene.failures = [[/projects get-iam-policy/, "403"]];
    });

    test.each(NEW_THINGS)("init stops before it creates %s", async (_, prepare) => {
      expect(await scene.plan(prepare())).toMatchObject({
        isRefused: true,
        problems: containing("On call: 403"),
      });
    });

    test("a run that creates nothing goes on", async () => {
      expect(await scene.plan()).toMatchObject({ actions: [], problems: [], warnings: [] });
    });
  });

  describe("if an earlier release has left none", () => {
    beforeEach(() => {
      scene.envFile = scene.envFile.replace(RECORD, "");
    });

    test("a rerun changes nothing, and a missing policy gets the channels of the others", async () => {
      expect(await scene.plan()).toMatchObject({ actions: [], problems: [], warnings: [] });
      scene.monitoring.policies.pop();
      await scene.run();
      const [first, , last] = scene.monitoring.policies;
      expect([last?.notificationChannels, RECORD.test(scene.envFile)]).toEqual([
        first?.notificationChannels,
        false,
      ]);
    });

    test.each(NEW_THINGS)("init asks for --on-call before it creates %s", async (what, prepare) => {
      const flags = prepare();
      expect(await scene.plan(flags)).toMatchObject({
        isRefused: true,
        problems: [expect.stringMatching(`init needs for ${what}.*\n.*--on-call none`)],
      });
      expect((await scene.run({ ...flags, onCall: [OLD] })).next).toContain("Commit Pulumi.dev.env");
      expect(scene.envFile).toContain(`: ${OLD}\n`);
    });

    test("--on-call none is an answer, which is not asked for again, and revokes nothing", async () => {
      await scene.run({ ...BACKUP_FLAGS, onCall: ["none"] });
      await scene.run({ osLogin: true });
      expect(onNewBucket()).not.toContain(OLD);
      expect(scene.grantsOn(project)).toContain(`roles/compute.admin ${OLD}`);
    });
  });

  test("--on-call none removes nobody, and cannot be combined with a name", async () => {
    expect((await scene.run({ onCall: ["none"] })).warnings).toEqual(
      containing("first take them out of Pulumi.dev.env"),
    );
    expect(scene.envFile).toContain(OLD);
    await expect(scene.plan({ onCall: ["none", NEW] })).rejects.toThrow("For nobody, write only none");
  });
});

test("a backup bucket that was deleted is created again with the people on call", async () => {
  const [backupBucket, { label }] = [String(scene.settings.backupBucket), backups()];
  delete scene.buckets[backupBucket];
  delete scene.policies[label];
  await scene.run({ ...BACKUP_FLAGS, backupBucket });
  expect(scene.grantsOn(backups())).toContain(`roles/storage.admin ${OLD}`);
});

test("a stack that starts over gets the controllers' account from init, so that the people on call can act as it", async () => {
  scene = await new Scene().set({ alerts: false }).deploy();
  await scene.run({ onCall: [OLD] });
  const account = onServiceAccount(CONTROLLERS, PROJECT);
  Object.assign(scene, { accounts: [], clusters: [], resources: 0 }).setPolicy(account, {});
  await scene.run();
  expect(scene.grantsOn(account)).toEqual([`roles/iam.serviceAccountUser ${OLD}`]);
});

test("someone who was taken off the policies is mentioned, and not put back", async () => {
  await scene.run({ onCall: [NEW] });
  scene.monitoring.channels.shift();
  expect(await scene.plan()).toMatchObject({
    actions: [],
    next: expect.stringContaining(`${OLD} is on call, but gets no alerts`),
  });
});

test("a new stack inherits nobody, even if it is told to use the same account", async () => {
  const { serviceAccountEmail } = scene.settings;
  scene.switchTo("staging", { serviceAccountEmail, backupBucket: "" });
  for (const flags of [{}, { osLogin: true }])
    expect((await scene.run(flags)).text).not.toContain("old@example.com");
});

test("a second stack with the same namePrefix does not take over the first one's account and alerts", async () => {
  const { problems } = await scene.switchTo("staging", { backupBucket: "" }).plan({ onCall: [NEW] });
  expect(problems).toEqual(containing("the stack dev has the same project and namePrefix"));
});

describe("--on-call with another group", () => {
  const adviceFor = async (onCall: string[]) =>
    (await scene.plan({ onCall })).warnings.filter((text) => text.includes("on call too")).join();

  test("names the old one, with a command for each role and its emails, and marks the roles on the project", async () => {
    const [own = "", shared = ""] = (await adviceFor([NEW])).split(
      "unless another stack in the project needs",
    );
    const roles = (text: string) =>
      text.match(/(?<=remove-iam-policy-binding .*--member=group:old@example.com --role=roles\/)\S+/g);
    expect(roles(own)).toEqual([
      "iam.serviceAccountUser",
      "storage.objectAdmin",
      "cloudkms.cryptoKeyEncrypterDecrypter",
      "storage.admin",
    ]);
    expect(roles(shared)).toEqual([
      "compute.admin",
      "iap.tunnelResourceAccessor",
      "monitoring.viewer",
      "monitoring.snoozeEditor",
    ]);
    expect(own).toContain(`channels delete ${scene.monitoring.channels[0]?.name} --force`);
  });

  test("marks a state bucket and a channel that another stack uses", async () => {
    await scene
      .switchTo("staging", { namePrefix: "staging" })
      .deploy({ onCall: [OLD], bucket: `${PROJECT}-pulumi` });
    expect(await adviceFor([NEW])).toMatch(/unless another stack.*storage.objectAdmin.*channels delete/s);
  });

  test("names nobody whom the flags repeat, however they spell the address", async () => {
    expect(await adviceFor([NEW, OLD.replace("old", "Old")])).toBe("");
  });

  test("does not offer to remove the caller", async () => {
    await scene.run({ onCall: [YOU] });
    const { text } = await scene.plan({ onCall: [NEW, OLD] });
    expect(text).toContain(`you, ${YOU}, are on call too`);
    expect(text).not.toContain("remove-iam-policy-binding");
  });

  test("offers to remove a bucket's only administrator only if the new group becomes one", async () => {
    scene.setPolicy(backups(), { bindings: [{ role: "roles/storage.admin", members: [OLD] }] });
    expect(await adviceFor([NEW])).toContain("--role=roles/storage.admin");
    scene.lackedPermissions = ["storage.buckets.setIamPolicy"];
    expect(await adviceFor([NEW])).not.toContain("--role=roles/storage.admin");
    expect(await adviceFor([NEW])).toContain("until it has another administrator");
  });
});
