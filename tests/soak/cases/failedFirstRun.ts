import type { Lab } from "../../e2e/harness/lab.ts";
import { commentOnPreview } from "../../e2e/harness/pullRequest.ts";
import { mustType } from "../../e2e/harness/typePage.ts";
import { manualBlock } from "../../manual/blocks.ts";

const zonesOf = (letters: string) =>
  Object.fromEntries([...letters].map((letter, index) => [`zones[${index}]`, `us-west1-${letter}`]));

/** Follows the advice after a stockout has stopped a protected stack's first run. It needs and leaves an empty stack. */
export function testFailedFirstRun(lab: Lab): void {
  let settings: string;

  beforeAll(async () => {
    settings = lab.settings();
    await lab.must("stockout", "us-west1-c");
  });
  afterAll(async () => {
    await lab.must("restock", "us-west1-c");
    lab.putSettings(settings);
  });

  async function failFirstRun(): Promise<void> {
    lab.putSettings(settings);
    expect(await lab.upRefused({ deletionProtection: "true" })).toContain("does not have enough resources");
  }

  /** Asks for other zones, gives the consent that the refusal asks for, and returns its other commands. */
  async function commandsForZones(letters: string): Promise<string[]> {
    const refusal = await lab.upRefused(zonesOf(letters));
    await lab.set({ acceptDataLoss: /acceptDataLoss (\w{16})/.exec(refusal)?.[1] ?? "" });
    return [...new Set(refusal.match(/(?<=^ +)(gcloud compute|pulumi state|pulumi up) .*/gm))];
  }

  /** @param letters the zone of each VM that exists. */
  async function destroy(letters: string): Promise<void> {
    for (const [index, letter] of [...letters].entries()) {
      const vm = { CONTROLLER: `controller-${index}`, ZONE: `us-west1-${letter}` };
      await mustType(lab.dir, [manualBlock("unprotect-vm")], vm);
    }
    await mustType(lab.dir, [manualBlock("unprotect-state")]);
    await lab.must("pulumi", "destroy", "--refresh", "--yes", "--skip-preview", "--non-interactive");
  }

  test("the documented commands delete it", async () => {
    await failFirstRun();
    await destroy("ab");
    expect(await lab.api("GET", "zones/us-west1-c/disks/controller-2-etcd-data")).toMatchObject({
      error: { code: 404 },
    });
  });

  test("the refusal's commands move a data disk that has no VM", async () => {
    await failFirstRun();
    const commands = await commandsForZones("ab");
    expect(commands).toEqual([expect.stringContaining("pulumi state unprotect --all")]);
    await mustType(lab.dir, [commands.join(" && ")]);
    expect(await lab.mustUp()).toContain("memberList");
  });

  test("the guard's command ends the failures after a VM has been tainted", async () => {
    const [urn = ""] = /urn:[^"]*:Instance::controller-1/.exec(await lab.plainState()) ?? [];
    await lab.must("pulumi", "state", "taint", "--yes", urn);
    const [, comment] = await commentOnPreview(lab);
    expect(comment).toMatch(/tainted.*controller-1.*`pulumi state untaint --all`/s);
    await lab.must("pulumi", "state", "untaint", "--all", "--yes");
    expect((await commentOnPreview(lab))[0]).toBe(0);
    await destroy("aba");
  });

  test("the refusal's commands move protected VMs, which are protected again afterwards", async () => {
    await failFirstRun();
    await mustType(lab.dir, [(await commandsForZones("ba")).join(" && ")]);
    expect(await lab.api("GET", "zones/us-west1-b/instances/controller-0")).toMatchObject({
      deletionProtection: true,
    });
    await destroy("bab");
  });
}
