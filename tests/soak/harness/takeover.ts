import { Cluster } from "../../e2e/harness/cluster";
import { Lab, UP } from "../../e2e/harness/lab";
import { lastingParts } from "../../e2e/harness/lasting";
import { commitOf, programOf, sumOf } from "../../e2e/harness/releasedProgram";

/**
 * Tests the takeover of a cluster that a release has created.
 *
 * @param paths the files of that release's program.
 */
export function testTakeoverOf(release: string, paths: readonly string[]): void {
  const lab = new Lab();
  const cluster = new Cluster(lab);

  beforeAll(async () => {
    await lab.boot();
    await lab.set({ ...sumOf("3.5.33"), etcdVersion: "3.5.33", deletionProtection: "true" });
    await lab.must(...UP, "-C", programOf(commitOf(release), lab, paths));
    await lab.must("etcdctl", "put", "written", "before");
  });
  afterAll(() => lab.down());

  test(`the tool reads the cluster while its controllers still have the program of ${release}`, async () => {
    expect((await lab.must("tool", "status")).stdout).toMatch(/^controller-\d .* leader /m);
  });

  test("one up takes over the cluster without a restart, and the next changes nothing", async () => {
    const before = await lastingParts(lab);
    await lab.mustUp();
    expect(await lastingParts(lab)).toEqual(before);
    expect((await lab.must("etcdctl", "get", "written", "--print-value-only")).stdout.trim()).toBe("before");
    await cluster.expectAsDeclared();
    await lab.mustUp({}, "--expect-no-changes");
  });
}
