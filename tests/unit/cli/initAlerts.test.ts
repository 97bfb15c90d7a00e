import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { checkAlertPolicies } from "../../../cli/verify/alertPolicies.ts";
import { methodFor } from "../../../lab/monitoring/project.ts";
import { monitoringOf } from "../../cannedGoogle/apis/monitoring.ts";
import { BackupWorld, CONTROLLERS, NIGHTLY } from "../../cannedGoogle/backupBucket.ts";
import { nextCommands } from "../../cannedGoogle/backups.ts";
import { memberOf } from "../../cannedGoogle/cloud.ts";
import { INIT, PROJECT, YOU } from "../../cannedGoogle/world.ts";

// The tool's modules load before World does, which would replace this module too late.
jest.mock("../../../client/runProgram", () => require("../../cannedGoogle/shortcuts.ts").mockRunProgram());

const world = new BackupWorld("quick");
const [GROUP, ZOE] = ["group:oncall@example.com", "zoe@example.com"];
const ON_CALL = `--on-call ${GROUP}`;
const WAY_OUT = "write `etcd-on-gce:alerts: false` in Pulumi.dev.yaml";
const WITHOUT_MONITORING = [
  "serviceusage.serviceUsageAdmin",
  "storage.admin",
  "cloudkms.admin",
  "iam.serviceAccountAdmin",
].map((role) => `roles/${role}`);

const monitoring = () => monitoringOf(world.google, PROJECT);
const setting = () => world.laptop.stackFile.config["etcd-on-gce:alerts"];
const may = (account: string, permission: string) =>
  world.google.allows(memberOf(account), `monitoring.${permission}`, world.project);
const queries = () =>
  monitoring().alertPolicies.map(({ conditions }) => conditions[0].conditionPrometheusQueryLanguage.query);
/** The addresses that each policy emails. */
const recipients = () =>
  monitoring().alertPolicies.map(({ notificationChannels }) =>
    monitoring()
      .notificationChannels.flatMap(({ name, labels }) =>
        notificationChannels.includes(name) ? labels.email_address : [],
      )
      .join(),
  );
const all = (addresses: string) => [addresses, addresses, addresses];
const follow = (output: string) => world.laptop.must(`${nextCommands(output).join(" &&\n")} --yes`);

beforeEach(() => {
  world.google.groups.set(GROUP, [memberOf(ZOE)]);
  world.laptop.editStackFile({ deletionProtection: true });
});

describe("a new protected stack", () => {
  test("gets the API, the grants, a channel and three policies, which come last, and a rerun changes nothing", async () => {
    const output = await world.laptop.must(`${INIT} ${ON_CALL}`);
    expect(output).toMatch(
      /to oncall@example.com.*under \$3.*It will:.*an email will say that dev is down.*wait for it before.*no incident, the policy is at fault.*To cause another/s,
    );
    const references = queries().join().split("custom_googleapis_com:").length - 1;
    expect(output).toContain(`cost about $${Math.round(0.35 * references)} a month`);
    expect(world.google.changes.slice(-3)).toEqual(
      all(`POST /monitoring/v3/projects/${PROJECT}/alertPolicies`),
    );
    expect([setting(), recipients()]).toEqual(["true", all("oncall@example.com")]);
    expect(monitoring().alertPolicies.map(({ severity }) => severity)).toEqual([
      "CRITICAL",
      "ERROR",
      "WARNING",
    ]);
    for (const { documentation } of monitoring().alertPolicies)
      expect(documentation).toMatchObject({
        subject: expect.stringMatching(/^dev: /),
        content: expect.stringMatching(
          /may come and go, or may have ended.*`npx --no etcd-on-gce status --stack dev`/s,
        ),
      });
    expect([may(CONTROLLERS, "timeSeries.create"), may(CONTROLLERS, "timeSeries.list")]).toEqual([
      true,
      false,
    ]);
    expect(
      ["alertPolicies.list", "snoozes.create", "alertPolicies.update"].map((each) => may(ZOE, each)),
    ).toEqual([true, true, false]);
    expect(await world.laptop.must(`${INIT} ${ON_CALL}`)).not.toMatch(/It will|an email will/);
  });

  test("a dry run names the steps that it has no command for", async () => {
    const { stdout, stderr } = await world.laptop.type(`${INIT} --dry-run`);
    expect(stdout).toContain("roles/monitoring.metricWriter");
    expect(stderr).toMatch(
      /left out, because gcloud has no command.*Create the alert policy "dev: etcd is down/s,
    );
    expect(world.google.changes).toEqual([]);
  });

  test.each<[string, RegExp, () => unknown]>([
    [
      "the role to edit policies",
      /roles\/monitoring.editor/,
      () => world.logIn([...WITHOUT_MONITORING, "roles/resourcemanager.projectIamAdmin"], ZOE),
    ],
    [
      "an answer from Cloud Monitoring",
      /unavailable/,
      () => Object.assign(world.google, { isMonitoringDown: true }),
    ],
  ])("stops without %s, and the way out that it names works", async (_, reason, prepare) => {
    world.project.apis.add("monitoring");
    prepare();
    const { exitCode, all } = await world.laptop.type(INIT);
    expect([exitCode, world.google.changes]).toEqual([1, []]);
    expect(all).toMatch(reason);
    expect(all).toContain(WAY_OUT);
    world.laptop.editStackFile({ alerts: false });
    expect(await world.laptop.must(INIT)).toContain("The stack dev is ready");
  });
});

