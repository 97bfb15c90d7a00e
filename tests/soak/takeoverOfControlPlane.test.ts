import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { z } from "zod";
import { Backups } from "../e2e/harness/backups.ts";
import {
  ApiClient,
  BUILD_LIMIT_MS,
  buildKubeApiserver,
  ControlPlane,
  MIRROR,
} from "../e2e/harness/controlPlane.ts";
import { Lab, UP } from "../e2e/harness/lab.ts";
import { commandsOf, wordsOf } from "../e2e/harness/page.ts";
import { bootAsProduction } from "../e2e/harness/production.ts";
import { commitOf, programOf } from "../e2e/harness/releasedProgram.ts";
import { mustType } from "../e2e/harness/typePage.ts";
import { manualBlock } from "../manual/blocks.ts";

// A stack that reads the etcd stack has the URN of its stack reference and the ports of its IAP tunnels in its state.

const lab = new Lab();
const controlPlane = new ControlPlane(lab);

const Preview = z.object({
  steps: z.array(z.object({ op: z.string(), urn: z.string(), diffReasons: z.array(z.string()).default([]) })),
});
/**
 * UPGRADING.md announces a new certificate for the administrator, and a restart of the API servers with other flags. No
 * Command's `connection` may change.
 */
const ANNOUNCED = {
  "credentials-admin": expect.arrayContaining(["validityPeriodHours"]),
  ...Object.fromEntries(
    [0, 1, 2].flatMap((index) => [
      [`kube-apiserver-${index}-install`, ["stdin"]],
      [`kube-apiserver-${index}-serve`, ["create", "stdin", "update"]],
    ]),
  ),
};

const pulumi = (...args: string[]) => ["pulumi", ...args, "-C", controlPlane.project];
const keyInUse = () =>
  lab.onHost("controller-0", "sha256sum", "/var/lib/kubernetes/pki/current/encryption.yaml");

/** Returns the inputs that the control plane's next `pulumi up` would change, by the resources' names. */
async function changedInputs(): Promise<Record<string, string[]>> {
  const { stdout } = await lab.must(...pulumi("preview", "--non-interactive", "--json"));
  const changes = Preview.parse(JSON.parse(stdout)).steps.filter(({ op }) => !["same", "read"].includes(op));
  const inputs: Record<string, string[]> = {};
  // A replacement has several steps, and only some of them say why.
  for (const { urn, diffReasons } of changes) {
    const name = urn.replace(/.*::/, "");
    inputs[name] = [...new Set([...(inputs[name] ?? []), ...diffReasons])].sort();
  }
  return inputs;
}

/** Starts the example of a released program, with its default release of Kubernetes. */
async function startReleased(program: string): Promise<void> {
  const released = new ControlPlane(lab, join(program, "examples/control-plane"));
  const { kubernetesVersion, kubeApiserverSha256 } = await buildKubeApiserver();
  // The lab builds only one release. curl does not send what follows the #, so it gets that build under the old name.
  const downloadBaseUrl = `${MIRROR}/v${kubernetesVersion}/bin/linux/amd64/kube-apiserver#`;
  await released.set({ kubeApiserverSha256, downloadBaseUrl });
  await released.mustUp();
}

/** Expects the checkout's first run to stop, and runs the command that it prints. */
async function followRefusal(): Promise<void> {
  const { status, output } = await controlPlane.up();
  expect(status).not.toBe(0);
  expect(output).toContain("etcdPrefix and kubernetesVersion must be set; nothing was changed");
  const [command = ""] = /pulumi config set-all .*/.exec(output.replace(/ \\\n +/g, " ")) ?? [];
  await mustType(lab.dir, [command]);
}

beforeAll(async () => {
  await bootAsProduction(lab, new Backups(lab));
  await lab.set({ exportSshAccess: "true" });
  const released = programOf(commitOf("0.13.0"), lab);
  await lab.must(...UP, "-C", released);
  await startReleased(released);
}, BUILD_LIMIT_MS);
afterAll(() => lab.down());

test("the control plane of 0.13.0 changes only what is announced after an upgrade of its own program", async () => {
  const state = await lab.quietly(...pulumi("stack", "export", "--show-secrets"));
  expect(state.stdout).toMatch(/host\W+127\.0\.0\.1/);
  await followRefusal();
  expect(await changedInputs()).toEqual(ANNOUNCED);
});

test("it has nothing else to change after an upgrade of an etcd stack that keeps its certificates' lifetime", async () => {
  await lab.mustUp({ certValidityHours: "8760" });
  expect(await changedInputs()).toEqual(ANNOUNCED);
});

describe("the key that encrypts Kubernetes secrets", () => {
  const isInState = async () =>
    (await lab.must(...pulumi("stack", "export"))).stdout.includes("-encryption-key");

  test("is protected by the first up after the upgrade, and outlives a destroy", async () => {
    const before = await keyInUse();
    await controlPlane.mustUp();
    await expect(lab.must(...pulumi("destroy", "--yes"))).rejects.toThrow(
      /credentials-encryption-key.*protected/s,
    );
    await lab.must(...pulumi("destroy", "--yes", "--exclude-protected"));
    expect(await controlPlane.mustUp()).toMatch(/kube-apiserver-0-serve created/);
    expect(await keyInUse()).toBe(before);
  });

  test("is deleted by the commands in the example's README, with its copy in the outputs", async () => {
    expect(await isInState()).toBe(true);
    for (const command of commandsOf(`STACK=lab\n${manualBlock("delete-encryption-key")}`))
      await lab.must(...wordsOf(command), "--yes");
    expect(await isInState()).toBe(false);
    expect(JSON.parse((await lab.must(...pulumi("stack", "output", "--json"))).stdout)).toEqual({});
  });
});

describe("a control plane of 0.16.0", () => {
  const SECRETS = "/api/v1/namespaces/default/secrets";
  const secret = { metadata: { name: "planted" }, data: { password: btoa("planted-password") } };
  let client: ApiClient;

  beforeAll(async () => {
    await lab.must(...pulumi("config", "rm-all", "etcdPrefix", "kubernetesVersion"));
    await startReleased(programOf(commitOf("0.16.0"), lab));
    client = await ApiClient.start(lab, controlPlane);
    await client.create(SECRETS, secret);
  }, BUILD_LIMIT_MS);

  test("keeps its Secret and its release with the command that its first run prints, and stays available", async () => {
    await followRefusal();
    await controlPlane.mustUp();
    expect(JSON.parse(await client.ask(`${SECRETS}/planted`))).toMatchObject(secret);
    expect(await lab.onHost("controller-0", "readlink", "/usr/local/bin/kube-apiserver")).toContain(
      "v1.33.4",
    );
    expect(await client.stop()).toMatchObject({ refusedByAll: [], missing: [] });
  });

  test("refuses another encryption key, even after a destroy that has kept the old one, and a partial run", async () => {
    const before = await keyInUse();
    await lab.must(...pulumi("destroy", "--yes", "--exclude-protected"));
    await lab.must(...pulumi(...UP.slice(1), "--target", "**::credentials-service-account-key"));
    await lab.must(
      ...pulumi("config", "set", "--secret", "encryptionKey", randomBytes(32).toString("base64")),
    );
    const { status, output } = await controlPlane.up();
    expect(status).not.toBe(0);
    expect(output).toMatch(/the encryption key differs .* remove the setting encryptionKey/);
    expect(output).not.toContain("unhandled exception");
    expect(await keyInUse()).toBe(before);
  });
});
