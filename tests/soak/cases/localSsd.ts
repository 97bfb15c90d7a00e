import { Cluster } from "../../e2e/harness/cluster.ts";
import { type Lab, UP } from "../../e2e/harness/lab.ts";
import { RECOMMENDED } from "../../e2e/harness/recommended.ts";
import { commitOf, programOf, sumOf } from "../../e2e/harness/releasedProgram.ts";
import { mustType } from "../../e2e/harness/typePage.ts";
import { manualBlock } from "../../manual/blocks.ts";

const UNPROTECT_VM = manualBlock("unprotect-vm");
const APPLY = manualBlock("apply-unprotected");

/** Destroys the lab's cluster, and leaves a healthy one with a single member. */
export function testLocalSsds(lab: Lab): void {
  const cluster = new Cluster(lab);

  test("Local SSDs are refused for a new cluster, and a protected one that has them gets out by the warning's steps", async () => {
    await lab.must("pulumi", "destroy", "--yes", "--skip-preview", "--non-interactive");
    const destroyed = lab.membersTakenDown();
    const refusal = await lab.upRefused({
      machineType: "c3-standard-4-lssd",
      // The third zone has no C3.
      zones: "us-west1-a",
      controllerCount: "1",
      deletionProtection: "true",
      etcdVersion: RECOMMENDED,
      ...sumOf(RECOMMENDED),
    });
    expect(refusal).toMatch(/Local SSDs.*; use c3-standard-4$/m);

    // This release still accepted such a type.
    await lab.must(...UP, "-C", programOf(commitOf("0.6.0"), lab));
    await lab.must("etcdctl", "put", "written", "before");
    expect(await lab.upRefused({ deletionProtection: "false" })).toMatch(
      /Set machineType to c3-standard-4,.*remove the protection by hand/,
    );
    expect(lab.membersTakenDown()).toEqual(destroyed);

    await lab.set({ machineType: "c3-standard-4" });
    await mustType(lab.dir, [UNPROTECT_VM], { CONTROLLER: "controller-0", ZONE: "us-west1-a" });
    await mustType(lab.dir, [APPLY]);
    expect(await lab.mustUp({}, "--expect-no-changes")).not.toContain("Local SSDs");
    expect((await lab.must("etcdctl", "get", "written", "--print-value-only")).stdout.trim()).toBe("before");
    await cluster.expectAsDeclared();
  }, 1_200_000);
}