describe("a running stack without alerts", () => {
  beforeEach(async () => {
    world.laptop.editStackFile({ alerts: false });
    await world.deploy();
    world.laptop.editStackFile({ alerts: undefined });
  });

  test("gets the grants, and its policies only after the commands that follow Next:", async () => {
    world.addAccount(NIGHTLY);
    const output = await world.laptop.must(`${INIT} ${ON_CALL}`);
    expect([
      setting(),
      queries(),
      may(CONTROLLERS, "timeSeries.create"),
      may(NIGHTLY, "alertPolicies.list"),
    ]).toEqual([undefined, [], true, true]);
    expect(nextCommands(output).slice(-3)).toEqual([
      "pulumi config set --stack dev etcd-on-gce:alerts true",
      "pulumi up --stack dev",
      `npx --no etcd-on-gce init --stack dev --project ${PROJECT} ${ON_CALL}`,
    ]);
    expect(await follow(output)).not.toContain("an email will");
    expect(recipients()).toEqual(all("oncall@example.com"));
  });
});

test("a program of the user's own gets its policies after its first up, with the labels from the state", async () => {
  writeFileSync(join(world.laptop.fork, "index.ts"), "new EtcdCluster('etcd', {})");
  world.laptop.editStackFile({ deletionProtection: false });
  const output = await world.laptop.must(`${INIT} ${ON_CALL}`);
  expect([output, queries()]).toEqual([expect.stringContaining("alerts: true"), []]);
  const inCode = { "etcd-on-gce:alerts": true, "etcd-on-gce:namePrefix": "mine" };
  world.laptop.pulumi.programArguments = inCode;
  world.addAccount(`mine-${CONTROLLERS}`);
  const next = await follow(output);
  world.laptop.pulumi.report({ ...world.laptop.stackFile.config, ...inCode });
  await follow(next);
  expect(queries()).toEqual(all(expect.stringContaining('namespace="mine-etcd"')));
});

