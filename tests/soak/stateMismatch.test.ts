import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { ownProgram } from "../e2e/harness/ownProgram.ts";
import { sumOf } from "../e2e/harness/releasedProgram.ts";
import { testExternalAddresses } from "./cases/externalAddresses.ts";

// Pulumi's state, the program and Google Cloud disagree about the cluster. Each refusal must name a fix that works.

const PREVIEW = ["pulumi", "preview", "--non-interactive"] as const;
const lab = new Lab();
const cluster = new Cluster(lab);

beforeAll(async () => {
  await lab.boot();
  await lab.mustUp(sumOf("3.4.10"));
});
afterAll(() => lab.down());

test("after a stockout has left a VM stopped, the next up finishes the change", async () => {
  await lab.must("stockout", "us-west1-a");
  expect(await lab.upRefused({ machineType: "e2-standard-4" })).toContain("does not have enough resources");
  await lab.must("restock", "us-west1-a");
  await lab.mustUp();
  await cluster.expectAsDeclared();
});

test("--continue-on-error stops no second VM after a failed one, and keeps the outputs", async () => {
  const { settings } = await lab.outputs();
  await lab.must("stockout", "us-west1-a");
  await lab.upRefused({ machineType: "e2-standard-2" }, "--continue-on-error");
  await lab.must("restock", "us-west1-a");
  expect(lab.membersTakenDown()).toEqual(["controller-0"]);
  expect((await lab.outputs()).settings).toEqual(settings);
  await lab.mustUp({}, "--refresh");
  await cluster.expectMembers(3);
});

test.each([
  ["a controller", { controllerCount: "5" }, /keeps Pulumi from creating \S*controller-[34]/],
  ["a CA", { "caTrusted[0]": "1", "caTrusted[1]": "2" }, /keeps Pulumi from creating etcd-pki-ca-2/],
])("--target cannot leave out %s that the settings add", async (_, added, problem) => {
  const [settings, outputs] = [lab.settings(), await lab.outputs()];
  const output = await lab.upRefused(added, "--target", "**:Instance::controller-1");
  lab.putSettings(settings);
  expect(output).toMatch(problem);
  expect(output).toContain("run `pulumi up` without these flags");
  expect(await lab.outputs()).toEqual(outputs);
  await lab.mustUp();
  expect(lab.membersTakenDown()).toEqual([]);
});

test("changing gcp:project is refused", async () => {
  const settings = lab.settings();
  await lab.must("pulumi", "config", "set", "gcp:project", "another-project");
  const { output } = await lab.up();
  lab.putSettings(settings);
  expect(output).toContain('gcp:project: got "another-project", but the cluster is in etcd-lab');
});

test("a refused change does not begin when the SDK leaves out the component's inputs", async () => {
  process.env.PULUMI_NODEJS_SKIP_COMPONENT_INPUTS = "true";
  const { output } = await lab.up({ networkName: "other-net" });
  delete process.env.PULUMI_NODEJS_SKIP_COMPONENT_INPUTS;
  await lab.unset("networkName");
  expect(output).toContain("a cluster cannot change its region or network");
  expect(output).not.toMatch(/gcp:compute:\w+ .* (creating|updating|deleting)/);
});

test("an empty state is refused on every run while the cluster exists", async () => {
  const state = (await lab.quietly("pulumi", "stack", "export")).stdout;
  const exported = JSON.parse(state);
  await lab.importState(
    JSON.stringify({ ...exported, deployment: { ...exported.deployment, resources: [] } }),
  );
  const runs = [await lab.run(...PREVIEW), await lab.up(), await lab.up()];
  await lab.importState(state);
  for (const { status, output } of runs) {
    expect(output).toContain("Google Cloud has this cluster's data disks, but this stack's state does not");
    expect(status).not.toBe(0);
  }
});

