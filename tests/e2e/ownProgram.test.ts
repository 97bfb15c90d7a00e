import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { transformSync } from "@swc/core";
import { installInto } from "../installed.ts";
import { manualBlock } from "../manual/blocks.ts";
import { Backups } from "./harness/backups.ts";
import { Lab, UP } from "./harness/lab.ts";
import { allowSshOnlyThroughIap } from "./harness/outsideVpc.ts";
import { sumOf } from "./harness/releasedProgram.ts";

// The package and its command-line tool, installed outside the checkout. The program has two clusters: `etcd` is the
// manual's smallest program, which sets only etcdVersion, deployed as if from a laptop, and `green` uses an existing subnet.

const lab = new Lab();
const backups = new Backups(lab);
const program = join(lab.dir, "own-program");
const SUBNET = "projects/etcd-lab/regions/us-west1/subnetworks/shared";
const fromMirror = (etcdVersion: string) => ({
  etcdDownloadBaseUrl: "http://10.240.0.1:8701/etcd",
  etcdVersion,
  ...sumOf(etcdVersion),
});
const preview = (...flags: string[]) =>
  lab.run("pulumi", "preview", "-C", program, "--non-interactive", ...flags);

/** Runs the installed tool on the cluster `green`, and returns what it prints. */
async function tool(exitCode: number, command: string, ...args: string[]): Promise<string> {
  const { status, output } = await lab.run("tool", command, "-C", program, "--cluster", "green", ...args);
  expect({ status, output }).toEqual({ status: exitCode, output });
  return output;
}

/** The manual's smallest program, changed only to use the release in the lab's mirror. */
function smallestProgram(): string {
  const snippet = manualBlock("smallest-program");
  return snippet.replace(/etcdVersion: "[\d.]+"/, `...${JSON.stringify(fromMirror("3.6.18"))}`);
}

function writeProgram(accountId: string): void {
  const green = {
    ...fromMirror("3.5.37"),
    controllerCount: 1,
    namePrefix: "green",
    subnetwork: SUBNET,
    subnetCidr: "10.240.0.32/27",
    sshReach: "internal",
    // The `ssh` and `etcdctl` commands connect through IAP.
    sshSourceRanges: ["10.240.0.1/32", "35.235.240.0/20"],
    backupBucket: backups.bucket,
  };
  const source = `${smallestProgram()}
const gcp = require("@pulumi/gcp");
const pulumi = require("@pulumi/pulumi");
const account = new gcp.serviceaccount.Account("${accountId}", { accountId: "${accountId}" });
export const green = new EtcdCluster("green", {
  ...${JSON.stringify(green)},
  restoreFrom: new pulumi.Config().get("restoreFrom"),
  serviceAccountEmail: account.uniqueId.apply(() => account.email),
}).outputs();
`;
  const { code } = transformSync(source, {
    jsc: { parser: { syntax: "typescript" }, target: "es2022" },
    module: { type: "commonjs" },
  });
  writeFileSync(join(program, "index.js"), code);
}

beforeAll(async () => {
  await backups.boot();
  await allowSshOnlyThroughIap(lab, ["10.240.0.10", "10.240.0.11", "10.240.0.12"]);
  writeFileSync(
    join(lab.dir, `${backups.bucket}.roles`),
    "first-account@etcd-lab.iam.gserviceaccount.com objectCreator",
  );
  await lab.api("POST", "global/networks", { name: "shared", autoCreateSubnetworks: false });
  const subnet = { name: "shared", network: "global/networks/shared", ipCidrRange: "10.240.0.0/24" };
  await lab.api("POST", "regions/us-west1/subnetworks", subnet);
  mkdirSync(program);
  installInto(program);
  writeFileSync(join(program, "Pulumi.yaml"), "name: own-program\nmain: index.js\nruntime: nodejs\n");
  writeFileSync(
    join(program, "Pulumi.lab.yaml"),
    readFileSync(join(import.meta.dirname, "../../examples/own-program/Pulumi.lab.yaml")),
  );
  writeProgram("first-account");
});
afterAll(() => lab.down());

test("the first preview shows the VMs, though their account is unknown, and does not warn about SSH", async () => {
  const first = await preview();
  expect(first).toMatchObject({
    status: 0,
    output: expect.stringContaining("Instance green-controller-0 create"),
  });
  expect(first.output).not.toContain("sshReach is");
});

