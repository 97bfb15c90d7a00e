import type { Backups } from "../../e2e/harness/backups.ts";
import { Cluster, controllers, zoneOf } from "../../e2e/harness/cluster.ts";
import { untilWell } from "../../e2e/harness/faults.ts";
import type { Lab } from "../../e2e/harness/lab.ts";
import { commentOnPreview } from "../../e2e/harness/pullRequest.ts";

const HOSTS = controllers(3);
const [DEPLOYED, TRIED] = ["n2-standard-4", "n2d-standard-4"];
const DIFFERENCE = `machineType "${TRIED}" instead of "${DEPLOYED}"`;
const NO_CAPACITY = "does not have enough resources available";

/** A change of machine type fails after its VM has stopped, and is reverted. Leaves the cluster as it was. */
export function testRevertedUpdate(lab: Lab, backups: Backups): void {
  const cluster = new Cluster(lab);

  async function vmOf(host: string): Promise<{ status: string; type: string | undefined }> {
    const vm = await lab.api("GET", `zones/${zoneOf(host)}/instances/${host}`);
    const { status, machineType } = vm as { status: string; machineType: string };
    return { status, type: machineType.split("/").at(-1) };
  }

  async function restock(): Promise<void> {
    for (const host of HOSTS) await lab.must("restock", zoneOf(host));
  }

  /** Returns the controller that the failed change has left stopped. */
  async function failAndRevert(): Promise<string> {
    for (const host of HOSTS) await lab.must("stockout", zoneOf(host), "n2d");
    expect(await lab.upRefused({ machineType: TRIED })).toContain(NO_CAPACITY);
    const [host = "", ...others] = lab.membersTakenDown();
    expect([await vmOf(host), others]).toEqual([{ status: "TERMINATED", type: TRIED }, []]);
    // Trying again needs no flag.
    expect(await commentOnPreview(lab)).toEqual([0, expect.stringContaining("✅ **Safe")]);

    await lab.set({ machineType: DEPLOYED });
    const [exitCode, comment] = await commentOnPreview(lab);
    expect([exitCode, comment]).toEqual([0, expect.stringMatching(/⚠️ .*may stay down.*pulumi up --refresh/)]);
    expect(comment).toContain(`${host}: its VM has ${DIFFERENCE}`);
    return host;
  }

  /** Until the failed run's lock expires, `status` takes the member for one that is being restarted. */
  async function statusOnceUnlocked(): Promise<unknown> {
    for (;;) {
      const report = JSON.parse((await lab.run("status", "--format=json")).stdout);
      if (!report.lockHolder) return report;
      await new Promise((resolve) => setTimeout(resolve, 10_000));
    }
  }

  async function expectRefreshReverts(host: string): Promise<void> {
    await lab.mustUp({}, "--refresh");
    expect(await vmOf(host)).toEqual({ status: "RUNNING", type: DEPLOYED });
    expect(new Set(lab.membersTakenDown())).toEqual(new Set([host]));
    await backups.retryFailed(HOSTS);
    await cluster.expectAsDeclared();
    expect(await commentOnPreview(lab)).toEqual([0, expect.not.stringContaining("--refresh")]);
  }

  afterEach(restock);
  // The run that starts a VM leaves desiredStatus in the state, and the next one takes it out again.
  afterAll(() => lab.mustUp());

  // This comes first: right after a run that has started the VM, the state still asks for it to run, so a plain up
  // would leave it stopped.
  test("after the stockout, a plain up starts the VM with the other type, and says what reverts it", async () => {
    const host = await failAndRevert();
    await restock();
    expect(await lab.mustUp()).toMatch(new RegExp(`${DIFFERENCE}.*pulumi up --refresh`));
    expect(await vmOf(host)).toEqual({ status: "RUNNING", type: TRIED });
    // That run has read the VM into the state, so the next one changes it back.
    expect(await commentOnPreview(lab)).toEqual([0, expect.stringContaining(`~ ${host}\n`)]);
    expect(await lab.run("verify")).toMatchObject({
      status: 1,
      output: expect.stringMatching(/\(machineType\).*?fix: +pulumi up --refresh/s),
    });
    await expectRefreshReverts(host);
  }, 1_200_000);

  test("while the stockout lasts, the comment and status name the run that brings the member back", async () => {
    const host = await failAndRevert();
    const output = await lab.upRefused();
    expect(output).toContain(DIFFERENCE);
    expect(output).toContain(NO_CAPACITY);
    expect(await statusOnceUnlocked()).toMatchObject({
      notices: expect.arrayContaining([
        expect.objectContaining({ member: host, problem: expect.stringContaining("fingerprint differs") }),
      ]),
      nextCommand: expect.stringMatching(/^pulumi up --refresh/),
    });
    await expectRefreshReverts(host);
  }, 1_200_000);

  /** Google refuses to change a VM with a minimum CPU platform to E2. The run records it, so it is no drift. */
  async function setMinCpuPlatform(host: string, minCpuPlatform: string | undefined): Promise<void> {
    const vm = `zones/${zoneOf(host)}/instances/${host}`;
    await lab.api("POST", `${vm}/stop`);
    await lab.api("POST", `${vm}/setMinCpuPlatform`, { minCpuPlatform });
    await lab.api("POST", `${vm}/start`);
    await untilWell(lab, host);
    await lab.mustUp({}, "--refresh");
  }

  test("a change that Google refuses is reverted twice, and no run is green while the member is down", async () => {
    const host = "controller-0";
    const needsRefresh = [0, expect.stringMatching(/⚠️ \*\*A member may stay down.*pulumi up --refresh/)];
    async function tryAndRevert(): Promise<void> {
      expect(await lab.upRefused({ machineType: "e2-standard-4" })).toContain("minimum CPU platform");
      expect(await vmOf(host)).toEqual({ status: "TERMINATED", type: DEPLOYED });
      await lab.set({ machineType: DEPLOYED });
      expect(await commentOnPreview(lab)).toEqual(needsRefresh);
    }
    await setMinCpuPlatform(host, "Intel Cascade Lake");

    await tryAndRevert();
    await lab.mustUp();
    await untilWell(lab, host);
    // The VM runs again, but still has the failed run's fingerprint.
    const warning = new RegExp(`✅ \\*\\*Safe.*${host}: a run with other settings.*pulumi up --refresh`, "s");
    expect(await commentOnPreview(lab)).toEqual([0, expect.stringMatching(warning)]);

    await tryAndRevert();
    expect(await statusOnceUnlocked()).toMatchObject({
      nextCommand: expect.stringMatching(/^pulumi up --refresh/),
    });
    expect(await lab.upRefused()).toContain(`${host}: its VM is still stopped; run \`pulumi up --refresh\``);
    await expectRefreshReverts(host);
    await setMinCpuPlatform(host, undefined);
  }, 1_800_000);
}
