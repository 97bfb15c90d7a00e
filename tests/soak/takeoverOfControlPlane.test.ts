import { join } from "node:path";
import { z } from "zod";
import { Backups } from "../e2e/harness/backups.ts";
import { BUILD_LIMIT_MS, ControlPlane } from "../e2e/harness/controlPlane.ts";
import { Lab, UP } from "../e2e/harness/lab.ts";
import { commandsOf, wordsOf } from "../e2e/harness/page.ts";
import { bootAsProduction } from "../e2e/harness/production.ts";
import { commitOf, programOf } from "../e2e/harness/releasedProgram.ts";
import { filledIn, manualBlock } from "../manual/blocks.ts";

// A stack that reads the etcd stack has the URN of its stack reference and the ports of its IAP tunnels in its state.

const lab = new Lab();
const controlPlane = new ControlPlane(lab);

const Preview = z.object({ steps: z.array(z.object({ op: z.string(), urn: z.string() })) });
/** The administrator's certificate lasted one year in 0.13.0, so UPGRADING.md announces its replacement. */
const ANNOUNCED = ["credentials-admin"];

/** Returns the names of the resources that the control plane's next `pulumi up` would change. */
async function changedResources(): Promise<string[]> {
  const { stdout } = await lab.must(
    "pulumi",
    "preview",
    "-C",
    controlPlane.project,
    "--non-interactive",
    "--json",
  );
  const changes = Preview.parse(JSON.parse(stdout)).steps.filter(({ op }) => !["same", "read"].includes(op));
  return [...new Set(changes.map(({ urn }) => urn.replace(/.*::/, "")))];
}

beforeAll(async () => {
  await bootAsProduction(lab, new Backups(lab));
  await lab.set({ exportSshAccess: "true" });
  const released = programOf(commitOf("0.13.0"), lab);
  await lab.must(...UP, "-C", released);
  const releasedControlPlane = new ControlPlane(lab, join(released, "examples/control-plane"));
  await releasedControlPlane.build();
  await releasedControlPlane.mustUp();
}, BUILD_LIMIT_MS);
afterAll(() => lab.down());

test("the control plane of 0.13.0 changes only the admin's certificate after an upgrade of its own program", async () => {
  const state = await lab.quietly("pulumi", "-C", controlPlane.project, "stack", "export", "--show-secrets");
  expect(state.stdout).toMatch(/host\W+127\.0\.0\.1/);
  expect(await changedResources()).toEqual(ANNOUNCED);
});

test("it has nothing else to change after an upgrade of an etcd stack that keeps its certificates' lifetime", async () => {
  await lab.mustUp({ certValidityHours: "8760" });
  expect(await changedResources()).toEqual(ANNOUNCED);
});

describe("the key that encrypts Kubernetes secrets", () => {
  const pulumi = (...args: string[]) => ["pulumi", ...args, "-C", controlPlane.project, "--yes"];
  const isInState = async () =>
    (await lab.must("pulumi", "-C", controlPlane.project, "stack", "export")).stdout.includes(
      "-encryption-key",
    );
  const keyInUse = () =>
    lab.onHost("controller-0", "sha256sum", "/var/lib/kubernetes/pki/current/encryption.yaml");

  test("is protected by the first up after the upgrade, and outlives a destroy", async () => {
    const before = await keyInUse();
    await controlPlane.mustUp();
    await expect(lab.must(...pulumi("destroy"))).rejects.toThrow(/credentials-encryption-key.*protected/s);
    await lab.must(...pulumi("destroy", "--exclude-protected"));
    expect(await controlPlane.mustUp()).toMatch(/kube-apiserver-0-serve created/);
    expect(await keyInUse()).toBe(before);
  });

  test("is deleted by the commands in the example's README", async () => {
    expect(await isInState()).toBe(true);
    for (const command of commandsOf(filledIn(manualBlock("delete-encryption-key"), { STACK: "lab" })))
      await lab.must(...wordsOf(command), "--yes");
    expect(await isInState()).toBe(false);
  });
});
