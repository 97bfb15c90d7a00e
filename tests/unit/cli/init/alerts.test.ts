import { unreadable } from "../../../../cli/preflight/fact.ts";
import { onProject } from "../../../../cli/preflight/iam.ts";
import { MONITORING_API } from "../../../../cli/preflight/project.ts";
import { containing } from "./outcome.ts";
import { accountNamed, CONTROLLERS, PROJECT, Scene } from "./scene.ts";

let scene: Scene;
beforeEach(() => {
  scene = new Scene().set({ deletionProtection: true });
});

const reporters = () =>
  scene
    .grantsOn(onProject(PROJECT))
    .flatMap((grant) => /metricWriter serviceAccount:(.*)/.exec(grant)?.[1] ?? []);
const queries = () =>
  scene.monitoring.policies.map(({ conditions }) => conditions[0]?.conditionPrometheusQueryLanguage?.query);
/** The addresses that each policy emails. */
const recipients = () =>
  scene.monitoring.policies.map(({ notificationChannels }) =>
    scene.monitoring.channels
      .flatMap(({ name, labels }) => (notificationChannels.includes(name) ? labels.email_address : []))
      .join(),
  );
const all = <T>(each: T) => [each, each, each];

describe("a new protected stack", () => {
  test("emails whoever runs init if nobody is on call, also without backups", () => {
    scene.set({ backupBucket: "" }).run();
    expect([recipients(), scene.settings.serviceAccountEmail, reporters()]).toEqual([
      all(scene.login),
      CONTROLLERS,
      [CONTROLLERS],
    ]);
  });

  test.each([{ alerts: false }, { deletionProtection: false }])("gets nothing with %j", (settings) => {
    expect(scene.set(settings).run().text).not.toMatch(/alert|monitoring/i);
  });

  test("whose file has the setting already also stops if it may not read the policies", () => {
    scene.facts.monitoring = unreadable("PERMISSION_DENIED");
    expect(scene.set({ alerts: true }).plan().problems).toEqual(containing("roles/monitoring.editor"));
  });

  test("does not rely on an old channel that is disabled", () => {
    scene.apis.push(MONITORING_API);
    scene.monitoring.channels.push({
      name: "old",
      displayName: "",
      labels: { email_address: scene.login },
      enabled: false,
    });
    scene.run();
    expect(scene.monitoring.policies.map(({ notificationChannels }) => notificationChannels)).toEqual(
      all([scene.monitoring.channels[1]?.name]),
    );
  });

  test("leaves the policies of a running namesake alone", () => {
    // The namesake has its state elsewhere.
    scene.set({ backupBucket: "" }).deploy().resources = undefined;
    scene.set({ namePrefix: "other", serviceAccountEmail: undefined }).run();
    expect(queries()).toEqual(containing(...all('"etcd"'), ...all('"other-etcd"')));
  });
});

describe("a running stack without alerts", () => {
  beforeEach(() => void scene.set({ alerts: false }).deploy().set({ alerts: undefined }));

  test("is left alone without --on-call", () => {
    expect(scene.plan()).toMatchObject({ actions: [], text: expect.not.stringMatching(/alert/i) });
  });

  test("gets no policy before a report has arrived, if the setting was deployed first", () => {
    const reports = scene.set({ alerts: true }).up().monitoring.reporting.splice(0);
    const { text, nextCommands } = scene.run();
    expect([text, nextCommands, queries()]).toEqual([
      expect.stringContaining("No report has arrived"),
      containing("etcd-on-gce init"),
      [],
    ]);
    scene.monitoring.reporting = reports;
    scene.run();
    expect(recipients()).toEqual(all(scene.login));
  });
});

describe("a running stack with alerts", () => {
  beforeEach(() => void scene.deploy());

  test("the next account of the VMs may report before it is deployed", () => {
    const email = accountNamed("vms");
    scene.accounts.push({ email });
    scene.set({ serviceAccountEmail: email }).run();
    expect(reporters()).toEqual([CONTROLLERS, email]);
  });

  test("init for another stack without alerts leaves its policies alone, and says why --on-call turns none on", () => {
    Object.assign(scene, {
      stack: "staging",
      resources: undefined,
      settings: { alerts: false, backupBucket: "" },
    });
    expect(scene.run({ onCall: "group:oncall@example.com" }).next).toContain("remove that line");
    expect(recipients()).toEqual(all(scene.login));
  });
});
