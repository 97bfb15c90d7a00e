import { MonitoringError } from "../../../lab/monitoring/project.ts";
import { monitoringOf } from "../../cannedGoogle/apis/monitoring.ts";
import { BackupWorld } from "../../cannedGoogle/backupBucket.ts";
import { INIT, PROJECT } from "../../cannedGoogle/world.ts";

// The tool's modules load before World does, which would replace this module too late.
jest.mock("../../../client/runProgram", () => require("../../cannedGoogle/shortcuts.ts").mockRunProgram());

const world = new BackupWorld("quick");
const GROUPS = ["group:oncall@example.com", "group:platform@example.com"];
const monitoring = () => monitoringOf(world.google, PROJECT);
const policies = () => structuredClone(monitoring().alertPolicies);

beforeEach(() => {
  for (const group of GROUPS) world.google.groups.set(group, []);
  world.laptop.editStackFile({ deletionProtection: true });
});

/** Lets a test refuse or change each item that Cloud Monitoring is about to store. */
function beforeStoring<Item>(items: Item[], change: (item: Item) => void): void {
  const push = (item: Item) => {
    change(item);
    return Array.prototype.push.call(items, item);
  };
  Object.defineProperty(items, "push", { value: push });
}

test("--on-call can be repeated", async () => {
  await world.laptop.must(`${INIT} --on-call ${GROUPS.join(" --on-call ")}`);
  const channels = monitoring().notificationChannels;
  expect(channels.map(({ labels }) => `group:${labels.email_address}`)).toEqual(GROUPS);
  expect(policies()[0]?.notificationChannels).toEqual(channels.map(({ name }) => name));
});

test.each(["timeSeries", "notificationChannels", "alertPolicies"] as const)(
  "init tries again if Google refuses a write to %s because of concurrent edits",
  async (collection) => {
    let refusals = 2;
    beforeStoring<unknown>(monitoring()[collection], () => {
      if (refusals-- > 0)
        throw new MonitoringError(
          409,
          "Too many concurrent edits to the project configuration. Please try again.",
        );
    });
    await world.laptop.must(INIT);
    expect([refusals < 0, policies().length]).toEqual([true, 3]);
  },
);

test("a rerun creates the metric that an interrupted write has left out", async () => {
  await world.laptop.must(INIT);
  const state = monitoring();
  state.alertPolicies = [];
  state.timeSeries.shift();
  await world.laptop.must(INIT);
  expect(policies()).toHaveLength(3);
});

test("a new channel that Google shows as unverified gets a warning instead of the promise of an email", async () => {
  beforeStoring(monitoring().notificationChannels, (channel) => {
    channel.verificationStatus = "UNVERIFIED";
  });
  for (const _ of ["the run that creates it", "a rerun"]) {
    const output = await world.laptop.must(INIT);
    expect(output).toMatch(/warning .*unverified.*:sendVerificationCode.*:verify\n.*Read the warnings/s);
    expect(output).not.toContain("an email will");
  }
  expect(monitoring().notificationChannels).toHaveLength(1);
});

describe("a policy that a team has edited", () => {
  beforeEach(async () => {
    await world.deploy();
    for (const policy of monitoring().alertPolicies) {
      const promql = policy.conditions[0].conditionPrometheusQueryLanguage;
      Object.assign(promql, { query: promql.query.replaceAll("[15m]", "[20m]"), duration: "300s" });
      Object.assign(policy, {
        displayName: "ours",
        severity: "WARNING",
        userLabels: { ...policy.userLabels, team: "platform" },
      });
      policy.documentation.content += "\n\nCall Zoe.";
      policy.alertStrategy.autoClose = "3600s";
      for (const reminders of policy.alertStrategy.notificationChannelStrategy)
        reminders.renotifyInterval = "1800s";
    }
  });

  test("keeps its strategy when it gets a channel", async () => {
    await world.laptop.must(`${INIT} --on-call ${GROUPS[0]}`);
    const notificationChannelNames = monitoring().notificationChannels.map(({ name }) => name);
    expect(policies()[0]?.alertStrategy).toEqual({
      autoClose: "3600s",
      notificationChannelStrategy: [{ notificationChannelNames, renotifyInterval: "1800s" }],
    });
  });

  test("keeps its labels, its text and its query when it is pointed at another cluster", async () => {
    const expected = policies();
    monitoring().alertPolicies = JSON.parse(JSON.stringify(expected).replaceAll("us-west1", "us-east1"));
    await world.laptop.must(INIT);
    expect(policies()).toEqual(expected);
  });
});
