import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parse, stringify } from "yaml";
import { mirrorSums } from "../../lab/commands/shared/mirrorSums.ts";
import { tokenOf } from "../../lab/storage/token.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { installInto } from "../installed.ts";
import { expectExit, onLaptop, ROOT } from "./harness/laptop.ts";

// Runs the unmodified `etcd-on-gce selftest` in the lab. Set SELFTEST_REPORT to a file name to keep the report.

const HOUR_MS = 3_600_000;
const lab = new Lab();
const home = mkdtempSync(join(tmpdir(), "etcd-selftest-"));
const settingsFile = join(home, "settings.yaml");

beforeAll(async () => {
  await lab.must("build", "storage");
  await lab.boot();
  const { config } = parse(readFileSync(join(ROOT, "Pulumi.lab.yaml"), "utf8"));
  config["etcd-on-gce:sshReach"] = "iap";
  config["etcd-on-gce:zones"] = ["us-west1-a", "us-west1-b", "us-west1-c"];
  config["etcd-on-gce:etcdVersion"] = "3.5.37";
  config["etcd-on-gce:etcdSha256"] = mirrorSums().get("3.5.37");
  writeFileSync(settingsFile, stringify({ config }));
  // These belong to someone else, and must survive every clean-up.
  await lab.api("POST", "global/networks", { name: "st-production", autoCreateSubnetworks: false });
  mkdirSync(join(lab.dir, "buckets/etcd-selftest-notes"), { recursive: true });
});

afterAll(async () => {
  await lab.down();
  rmSync(home, { recursive: true });
});

/** Starts a selftest whose folder goes into a new directory. */
function start(project = ROOT, settings = settingsFile, moreFlags = "") {
  const dir = mkdtempSync(join(home, "run-"));
  const flags = `--project etcd-lab --settings ${settings} ${moreFlags} --upgrade-to 3.6.18 --upgrade-sha256 ${mirrorSums().get("3.6.18")}`;
  const bin = join(project, project === ROOT ? "cli/bin.js" : "node_modules/etcd-on-gce/cli/bin.js");
  const child = onLaptop(lab, project, `exec node ${bin} selftest ${flags} --cwd ${dir} --yes`);
  const folder = () => join(dir, readdirSync(dir)[0] ?? "");
  let printed = "";
  child.all?.on("data", (text) => {
    printed += text;
    // The selftest deletes its state when it ends, so search it at every step.
    lab.secrets.watch(join(folder(), "stack/state"));
    lab.secrets.look();
  });
  const until = async (isThere: () => boolean | Promise<boolean>) => {
    while (!(await isThere())) {
      if (child.nodeChildProcess.exitCode !== null)
        throw new Error(`the selftest has already exited:\n${printed}`);
      await sleep(300);
    }
  };
  return { child, until, folder, shows: (text: string) => until(() => printed.includes(text)) };
}

/** Every resource and bucket in the lab, read from the lab's own files. */
function everything(): string[] {
  const { resources } = JSON.parse(readFileSync(join(lab.dir, "api-state.json"), "utf8"));
  const paths = Object.keys(resources).filter((path) => path.startsWith("projects/"));
  const buckets = readdirSync(join(lab.dir, "buckets"), { withFileTypes: true }).filter((one) =>
    one.isDirectory(),
  );
  return [...paths.filter((path) => !path.includes("/operations/")), ...buckets.map(({ name }) => name)];
}

function expectCleanedUp(folder: string): void {
  expect(everything()).toEqual(["projects/etcd-lab/global/networks/st-production", "etcd-selftest-notes"]);
  expect(readdirSync(folder).sort()).toEqual([".gitignore", "report.md", "selftest.log"]);
}

test(
  "every step passes, and nothing is left",
  async () => {
    const { child, folder, shows } = start();
    await shows("damage the data, and restore");
    const restoreBeganAt = Date.now();
    lab.allowsOverlappingStops(
      "the restore and the destroy stop all members",
      ({ at }) => at > restoreBeganAt,
    );
    const { exitCode, stdout, all } = await child;
    if (process.env.SELFTEST_REPORT) writeFileSync(process.env.SELFTEST_REPORT, `${stdout}\n`);

    expectExit({ exitCode, all }, 0);
    expect(stdout.match(/^\| \d+ \| .* \| passed/gm)).toHaveLength(16);
    expect(stdout).toMatch(/quiet for this cluster, and fire for a silent one/);
    expect(stdout.match(/^\| \S+-controller-\d \| [\d.]+ ms \| \d+ \|$/gm)).toHaveLength(3);
    expect(readFileSync(join(folder(), "report.md"), "utf8")).toBe(`${stdout}\n`);
    expect(stdout).not.toContain("etcd-lab");
    expect(readFileSync(join(folder(), "selftest.log"), "utf8")).not.toContain("PRIVATE KEY");
    expectCleanedUp(folder());
  },
  HOUR_MS,
);

