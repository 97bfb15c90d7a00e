import type { VerifyReport } from "../../cli/verify/report.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { mustType } from "../e2e/harness/typePage.ts";

// Someone replaces the clients' only range with 0.0.0.0/0, and then follows `verify`. Run this suite on Google's provider
// too, with ETCD_LAB_PLUGINS=terraform.

const RULE = "global/firewalls/kubernetes-the-hard-way-etcd-clients";
const CLIENTS = "192.0.2.0/24";
const lab = new Lab();

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ etcdVersion: RECOMMENDED, controllerCount: "1", "apiServerSourceRanges[0]": CLIENTS });
});
beforeEach(() => lab.api("PATCH", RULE, { sourceRanges: ["0.0.0.0/0"] }));
afterAll(() => lab.down());

async function fixOf(id: string): Promise<string> {
  const { findings }: VerifyReport = JSON.parse((await lab.run("tool", "verify", "--format", "json")).stdout);
  const finding = findings.find((each) => each.id === id);
  expect(finding).toBeDefined();
  return finding?.fix ?? "";
}

async function expectClosed(): Promise<void> {
  expect(await lab.api("GET", RULE)).toMatchObject({ sourceRanges: [CLIENTS] });
  await lab.must("tool", "verify");
}

test("the fix that verify prints closes the port at the first try", async () => {
  await mustType(lab.dir, [await fixOf("cloud-property-differs")]);
  await expectClosed();
});

test("its advice also closes the port after a refresh has recorded the open range", async () => {
  await lab.must("pulumi", "refresh", "--yes", "--skip-preview");
  const [, command = ""] = /`([^`]+)` reverts them/.exec(await fixOf("state-refreshed")) ?? [];
  await mustType(lab.dir, [command]);
  await expectClosed();
});
