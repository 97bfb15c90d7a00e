import { Cluster, controllers } from "../harness/cluster.ts";
import type { Lab } from "../harness/lab.ts";
import { commentOnPreview } from "../harness/pullRequest.ts";

const HOSTS = controllers(3);
const PREVIEW = ["pulumi", "preview", "--non-interactive"] as const;

/** Tries changes that the plan must refuse, and reverts the settings. */
export function testRefusedChanges(lab: Lab): void {
  const cluster = new Cluster(lab);

  test("changes to the network are refused by both preview and up, and restart no member", async () => {
    const before = await cluster.pids(HOSTS);
    const settings = { networkName: "other-net", subnetName: "other-subnet", subnetCidr: "10.241.0.0/24" };
    await lab.set(settings);
    const runs = [await lab.run(...PREVIEW), await lab.up()];
    await lab.unset(...Object.keys(settings));
    for (const { status, output } of runs) {
      expect(output).toContain('networkName: got "other-net"; set it back to kubernetes-the-hard-way');
      expect(output).toContain('subnetName: got "other-subnet"; set it back to kubernetes');
      expect(output).toContain('subnetCidr: got "10.241.0.0/24"; set it back to 10.240.0.0/24');
      expect(status).not.toBe(0);
    }
    expect(await cluster.pids(HOSTS)).toEqual(before);
  });

  test("changing the region is refused", async () => {
    const output = await lab.upRefused({ region: "europe-west1", zones: "europe-west1-b" });
    await lab.unset("region", "zones");
    expect(output).toContain('region: got "europe-west1"; set it back to us-west1');
  });
}

/** Deletes and stops VMs outside Pulumi, and leaves the cluster healthy. */
export function testOutdatedState(lab: Lab): void {
  const cluster = new Cluster(lab);

  test("if a VM is missing, the run fails and names the command that recreates it", async () => {
    await cluster.loseVm("controller-1");
    const advice =
      "controller-1: its VM is gone, but Pulumi's state does not reflect that; run `pulumi up --refresh`";
    const preview = await lab.run(...PREVIEW);
    expect([preview.status === 0, preview.output]).toEqual([false, expect.stringContaining(advice)]);
    expect(await lab.upRefused()).toContain(advice);
    await lab.mustUp({}, "--refresh");
    await cluster.expectMembers(3);
    await cluster.expectAsDeclared();
  });

  test("a targeted run that excludes a stopped VM succeeds with a warning", async () => {
    await lab.api("POST", "zones/us-west1-b/instances/controller-1/stop");
    const up = await lab.mustUp({ "sshSourceRanges[0]": "10.1.0.0/24" }, "--target", "**::etcd-network-ssh");
    expect(up).toContain("controller-1: its VM is still stopped; run `pulumi up --refresh` to start it");
    await lab.mustUp();
    await cluster.expectMembers(3);
  });

  test("if that VM stops again, the comment names --refresh, and a run without it applies the rest and fails", async () => {
    await lab.api("POST", "zones/us-west1-b/instances/controller-1/stop");
    await lab.set({ "sshSourceRanges[0]": "10.2.0.0/24" });
    expect(await commentOnPreview(lab)).toEqual([
      0,
      expect.stringMatching(/⚠️ .*may stay down.*up --refresh/),
    ]);
    expect(await lab.upRefused()).toContain(
      "controller-1: its VM is still stopped; run `pulumi up --refresh`",
    );
    expect(await lab.api("GET", "global/firewalls/kubernetes-the-hard-way-ssh")).toMatchObject({
      sourceRanges: expect.arrayContaining(["10.2.0.0/24"]),
    });
    await lab.mustUp({}, "--refresh");
    await cluster.expectMembers(3);
  });
}
