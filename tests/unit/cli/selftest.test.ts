import { join } from "node:path";
import { expectAcknowledged, expectData } from "../../../cli/selftest/keys.ts";
import { diskLatencies, redacted, renderReport } from "../../../cli/selftest/report.ts";
import { scenarioOf } from "../../../cli/selftest/scenario.ts";
import { writesBetween } from "../../../cli/selftest/writer.ts";
import type { StatusReport } from "../../../cli/status/report.ts";
import { recommendedRelease } from "../../../core/etcd/upgrades.ts";
import { PROJECT, World } from "../../cannedGoogle/world.ts";
import { SHIPPED_STACKS } from "../../stacks/index.ts";

const project = "my-project";

test("a production stack's settings do not protect the throwaway cluster from its clean-up", () => {
  const { settings } = scenarioOf({ project, settings: join(SHIPPED_STACKS, "Pulumi.prod.yaml") });
  expect(settings).toMatchObject({ machineType: "n2-standard-4", deletionProtection: false });
  expect(settings.namePrefix).toMatch(/^st-[0-9a-f]{10}$/);
});

test("by default, the cluster starts on 3.5 and upgrades to the release that new clusters get", () => {
  const { settings, upgrade } = scenarioOf({ project });
  expect([settings.etcdVersion, upgrade.etcdVersion]).toEqual([recommendedRelease(5), recommendedRelease()]);
});

test.each([
  [{ upgradeTo: "3.7.3" }, "give a release of etcd 3.6"],
  [{ resizeTo: "e2-medium" }, "give another machine type"],
  [{ region: "oregon" }, "region"],
])("%j is refused before anything is created", (flags, message) => {
  expect(() => scenarioOf({ project, ...flags })).toThrow(message);
});

test("lost, changed and unexpected keys fail the check", () => {
  const data = new Map([["a", "1"]]);
  expect(() => expectData(new Map([["a", "2"]]), data)).toThrow("1 of 1 keys");
  expect(() => expectData(new Map([...data, ["b", "1"]]), data)).toThrow("b was written after the backup");
  expect(() => expectAcknowledged(data, ["a", "b"])).toThrow("1 of 2 acknowledged writes were lost");
});

test("the longest pause includes the time after the last write", () => {
  const writes = [5, 11, 12].map((atMs) => ({ key: "", atMs }));
  expect(writesBetween(writes, 10, 20)).toEqual({ count: 2, longestPauseMs: 8 });
});

test("the report has no project, account, address or secret, and output cannot leave its code block", () => {
  const output = `projects/my-project: you@example.com in project 123456789012 from 203.0.113.7 with ya29.abc
https://me:hunter2@mirror/ \`\`\` -----BEGIN EC PRIVATE KEY-----\nMHcC\n-----END EC PRIVATE KEY-----`;
  const steps = [{ title: "Step", status: "failed" as const, error: "in my-project", output }];
  const report = { result: "failed" as const, startedAt: "", setup: {}, unchecked: [], steps, disks: [] };
  const text = renderReport(redacted(report, new Map([[project, "PROJECT"]])));
  expect(text).not.toMatch(/my-project|example|123456|203\.0|ya29|hunter2|MHcC/);
  expect(text).toContain("````text\nin PROJECT\n\nprojects/PROJECT: ACCOUNT");
});

test("the report shows each member's fsync p99, and the notice of `status` about a slow disk", () => {
  const status = {
    members: [
      { name: "a", walFsyncP99Ms: 32, walFsyncSamples: 1200 },
      { name: "b", walFsyncP99Ms: null, walFsyncSamples: null },
    ],
    notices: [
      { id: "defrag-due", member: "b", problem: "Not about the disk.", fix: "" },
      { id: "slow-disk", member: "a", problem: "The disk of a is slow.", fix: "Use a larger one." },
    ],
  } as unknown as StatusReport;
  const disks = diskLatencies(status);
  const text = renderReport({ result: "passed", startedAt: "", setup: {}, unchecked: [], steps: [], disks });
  expect(text).toContain("| a | 32 ms | 1200 |\n| b | unknown | unknown |");
  expect(text).toContain("The disk of a is slow. Use a larger one.");
  expect(text).not.toContain("Not about the disk");
});

describe("a login that may not list the project's service accounts", () => {
  const world = new World("quick");

  test("can still start, and the names are reported as not checked", async () => {
    world.enableApis();
    world.logIn(["roles/compute.admin", "roles/storage.admin"]);
    const { stderr } = await world.laptop.type(`npx --no etcd-on-gce selftest --project ${PROJECT} --force`);
    expect(stderr).toMatch(/not checked +Names: .*no terminal to ask for confirmation/s);
  });
});
