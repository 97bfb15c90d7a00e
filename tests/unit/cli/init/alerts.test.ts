import { Monitoring } from "../../../../cli/alerts/monitoringApi.ts";
import { unreadable } from "../../../../cli/preflight/fact.ts";
import { onProject } from "../../../../cli/preflight/iam.ts";
import { MONITORING_API } from "../../../../cli/preflight/project.ts";
import { checkAlertPolicies } from "../../../../cli/verify/alertPolicies.ts";
import { read } from "../../repository.ts";
import { containing } from "./outcome.ts";
import { accountNamed, CONTROLLERS, PROJECT, Scene } from "./scene.ts";

jest.mock("../../../../cli/preflight/tools", () => ({ checkLogin: async () => ({ login: {} }) }));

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

  test.each([
    [
      "the permission to grant roles",
      /projectIamAdmin/,
      { lackedPermissions: ["resourcemanager.projects.setIamPolicy"] },
    ],
    ["a mailbox", /no mailbox.*\n.*--on-call/, { login: accountNamed("robot") }],
  ])("stops without %s, and the way out that it names works", (_, reason, fields) => {
    const problems = Object.assign(scene, fields).plan().problems.join();
    expect(problems).toMatch(reason);
    expect(problems).toContain("write `etcd-on-gce:alerts: false` in Pulumi.dev.yaml");
    expect(scene.set({ alerts: false }).run().next).toContain("The stack dev is ready");
  });

  test("whose region changes before the first up keeps its policies, which then watch the new one", () => {
    scene.set({ backupBucket: "" }).run();
    scene.run({ region: "europe-west1" });
    expect(queries()).toEqual(all(expect.stringContaining('location="europe-west1"')));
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

  /** What `verify` reports about the scene's policies. */
  async function verify(): Promise<string[]> {
    jest.spyOn(Monitoring.prototype, "policies").mockResolvedValue(scene.monitoring.policies);
    jest.spyOn(Monitoring.prototype, "channels").mockResolvedValue(scene.monitoring.channels);
    const { differences, unchecked } = await checkAlertPolicies(scene.clusters[0]?.watched);
    return [
      ...differences.map(({ severity = "warning", problem }) => `${severity}: ${problem}`),
      ...Object.values(unchecked),
    ];
  }
  const policy = () => scene.monitoring.policies[1] as object;
  const runAsColleague = () => Object.assign(scene, { login: "zoe@example.com" }).run();

  test("keeps its channels when a colleague runs init, and adds that of --on-call", async () => {
    runAsColleague();
    expect(recipients()).toEqual(all("you@example.com"));
    scene.run({ onCall: ["group:oncall@example.com"] });
    expect([recipients(), await verify()]).toEqual([all("you@example.com,oncall@example.com"), []]);
  });

  test.each<[string, () => unknown]>([
    ["missing", () => scene.monitoring.policies.splice(1, 1)],
    ["disabled", () => Object.assign(policy(), { enabled: false })],
    ["its notification channel is missing", () => Object.assign(policy(), { notificationChannels: [] })],
  ])("verify reports a policy as %s, and init repairs it with the others' channel", async (fault, damage) => {
    damage();
    expect(await verify()).toEqual([`warning: ${fault}, so nobody gets this alert`]);
    runAsColleague();
    expect([recipients(), await verify()]).toEqual([all("you@example.com"), []]);
  });

  test("a query of 0.15.0 that the team has edited is neither changed nor noted", async () => {
    const recorded = read("tests/cannedGoogle/alertPoliciesOf0.15.0.json").replaceAll(
      "CHANNEL",
      String(scene.monitoring.channels[0]?.name),
    );
    for (const [index, one] of scene.monitoring.policies.entries())
      Object.assign(one, JSON.parse(recorded)[index]);
    const edited = JSON.stringify(policy()).replaceAll("[15m]", "[20m]");
    Object.assign(policy(), JSON.parse(edited));
    scene.run();
    expect([policy(), await verify()]).toEqual([JSON.parse(edited), []]);
    expect(queries().map((query) => query?.includes("sum_over_time"))).toEqual([true, false, true]);
  });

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
    expect(scene.run({ onCall: ["group:oncall@example.com"] }).next).toContain("remove that line");
    expect(recipients()).toEqual(all(scene.login));
  });
});
