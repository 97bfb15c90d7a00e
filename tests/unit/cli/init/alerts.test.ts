import { Monitoring } from "../../../../cli/alerts/monitoringApi.ts";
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
  test("emails whoever runs init if nobody is on call, also without backups", async () => {
    await scene.set({ backupBucket: "" }).run();
    expect([recipients(), scene.settings.serviceAccountEmail, reporters()]).toEqual([
      all(scene.login),
      CONTROLLERS,
      [CONTROLLERS],
    ]);
  });

  test.each([{ alerts: false }, { deletionProtection: false }])("gets nothing with %j", async (settings) => {
    expect((await scene.set(settings).run()).text).not.toMatch(/alert|monitoring/i);
  });

  test("whose file has the setting already also stops if it may not read the policies", async () => {
    scene.failures = [[/monitoring/, "PERMISSION_DENIED"]];
    expect((await scene.set({ alerts: true }).plan()).problems).toEqual(
      containing("roles/monitoring.editor"),
    );
  });

  test.each([
    [
      "the permission to grant roles",
      /projectIamAdmin/,
      { lackedPermissions: ["resourcemanager.projects.setIamPolicy"] },
    ],
    ["a mailbox", /no mailbox.*\n.*--on-call/, { login: accountNamed("robot") }],
  ])("stops without %s, and the way out that it names works", async (_, reason, fields) => {
    const problems = (await Object.assign(scene, fields).plan()).problems.join();
    expect(problems).toMatch(reason);
    expect(problems).toContain("write `etcd-on-gce:alerts: false` in Pulumi.dev.yaml");
    expect((await scene.set({ alerts: false }).run()).next).toContain("The stack dev is ready");
  });

  test("whose region changes before the first up keeps its policies, which then watch the new one", async () => {
    await scene.set({ backupBucket: "" }).run();
    await scene.run({ region: "europe-west1" });
    expect(queries()).toEqual(all(expect.stringContaining('location="europe-west1"')));
  });

  test("does not rely on an old channel that is disabled", async () => {
    scene.apis.push(MONITORING_API);
    scene.monitoring.channels.push({
      name: "old",
      displayName: "",
      labels: { email_address: scene.login },
      enabled: false,
    });
    await scene.run();
    expect(scene.monitoring.policies.map(({ notificationChannels }) => notificationChannels)).toEqual(
      all([scene.monitoring.channels[1]?.name]),
    );
  });

  test("leaves the policies of a running namesake alone", async () => {
    // The namesake has its state elsewhere.
    (await scene.set({ backupBucket: "" }).deploy()).resources = undefined;
    await scene.set({ namePrefix: "other", serviceAccountEmail: undefined }).run();
    expect(queries()).toEqual(containing(...all('"etcd"'), ...all('"other-etcd"')));
  });
});

describe("a running stack without alerts", () => {
  beforeEach(async () => void (await scene.set({ alerts: false }).deploy()).set({ alerts: undefined }));

  test("is left alone without --on-call", async () => {
    expect(await scene.plan()).toMatchObject({ actions: [], text: expect.not.stringMatching(/alert/i) });
  });

  test("gets no policy before a report has arrived, if the setting was deployed first", async () => {
    const reports = scene.set({ alerts: true }).up().monitoring.reporting.splice(0);
    const { text, nextCommands } = await scene.run();
    expect([text, nextCommands, queries()]).toEqual([
      expect.stringContaining("No report has arrived"),
      containing("etcd-on-gce init"),
      [],
    ]);
    scene.monitoring.reporting = reports;
    await scene.run();
    expect(recipients()).toEqual(all(scene.login));
  });
});

describe("a running stack with alerts", () => {
  beforeEach(async () => void (await scene.deploy()));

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
    await runAsColleague();
    expect(recipients()).toEqual(all("you@example.com"));
    await scene.run({ onCall: ["group:oncall@example.com"] });
    expect([recipients(), await verify()]).toEqual([all("you@example.com,oncall@example.com"), []]);
  });

  test.each<[string, () => unknown]>([
    ["missing", () => scene.monitoring.policies.splice(1, 1)],
    ["disabled", () => Object.assign(policy(), { enabled: false })],
    ["its notification channel is missing", () => Object.assign(policy(), { notificationChannels: [] })],
  ])("verify reports a policy as %s, and init repairs it with the others' channel", async (fault, damage) => {
    damage();
    expect(await verify()).toEqual([`warning: ${fault}, so nobody gets this alert`]);
    await runAsColleague();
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
    await scene.run();
    expect([policy(), await verify()]).toEqual([JSON.parse(edited), []]);
    expect(queries().map((query) => query?.includes("sum_over_time"))).toEqual([true, false, true]);
  });

  test("the next account of the VMs may report before it is deployed", async () => {
    const email = accountNamed("vms");
    scene.accounts.push({ email });
    await scene.set({ serviceAccountEmail: email }).run();
    expect(reporters()).toEqual([CONTROLLERS, email]);
  });

  test("init for another stack without alerts leaves its policies alone, and says why --on-call turns none on", async () => {
    Object.assign(scene, {
      stack: "staging",
      resources: undefined,
      settings: { alerts: false, backupBucket: "" },
    });
    expect((await scene.run({ onCall: ["group:oncall@example.com"] })).next).toContain("remove that line");
    expect(recipients()).toEqual(all(scene.login));
  });
});
