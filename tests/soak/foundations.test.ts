import { Backups } from "../e2e/harness/backups.ts";
import { Cluster, controllers } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { ownProgram } from "../e2e/harness/ownProgram.ts";
import { runBlock } from "../e2e/harness/page.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { sumOf } from "../e2e/harness/releasedProgram.ts";
import { restoreFromSurvivor } from "../e2e/harness/restorePage.ts";
import { manualBlock } from "../manual/blocks.ts";
import { testOpenedRule } from "./cases/openedRule.ts";

// Accidents that would open the firewall, or cost the network or the CA, on which every member depends.

const HOSTS = controllers(3);
const CLIENTS = "192.0.2.0/24";
const REPLACE_KEY = ["--replace", "**::etcd-pki-ca-1-key"];

const lab = new Lab();
const cluster = new Cluster(lab);
const backups = new Backups(lab);

beforeAll(async () => {
  await backups.boot();
  await lab.mustUp({ etcdVersion: RECOMMENDED, ...sumOf(RECOMMENDED), "apiServerSourceRanges[0]": CLIENTS });
  await backups.put("kept", "value");
});
afterAll(() => lab.down());

describe("after the clients' port was opened to the internet,", () => testOpenedRule(lab, CLIENTS));

test.each([
  ["network", "gcp:compute/network:Network", "autoCreateSubnetworks: true"],
  ["subnet", "gcp:compute/subnetwork:Subnetwork", 'ipCidrRange: "10.240.0.0/25"'],
])(
  "a transform that replaces the %s deletes nothing, even without a preview",
  async (_what, type, change) => {
    const transform = `({ type, props, opts }) => type === "${type}" ? { props: { ...props, ${change} }, opts } : undefined`;
    const output = await lab.upRefused({}, ...ownProgram(lab, `{ transforms: [${transform}] }`));
    expect(output).toContain("already exists");
    expect(output).not.toContain("deleting");
    expect(lab.stops()).toEqual([]);
  },
);

test("after the subnet is widened by hand, a refresh deletes nothing, and the range that it names works", async () => {
  const advice = "set subnetCidr to 10.240.0.0/23";
  await lab.api("POST", "regions/us-west1/subnetworks/kubernetes/expandIpCidrRange", {
    ipCidrRange: "10.240.0.0/23",
  });
  const preview = await lab.run("pulumi", "preview", "--non-interactive", "--refresh");
  expect(preview.output).toMatch(new RegExp(`Pulumi would replace the cluster's subnet.*${advice}`));
  const output = await lab.upRefused({}, "--refresh");
  expect(output).toContain(advice);
  expect(output).not.toContain("deleting");
  await lab.mustUp({ subnetCidr: "10.240.0.0/23" }, "--refresh");
  expect(lab.stops()).toEqual([]);
});

async function loseCa(): Promise<void> {
  expect(await lab.upRefused({}, ...REPLACE_KEY)).toMatch(/CA_STILL_USED: .* is gone .*#if-the-ca-is-lost/);
  expect(lab.membersTakenDown()).toEqual([]);
}

test("the preview refuses a new key for the CA", async () => {
  const { status, output } = await lab.run("pulumi", "preview", "--non-interactive", ...REPLACE_KEY);
  expect(output).toContain("Pulumi would generate a new key for ca-1");
  expect(status).not.toBe(0);
  await lab.must("pulumi", "preview", "--non-interactive", "--expect-no-changes");
});

test("an older state brings a lost CA back, without a restart", async () => {
  const older = (await lab.quietly("pulumi", "stack", "export")).stdout;
  const [{ caCertPem }, pids] = [await lab.outputs(), await cluster.pids(HOSTS)];
  await loseCa();
  await lab.importState(older);
  const commands = manualBlock("reinstall-certificates");
  await runBlock(lab, commands);
  expect([(await lab.outputs()).caCertPem, await cluster.pids(HOSTS)]).toEqual([caCertPem, pids]);
  await cluster.expectAsDeclared();
});

test("a restore from a member moves the cluster to a new CA, which the API servers need at once", async () => {
  const { caCertPem } = await lab.outputs();
  await loseCa();
  await backups.turnOff(HOSTS);
  await restoreFromSurvivor(lab, backups.bucket);
  expect(await backups.valueOf("kept")).toBe("value");
  expect((await lab.outputs()).caCertPem).not.toBe(caCertPem);
  expect((await lab.run("verify")).output).toContain("the old one stopped working at");
  await lab.mustUp({}, "--expect-no-changes");
}, 1_800_000);

test("with deletionProtection, the CA's key survives --replace and destroy --exclude-protected", async () => {
  await lab.mustUp({ deletionProtection: "true", exportCaKey: "true" });
  const { caKeyPem } = await lab.outputs();
  expect(await lab.upRefused({}, ...REPLACE_KEY)).toMatch(/protect/);
  await lab.must("pulumi", "destroy", "--exclude-protected", "--yes", "--skip-preview", "--non-interactive");
  await lab.must("pulumi", "preview", "--non-interactive");
  await lab.mustUp({}, "--expect-no-changes");
  expect((await lab.outputs()).caKeyPem).toBe(caKeyPem);
  expect(await backups.valueOf("kept")).toBe("value");
  await cluster.expectMembers(3);
}, 1_800_000);