describe("a running stack with alerts", () => {
  beforeEach(() => world.deploy());

  async function verify() {
    const ownEnv = process.env;
    process.env = world.laptop.environment();
    const labels = { location: "us-west1", namespace: "etcd" };
    const { differences, unchecked } = await checkAlertPolicies({
      project: PROJECT,
      labels,
      stack: "dev",
    }).finally(() => {
      process.env = ownEnv;
    });
    return [
      ...differences.map(({ severity = "warning", problem }) => `${severity}: ${problem}`),
      ...Object.values(unchecked),
    ];
  }
  const policy = () => monitoring().alertPolicies[1] as object;
  const channel = () => monitoring().notificationChannels[0] as object;

  test("verify reports a policy that watches another cluster, and a colleague's init repairs it", async () => {
    Object.assign(policy(), JSON.parse(JSON.stringify(policy()).replaceAll("us-west1", "us-east1")));
    expect(await verify()).toEqual(["warning: it watches another cluster, so nobody gets this alert"]);
    world.logIn(["roles/owner"], ZOE);
    await world.laptop.must(INIT);
    expect([recipients(), await verify()]).toEqual([all(YOU), []]);
  });

  test.each([
    ["disabled", { enabled: false }],
    ["unverified", { verificationStatus: "UNVERIFIED" }],
  ])("verify reports a channel that is %s, and fails only if no other works", async (fault, fields) => {
    Object.assign(channel(), fields);
    expect(await verify()).toEqual([`warning: ${fault}, so it gets no alerts`]);
    await world.laptop.must(`${INIT} ${ON_CALL}`);
    expect(await verify()).toEqual([`reminder: ${fault}, so it gets no alerts`]);
  });

  test("verify fails for a policy that Google has marked as invalid, until it has been created again", async () => {
    Object.assign(policy(), { validity: {} });
    expect(await verify()).toEqual([]);
    Object.assign(policy(), { validity: { code: 3, message: "The metric is unknown." } });
    expect(await verify()).toEqual([
      "warning: Google has marked it as invalid (The metric is unknown.), so nobody gets this alert",
    ]);
    monitoring().alertPolicies.splice(1, 1);
    await world.laptop.must(INIT);
    expect([recipients(), await verify()]).toEqual([all(YOU), []]);
  });

  describe("whose policies have the format ad2c6bb3", () => {
    const OUTDATED = "reminder: written by an earlier release, whose queries miss some faults";
    const policies = () => structuredClone(monitoring().alertPolicies);
    const create = (collection: string, body: object) =>
      methodFor("POST", new URL(`http://lab/v3/projects/${PROJECT}/${collection}`))?.answer(
        monitoring(),
        body,
      );
    let current: ReturnType<typeof policies>;

    /** Replaces the policies with those that the code of 0.15.0 sent to Google for this stack. */
    beforeEach(() => {
      current = monitoring().alertPolicies.splice(0);
      const recorded = readFileSync(
        join(import.meta.dirname, "../../cannedGoogle/alertPoliciesOf0.15.0.json"),
        "utf8",
      );
      const mailbox = String(monitoring().notificationChannels[0]?.name);
      for (const body of JSON.parse(recorded.replaceAll("CHANNEL", mailbox))) create("alertPolicies", body);
    });

    test("verify notes them once, and a colleague's init makes them like new ones, with the same IDs", async () => {
      const ids = () => policies().map(({ name, conditions }) => [name, conditions[0].name]);
      const withoutIds = (some: object) =>
        JSON.parse(JSON.stringify(some, (key, value) => (key === "name" ? undefined : value)));
      const before = ids();
      expect(await verify()).toEqual([OUTDATED]);
      world.logIn(["roles/owner"], ZOE);
      expect(await world.laptop.must(INIT)).toContain(
        `Change the alert policy "dev: etcd is down or silent" to use this release's query`,
      );
      expect([withoutIds(policies()), ids(), await verify()]).toEqual([withoutIds(current), before, []]);
      expect(await world.laptop.must(INIT)).not.toContain("It will");
    });

    test("init keeps everything that the team has added or changed around the query", async () => {
      create("notificationChannels", { type: "email", displayName: "pager", labels: { email_address: ZOE } });
      for (const one of monitoring().alertPolicies) {
        const promql = one.conditions[0].conditionPrometheusQueryLanguage;
        Object.assign(promql, { query: `${promql.query}\n`, duration: "300s", labels: { team: "platform" } });
        Object.assign(one, {
          displayName: "ours",
          severity: "WARNING",
          userLabels: { ...one.userLabels, team: "platform" },
        });
        one.conditions[0].displayName = "our condition";
        one.notificationChannels.push(String(monitoring().notificationChannels[1]?.name));
        one.alertStrategy.autoClose = "3600s";
        one.documentation.subject = "Wake up";
        one.documentation.content += "\n\nCall Zoe.";
        one.documentation.links = [{ displayName: "Runbook", url: "https://example.com/runbook" }];
      }
      const expected = policies();
      for (const [index, { conditions, documentation }] of expected.entries()) {
        const ours = current[index];
        conditions[0].conditionPrometheusQueryLanguage.query = String(
          ours?.conditions[0].conditionPrometheusQueryLanguage.query,
        );
        documentation.content = `${ours?.documentation.content}\n\nCall Zoe.`;
      }
      await world.laptop.must(INIT);
      expect(policies()).toEqual(expected);
    });

    test("one init both updates a policy and repairs it", async () => {
      Object.assign(policy(), { enabled: false });
      await world.laptop.must(`${INIT} ${ON_CALL}`);
      expect([recipients(), await verify()]).toEqual([all(`${YOU},oncall@example.com`), []]);
      expect(queries()).toEqual(all(expect.stringContaining("sum_over_time")));
    });
  });

  test("neither verify nor init fails without the role, or while Cloud Monitoring is down", async () => {
    world.google.isMonitoringDown = true;
    expect(await verify()).toEqual(["The service is currently unavailable."]);
    expect(await world.laptop.must(INIT)).toMatch(/warning .*policies could not be read/);
    world.google.isMonitoringDown = false;
    world.logIn(["roles/compute.viewer"], ZOE);
    expect(await verify()).toEqual([expect.stringContaining("needs roles/monitoring.viewer")]);
  });

  test("init deletes the policies once the setting is false", async () => {
    world.laptop.editStackFile({ alerts: false });
    expect(await world.laptop.must(INIT)).toContain('Delete the alert policy "dev: etcd is down or silent"');
    expect(queries()).toEqual([]);
  });
});
