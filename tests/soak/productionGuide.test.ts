import { parse } from "yaml";
import { nextCommands } from "../cannedGoogle/backups.ts";
import { Backups } from "../e2e/harness/backups.ts";
import { Cluster } from "../e2e/harness/cluster.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { bootAsProduction, prepareLikeInit } from "../e2e/harness/production.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { mustType, typeBlocks } from "../e2e/harness/typePage.ts";
import { manualBlock } from "../manual/blocks.ts";
import { Scene } from "../unit/cli/init/scene.ts";

// Follows docs/operate/production.md on a real cluster. tests/unit/docs/production.test.ts runs its `init` commands,
// which need more of Google Cloud than the lab has.

const ZONE = "zones/us-west1-a";
const NODE = "control-plane-0";
const VALUES = {
  NODE,
  NODE_PROJECT: "etcd-lab",
  NODE_ZONE: "us-west1-a",
};

const lab = new Lab();
const backups = new Backups(lab);
const type = (...blocks: string[]) => mustType(lab.dir, blocks, VALUES);

beforeAll(async () => {
  await bootAsProduction(lab, backups);
  await lab.unset("apiServerSourceRanges");
  await prepareLikeInit(lab);
});
afterAll(() => lab.down());

/** Creates a VM in the cluster's subnet, and returns the PID through which to enter it. */
async function createNode(networkIP: string): Promise<string> {
  const sourceImage = "projects/debian-cloud/global/images/family/debian-12";
  const created = await lab.api("POST", `${ZONE}/instances`, {
    name: NODE,
    machineType: `${ZONE}/machineTypes/e2-small`,
    disks: [{ boot: true, autoDelete: true, initializeParams: { sourceImage } }],
    networkInterfaces: [
      { subnetwork: "projects/etcd-lab/regions/us-west1/subnetworks/kubernetes", networkIP },
    ],
  });
  expect(created).not.toHaveProperty("error");
  await lab.onHost(NODE, "sh", "-c", "until systemctl is-active --quiet multi-user.target; do sleep 1; done");
  return (await lab.pathOn(NODE, "")).replace(/\D/g, "");
}

test("the commands after Next: create the cluster, verify it and test its first backup", async () => {
  const output = await type(`{\n${manualBlock("create-prod")}} <<<10.240.0.32/28\n`);
  expect(output).not.toMatch(/warning: .*backup/);
  expect(output).toMatch(/started, controller-2.*^Everything .*is as declared.*^Test restore: +succeeded$/ms);
  expect(await new Cluster(lab).versions(["controller-0"])).toEqual([RECOMMENDED]);
});

test("in the rehearsal, status leads from a stopped VM to a healthy cluster, and the restore works", async () => {
  const { output } = await typeBlocks(lab.dir, [manualBlock("rehearse-outage")], { ZONE: "us-west1-b" });
  expect(output).toContain("The cluster accepts writes. 2 of 3 members are healthy.");
  await type(`${/^Next:\s+(.*)/m.exec(output)?.[1]}\n`);
  await type(`for _ in {1..30}; do npx --no etcd-on-gce status --stack prod && exit; sleep 2; done; false\n`);
  lab.allowsOverlappingStops("a restore stops every member");
  expect(await type(manualBlock("rehearse-restore"))).toMatch(/^Restored/m);
});

test("a preview is then empty", async () => {
  await lab.must("pulumi", "preview", "--expect-no-changes");
});

test("a node in the API servers' range gets the files, and finds every member healthy", async () => {
  const pid = await createNode("10.240.0.32");
  // The lab's gcloud has no `compute ssh`, so this function runs the command on the node.
  const login = `compute ssh ${NODE} --project=etcd-lab --zone=us-west1-a --tunnel-through-iap -- -T`;
  const gcloud = `gcloud() { [[ $* == "${login} "* ]] && nsenter -t ${pid} -m -u -i -n -p -- sh -c "\${*:9}"; }\n`;
  await type(gcloud, manualBlock("copy-through-iap"));
  const answers = await lab.onHost(NODE, "bash", "-c", manualBlock("check-from-node"));
  expect(answers).toBe(manualBlock("healthy-from-node").trimEnd());
});

describe("starting over by replace-member.md, after the rehearsal", () => {
  const STACK = { STACK: "prod" };
  const setting = (name: string) => parse(lab.settings()).config[`etcd-on-gce:${name}`];
  const destroy = () =>
    mustType(
      lab.dir,
      [manualBlock("destroy-stack").replace("destroy", "destroy --yes --skip-preview")],
      STACK,
    );
  let offers: string;

  /** The command that `init` offers after these words, to someone who has not cleaned the stack's file up. */
  const offered = (words: string) => `${new RegExp(`${words}.*?run \`(.*?)\``).exec(offers)?.[1]}\n`;

  beforeAll(async () => {
    await backups.put("key", "before starting over");
    await backups.save("controller-0");
    await lab.api("DELETE", `${ZONE}/instances/${NODE}`);
    await type(manualBlock("apply-unprotected"));
    lab.allowsOverlappingStops("destroy stops every member");
    await destroy();
    // One member is enough from here on, and is created sooner.
    await lab.set({ controllerCount: "1" });
    const scene = (await new Scene().switchTo("prod").deploy()).set({ restoreFrom: setting("restoreFrom") });
    offers = (await Object.assign(scene, { resources: 0 }).plan()).next ?? "";
  });

  test("with restoreFrom left over, each way that init offers works", async () => {
    const leftOver = lab.settings();
    const output = await type(`${nextCommands(offers).find((command) => command.includes("restore"))}\n`);
    expect(output).not.toContain("unfinished");
    expect(await backups.valueOf("key")).toBe("before starting over");
    await destroy();

    lab.putSettings(leftOver);
    expect(await type(offered("To start from that backup"))).toMatch(/^Restored/m);
    await destroy();

    lab.putSettings(leftOver);
    expect(await type(offered("To start with an empty cluster"))).toMatch(/started, controller-0/);
    await destroy();
    lab.putSettings(leftOver);
  });

  test("the page's block leads to a protected cluster, without a restore", async () => {
    // This stack has no alerts, and the lab cannot run `init`.
    const block = manualBlock("start-over")
      .replace(/.*:alerts true &&\n/, "")
      .replace(/npx .* init .*/, "pulumi up --stack prod");
    expect(await mustType(lab.dir, [block], STACK)).toMatch(/started, controller-0/);
    expect(setting("restoreFrom")).toBeUndefined();
    expect(await lab.api("GET", `${ZONE}/instances/controller-0`)).toMatchObject({
      deletionProtection: true,
    });
  });
});
