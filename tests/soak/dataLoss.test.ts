import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { commentOnPreview } from "../e2e/harness/pullRequest.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";

const lab = new Lab();
const cluster = new Cluster(lab);
const CONSENT = /acceptDataLoss ([0-9a-f]{16})/;
const NO_CHANGES = /Resources:\n +\d+ unchanged(\n|$)/;

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp({ etcdVersion: RECOMMENDED, controllerCount: "1" });
  await lab.must("etcdctl", "put", "kept", "value");
});
afterAll(() => lab.down());

const kept = async () => (await lab.must("etcdctl", "get", "kept", "--print-value-only")).stdout.trim();

/** Expects both preview and `up` to fail before touching a VM or data disk. Returns the consent token they print. */
async function expectRefusal(settings: Record<string, string>, ...lines: RegExp[]): Promise<string> {
  await lab.set(settings);
  const pids = await cluster.pids(["controller-0"]);
  const preview = await lab.run("pulumi", "preview", "--non-interactive");
  expect(preview.status).not.toBe(0);
  const output = await lab.upRefused();
  for (const said of [preview.output, output]) {
    expect(said).toContain("this change replaces data disks");
    for (const line of lines) expect(said).toMatch(line);
  }
  expect(await kept()).toBe("value");
  expect(await cluster.pids(["controller-0"])).toEqual(pids);
  return CONSENT.exec(output)?.[1] ?? "";
}

test("replacing the only member's data disk with a smaller one or another type is refused", async () => {
  await expectRefusal(
    { dataDiskSizeGb: "20" },
    /controller-0: pd-ssd of 50 GB in us-west1-a, would be pd-ssd of 20 GB/,
  );
  await lab.set({ dataDiskSizeGb: "50" });
  await expectRefusal({ dataDiskType: "pd-balanced" }, /all of the cluster's data is deleted/);
  await lab.set({ dataDiskType: "pd-ssd" });
  await lab.set({ dataDiskSizeGb: "60" });
  expect((await lab.must("pulumi", "preview", "--non-interactive")).output).not.toMatch(
    /replaces data disks|data (is )?deleted/,
  );
});

test("moving members to other zones is refused, and the error names each controller that would move", async () => {
  await lab.set({ dataDiskSizeGb: "50", controllerCount: "3" });
  await lab.mustUp();
  await expectRefusal(
    { "zones[0]": "us-west1-b", "zones[1]": "us-west1-a", "zones[2]": "us-west1-c" },
    /controller-0: .*us-west1-a, would be .*us-west1-b/,
    /controller-1: /,
  );
  await lab.set({ "zones[0]": "us-west1-a", "zones[1]": "us-west1-b" });
  expect(await lab.mustUp()).toMatch(NO_CHANGES);
});

test("with acceptDataLoss, the disks are replaced one at a time and the cluster keeps its data", async () => {
  const clusterId = await cluster.clusterId();
  const acceptDataLoss = await expectRefusal({ dataDiskSizeGb: "20" });
  await lab.set({ acceptDataLoss });
  expect(await commentOnPreview(lab)).toEqual([
    0,
    expect.stringMatching(/Take a second look: this run replaces data disks\..*its data deleted/s),
  ]);
  await lab.mustUp();
  await cluster.expectMembers(3);
  expect(await kept()).toBe("value");
  expect(await cluster.clusterId()).toBe(clusterId);
  for (const [index] of controllers(3).entries())
    expect(
      await lab.api("GET", `zones/us-west1-${"abc"[index]}/disks/controller-${index}-etcd-data`),
    ).toMatchObject({ sizeGb: "20" });
  expect(await lab.mustUp()).toMatch(NO_CHANGES);
});

test("in a stack without outputs, disks whose VMs are gone need consent too, and keep their data without it", async () => {
  await lab.unset("acceptDataLoss");
  const state = JSON.parse((await lab.quietly("pulumi", "stack", "export")).stdout);
  state.deployment.resources.find(({ type }: { type: string }) => type === "pulumi:pulumi:Stack").outputs =
    {};
  await lab.importState(JSON.stringify(state));
  for (const host of controllers(3)) await cluster.loseVm(host);
  expect(await lab.upRefused({ dataDiskType: "pd-balanced" }, "--refresh")).toMatch(
    /all of the cluster's data may be deleted.*empty leftovers.*acceptDataLoss/s,
  );
  await lab.mustUp({ dataDiskType: "pd-ssd" }, "--refresh");
  expect(await kept()).toBe("value");
});