test("one up outputs both member lists, and the next has nothing to do", async () => {
  const { output } = await lab.must(...UP, "-C", program);
  for (const member of manualBlock("member-list").trim().split("\n")) expect(output).toContain(member);
  expect(output).toContain("started, green-controller-0, https://10.240.0.42:2380");
  expect(await lab.api("GET", "zones/us-west1-a/instances/green-controller-0")).toMatchObject({
    serviceAccounts: [{ email: "first-account@etcd-lab.iam.gserviceaccount.com" }],
  });
  const next = await preview("--expect-no-changes");
  expect(next).toMatchObject({ status: 0, output: expect.not.stringContaining("What this run does") });
});

test("the smallest program's cluster was deployed without a direct route to its SSH port", async () => {
  const connect = (address: string) =>
    lab.inNetwork(["bash", "-c", `: </dev/tcp/${address}/22`], { reject: false });
  expect((await connect("10.240.0.10")).stderr).toContain("Connection refused");
  expect((await connect("10.240.0.42")).exitCode).toBe(0);
});

describe("the installed command-line tool", () => {
  test("is the one that runs, not the checkout's", async () => {
    const compiled = join(program, "node_modules/etcd-on-gce/dist");
    renameSync(compiled, `${compiled}-hidden`);
    const output = await tool(2, "status").finally(() => renameSync(`${compiled}-hidden`, compiled));
    expect(output).toContain("Cannot find module");
  });

  test("asks which cluster is meant, and keeps the two apart", async () => {
    const { status, output } = await lab.run("tool", "status", "-C", program);
    expect([status, output]).toEqual([2, expect.stringMatching(/--cluster/)]);
    const fromReadme = await lab.must("tool", "status", "-C", program, "--cluster", "etcd");
    expect(fromReadme.stdout).toMatch(/^controller-2 /m);
    expect(fromReadme.stdout).toMatch(/^etcd version: +3\.6\.18$/m);
    expect(await tool(0, "status")).toMatch(/^green-controller-0 .* leader /m);
  });

  test("inspects the cluster with verify, ssh, etcdctl and logs", async () => {
    expect(await tool(0, "verify")).toContain("green-controller-0");
    expect(await tool(0, "ssh", "green-controller-0", "hostname")).toContain("green-controller-0");
    expect(await tool(0, "etcdctl", "put", "key", "in the backup")).toContain("OK");
    expect(await tool(0, "logs", "--since", "1h")).toContain("ready to serve client requests");
  });

  test("finds nothing to do with reboot and recover", async () => {
    expect(await tool(0, "reboot")).toContain("No controller");
    expect((await lab.must("tool", "recover", "-C", program)).output).toContain("no pending operations");
  });

  test("checks a preview with preview and guard", async () => {
    expect((await lab.must("tool", "preview", "-C", program)).stdout).toContain("nothing changes");
    const recorded = join(import.meta.dirname, "../previews/ca-swapped.json");
    const guard = await lab.run("tool", "guard", "-C", program, recorded);
    expect([guard.status, guard.stdout]).toEqual([1, expect.stringContaining("ca-swapped")]);
  });

  test("backs up, defragments and restores", async () => {
    const address = /^Saved (\S+)$/m.exec(await tool(0, "backup"))?.[1] ?? "no address";
    expect(await tool(0, "backup", "list")).toContain(address);
    await tool(0, "etcdctl", "put", "key", "after the backup");
    expect(await tool(0, "defrag", "--yes")).toContain("healthy again");
    await tool(0, "restore", address, "--yes");
    expect(await tool(0, "etcdctl", "get", "key")).toContain("in the backup");
  });
});

test("an unknown account is refused for an existing cluster", async () => {
  writeProgram("second-account");
  const { status, output } = await preview();
  expect(output).toContain("serviceAccountEmail: its value is unknown");
  expect(status).not.toBe(0);
});

test("another stack with the same names is refused before it creates anything", async () => {
  const output = await lab.upRefused();
  expect(output).toMatch(/- the VM controller-2\n.*set namePrefix/);
  expect(output).not.toMatch(/gcp:\S+ \S+ creat/);
});
