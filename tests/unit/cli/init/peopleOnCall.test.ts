import { absent, unreadable } from "../../../../cli/preflight/fact.ts";
import { onBucket, onProject } from "../../../../cli/preflight/iam.ts";
import { containing } from "./outcome.ts";
import { BACKUP_FLAGS, PROJECT, Scene, YOU } from "./scene.ts";

const [OLD, NEW] = ["group:old@example.com", "group:new@example.com"];

let scene: Scene;
beforeEach(() => {
  scene = new Scene().set({ deletionProtection: true }).deploy({ onCall: [OLD] });
});
const backups = () => onBucket(String(scene.settings.backupBucket));

describe("policies that are left without a channel", () => {
  beforeEach(() => void scene.monitoring.channels.splice(0));

  test("get the people on call, whom the confirmation names", () => {
    const { text, warnings } = scene.plan();
    expect(text).toContain("by email to old@example.com.");
    expect([text.includes(`emails ${scene.login}`), warnings]).toEqual([false, []]);
  });

  test.each<[string, () => unknown]>([
    [
      "the project's policy is unreadable",
      () => (scene.policies = { ...scene.policies, [onProject(PROJECT).label]: unreadable("403") }),
    ],
    [
      "the bucket's policy is unreadable",
      () => (scene.policies = { ...scene.policies, [backups().label]: unreadable("403") }),
    ],
    ["the group has lost its role on the bucket", () => scene.setPolicy(backups(), {})],
  ])("come with a warning if %s", (_, damage) => {
    damage();
    expect(scene.plan().warnings).toEqual(containing("init cannot tell who is on call"));
  });
});

describe("if a policy that shows who is on call is unreadable", () => {
  beforeEach(() => {
    scene.policies = { ...scene.policies, [backups().label]: unreadable("403") };
  });

  test.each([BACKUP_FLAGS, { osLogin: true }])("%j warns that they may be left out", (flags) => {
    expect(scene.plan(flags).warnings).toEqual(containing("init cannot tell who is on call"));
  });

  test("a run that creates nothing for them does not warn", () => {
    expect(scene.plan().warnings).toEqual([]);
  });
});

test("a backup bucket that was deleted is created again with the people on call", () => {
  const [backupBucket, { label }] = [String(scene.settings.backupBucket), backups()];
  delete scene.buckets[backupBucket];
  scene.policies = { ...scene.policies, [label]: absent() };
  scene.run({ ...BACKUP_FLAGS, backupBucket });
  expect(scene.grantsOn(backups())).toContain(`roles/storage.admin ${OLD}`);
});

test("if the program is about to create the controllers' account again, Next: ends by naming the people on call", () => {
  scene = new Scene().set({ alerts: false }).deploy();
  scene.run({ onCall: [OLD] });
  Object.assign(scene, { accounts: [], clusters: [], resources: 0 });
  expect(scene.plan().nextCommands.at(-1)).toMatch(new RegExp(` init .*--on-call ${OLD}$`));
});

test("someone who was taken off the policies is mentioned, and not put back", () => {
  scene.run({ onCall: [NEW] });
  scene.monitoring.channels.shift();
  expect(scene.plan()).toMatchObject({
    actions: [],
    next: expect.stringContaining(`${OLD} is on call, but gets no alerts`),
  });
});

test("a new stack inherits nobody, even if it is told to use the same account", () => {
  const { serviceAccountEmail } = scene.settings;
  scene.switchTo("staging", { serviceAccountEmail, backupBucket: "" });
  for (const flags of [{}, { osLogin: true }]) expect(scene.run(flags).text).not.toContain("old@example.com");
});

test("a second stack with the same namePrefix does not take over the first one's account and alerts", () => {
  const { problems } = scene.switchTo("staging", { backupBucket: "" }).plan({ onCall: [NEW] });
  expect(problems).toEqual(containing("the stack dev has the same project and namePrefix"));
});

describe("--on-call with another group", () => {
  const adviceFor = (onCall: string[]) =>
    scene
      .plan({ onCall })
      .warnings.filter((text) => text.includes("on call too"))
      .join();

  test("names the old one, with a command for each role and its emails, and marks the roles on the project", () => {
    const [own = "", shared = ""] = adviceFor([NEW]).split("unless another stack in the project needs");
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

  test("marks a state bucket and a channel that another stack uses", () => {
    scene
      .switchTo("staging", { namePrefix: "staging" })
      .deploy({ onCall: [OLD], bucket: `${PROJECT}-pulumi` });
    expect(adviceFor([NEW])).toMatch(/unless another stack.*storage.objectAdmin.*channels delete/s);
  });

  test("names nobody whom the flags repeat, however they spell the address", () => {
    expect(adviceFor([NEW, OLD.replace("old", "Old")])).toBe("");
  });

  test("does not offer to remove the caller", () => {
    scene.run({ onCall: [YOU] });
    const { text } = scene.plan({ onCall: [NEW, OLD] });
    expect(text).toContain(`you, ${YOU}, are on call too`);
    expect(text).not.toContain("remove-iam-policy-binding");
  });

  test("offers to remove a bucket's only administrator only if the new group becomes one", () => {
    scene.setPolicy(backups(), { bindings: [{ role: "roles/storage.admin", members: [OLD] }] });
    expect(adviceFor([NEW])).toContain("--role=roles/storage.admin");
    scene.lackedPermissions = ["storage.buckets.setIamPolicy"];
    expect(adviceFor([NEW])).not.toContain("--role=roles/storage.admin");
    expect(adviceFor([NEW])).toContain("until it has another administrator");
  });
});