test(
  "after a failed step and a failed clean-up, the state is kept and the printed command finishes the job",
  async () => {
    lab.allowsOverlappingStops("the cluster is never complete, and is destroyed");
    await lab.must("stockout", "us-west1-c");
    const { child, until, folder } = start();
    const network = () => everything().find((path) => path.endsWith("-kubernetes-the-hard-way"));
    await until(() => network() !== undefined);
    // Google does not delete a network that has someone else's rule in it.
    const rule = { name: "not-ours", network: network(), allowed: [{ IPProtocol: "icmp" }] };
    await lab.api("POST", "global/firewalls", { ...rule, sourceRanges: ["10.0.0.0/8"] });
    const { exitCode, stdout, stderr, all } = await child;
    await lab.must("restock", "us-west1-c");

    expectExit({ exitCode, all }, 3);
    expect(stdout).toContain("| 1 | Create the cluster | **failed**");
    expect(stdout).toContain("| 2 | Run `status` and `verify` | not run");
    expect(stdout).toContain("'projects/PROJECT/zones/us-west1-c' does not have enough resources");
    expect(stdout).toContain("| 16 | Check that nothing is left | **failed**");
    expect(stdout).not.toMatch(new RegExp(`etcd-lab|${home}`));
    expect(everything()).toContain("projects/etcd-lab/global/firewalls/not-ours");
    expect(existsSync(join(folder(), "stack/state"))).toBe(true);

    await lab.api("DELETE", "global/firewalls/not-ours");
    const again = await onLaptop(lab, ROOT, `${stderr.split("\n").at(-1)} --yes`);
    expectExit(again, 0);
    expectCleanedUp(folder());
  },
  HOUR_MS,
);

test(
  "from an installed package, Ctrl-C while the VMs are being created cleans up",
  async () => {
    lab.allowsOverlappingStops("the cluster is never complete, and is destroyed");
    const project = mkdtempSync(join(home, "project-"));
    installInto(project);
    const { child, until, folder } = start(project);
    await until(() => everything().some((path) => path.includes("/instances/")));
    // The terminal signals the whole process group, and npm then repeats the signal.
    process.kill(-Number(child.pid), "SIGINT");
    await sleep(50);
    child.kill("SIGINT");
    const { exitCode, stdout, all } = await child;

    expectExit({ exitCode, all }, 130);
    expect(stdout).toContain("| 1 | Create the cluster | interrupted");
    expect(stdout).toContain("| 16 | Check that nothing is left | passed");
    expectCleanedUp(folder());
  },
  HOUR_MS,
);

test("the stack file of a real cluster with OS Login in a shared subnet is refused, even with --force", async () => {
  const subnetwork = "projects/etcd-lab/regions/us-west1/subnetworks/shared";
  const email = "etcd-ssh@etcd-lab.iam.gserviceaccount.com";
  const network = "global/networks/st-production";
  await lab.api("POST", "regions/us-west1/subnetworks", {
    name: "shared",
    network,
    ipCidrRange: "10.240.0.0/24",
  });
  const address = { name: "controller-0", addressType: "INTERNAL", address: "10.240.0.10", subnetwork };
  await lab.api("POST", "regions/us-west1/addresses", address);
  const post = (path: string, body: object) => {
    const headers = [
      `Authorization: Bearer ${tokenOf({ email, scopes: [] })}`,
      "Content-Type: application/json",
    ];
    const request = [...headers.flatMap((header) => ["-H", header]), "-d", JSON.stringify(body)];
    return lab.inNetwork(["curl", "-fsS", ...request, `http://127.0.0.1:8700/${path}`]);
  };
  await post("iam/v1/projects/etcd-lab/serviceAccounts", { accountId: "etcd-ssh" });
  await post(`oslogin/v1/users/${email}:importSshPublicKey`, { key: "ssh-ed25519 AAAA" });
  const { config } = parse(readFileSync(settingsFile, "utf8"));
  const real = { "etcd-on-gce:subnetwork": subnetwork, "etcd-on-gce:osLoginServiceAccount": email };
  const file = join(home, "Pulumi.prod.yaml");
  writeFileSync(file, stringify({ config: { ...config, ...real } }));
  const before = everything();

  const { exitCode, stderr, all } = await start(ROOT, file, "--force").child;

  expectExit({ exitCode, all }, 2);
  expect(stderr).toContain(`${email} already has an SSH key`);
  expect(stderr).toContain("10.240.0.10, which is reserved for controller-0");
  expect(everything()).toEqual(before);
});
