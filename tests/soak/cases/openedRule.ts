import type { VerifyReport } from "../../../cli/verify/report.ts";
import type { Lab } from "../../e2e/harness/lab.ts";
import { mustType } from "../../e2e/harness/typePage.ts";

const RULE = "global/firewalls/kubernetes-the-hard-way-etcd-clients";

/**
 * Someone replaces the clients' only range with 0.0.0.0/0, and then follows `verify`.
 *
 * @param clients the only range in the stack's `apiServerSourceRanges`.
 */
export function testOpenedRule(lab: Lab, clients: string): void {
  beforeEach(() => lab.api("PATCH", RULE, { sourceRanges: ["0.0.0.0/0"] }));

  async function fixOf(id: string): Promise<string> {
    const { findings }: VerifyReport = JSON.parse(
      (await lab.run("tool", "verify", "--format", "json")).stdout,
    );
    const finding = findings.find((each) => each.id === id);
    expect(finding).toBeDefined();
    return finding?.fix ?? "";
  }

  async function expectClosed(): Promise<void> {
    expect(await lab.api("GET", RULE)).toMatchObject({ sourceRanges: [clients] });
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
}