test.each<[string, (earlierState: string) => Promise<void>]>([
  ["putting the earlier state back", (earlierState) => lab.importState(earlierState)],
  ["deleting the VM", () => cluster.loseVm("controller-1")],
])("after a running VM was deleted from the state, the tool names a way out: %s", async (_, wayOut) => {
  const memberIds = await cluster.memberIds();
  const { stdout: earlierState } = await lab.quietly("pulumi", "stack", "export");
  const [urn = ""] = /urn:[^"]*:Instance::controller-1/.exec(earlierState) ?? [];
  await lab.must("pulumi", "state", "delete", "--yes", "--force", "--target-dependents", urn);
  expect(await lab.upRefused()).toContain("Error 409");
  for (const command of ["status", "verify", "recover"])
    expect((await lab.run("tool", command)).output).toContain("#a-resource-is-missing-from-the-state");
  await wayOut(earlierState);
  await lab.mustUp({}, "--refresh");
  expect([await cluster.memberIds(), lab.membersTakenDown()]).toEqual([memberIds, []]);
  await cluster.expectAsDeclared();
});

test("in a stack without outputs, disks whose VMs are gone need consent too, and keep their data without it", async () => {
  await lab.must("etcdctl", "put", "kept", "value");
  const state = JSON.parse((await lab.quietly("pulumi", "stack", "export")).stdout);
  state.deployment.resources.find(({ type }: { type: string }) => type === "pulumi:pulumi:Stack").outputs =
    {};
  await lab.importState(JSON.stringify(state));
  for (const host of controllers(3)) await cluster.loseVm(host);
  expect(await lab.upRefused({ dataDiskType: "pd-balanced" }, "--refresh")).toMatch(
    /all of the cluster's data may be deleted.*empty leftovers.*acceptDataLoss/s,
  );
  await lab.mustUp({ dataDiskType: "pd-ssd" }, "--refresh");
  expect((await lab.must("etcdctl", "get", "kept", "--print-value-only")).stdout.trim()).toBe("value");
});

test("a renamed component is refused with the alias to add, and with that alias nothing restarts", async () => {
  const renamed = ownProgram(lab, "{}", "main");
  const preview = await lab.run(...PREVIEW, ...renamed);
  expect(preview.output).toContain("the EtcdCluster was renamed or moved to another parent");
  const refusal = await lab.upRefused({}, ...renamed);
  for (const [, urn = ""] of refusal.matchAll(/pulumi state delete --yes '?([^'\s]+)/g))
    await lab.must("pulumi", "state", "delete", "--yes", urn);
  const alias = /aliases: \[.*\]/.exec(refusal)?.[0];
  const aliased = ownProgram(lab, `{ ${alias} }`, "main");
  await lab.mustUp({}, ...aliased);
  await lab.mustUp({}, ...aliased, "--expect-no-changes");
  await lab.mustUp({}, ...ownProgram(lab, '{ aliases: [{ name: "main" }] }'));
  expect(lab.membersTakenDown()).toEqual([]);
});

describe("with external addresses", () => testExternalAddresses(lab));

test("for a data disk that was grown by hand, the refusal's advice works as typed", async () => {
  await lab.api("POST", "zones/us-west1-a/disks/controller-0-etcd-data/resize", { sizeGb: 51 });
  expect(await lab.upRefused()).toContain(
    "dataDiskSizeGb to match the existing disks, and run `pulumi up --refresh`",
  );
  const { output } = await lab.up({ dataDiskSizeGb: "51" }, "--refresh");
  // Growing the file system comes afterwards, and needs a capability that some machines lack.
  expect(output).toContain("Disk controller-1-data updated");
  expect(output).not.toContain("Error 400");
});

test("destroy needs no refresh for a VM and a disk that are already gone", async () => {
  await cluster.loseVm("controller-2", true);
  const { output } = await lab.must("pulumi", "destroy", "--yes", "--skip-preview", "--non-interactive");
  for (const name of ["controller-2", "controller-2-data"]) expect(output).toContain(` ${name} deleted`);
});
