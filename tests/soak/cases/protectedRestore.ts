import type { Backups } from "../../e2e/harness/backups.ts";
import { Cluster, controllers } from "../../e2e/harness/cluster.ts";
import type { Lab } from "../../e2e/harness/lab.ts";
import { mustType, typeBlocks } from "../../e2e/harness/typePage.ts";

const HOSTS = controllers(3);
const VM = "zones/us-west1-a/instances/controller-0";
const BOOT_DISK = "zones/us-west1-a/disks/controller-0";

/** Restores a protected cluster on which one boot disk was grown by hand. It ends healthy, and protected. */
export function testRestoreWithGrownBootDisk(lab: Lab, backups: Backups): void {
  const cluster = new Cluster(lab);

  test.each([
    { deletionProtection: true, programs: ["gcloud", "pulumi"] },
    { deletionProtection: false, programs: ["gcloud"] },
  ])(
    "with deletionProtection $deletionProtection, the restore is refused before etcd stops, and works after the steps that it names",
    async ({ deletionProtection, programs }) => {
      await backups.put("key", "right");
      // The read makes every member apply the write.
      await backups.revision(HOSTS);
      const restore = `npx --no etcd-on-gce restore --stack prod ${await backups.save("controller-1")}\n`;
      await backups.put("key", "wrong");
      await lab.api("POST", `${BOOT_DISK}/resize`, { sizeGb: 30 });
      await lab.set({ deletionProtection: String(deletionProtection) });
      const pids = await cluster.pids(HOSTS);

      const { status, output } = await typeBlocks(lab.dir, [restore]);
      process.stderr.write(`\n$ ${restore}${output}\n`);
      expect(status).toBe(1);
      expect(output).toMatch(/nothing was changed.*controller-0 would be replaced, because .*size is 30, /s);
      expect(await cluster.pids(HOSTS)).toEqual(pids);
      expect(await backups.valueOf("key")).toBe("wrong");

      const steps = output.match(/(?<=^ {2})(gcloud|pulumi) .*/gm) ?? [];
      expect(steps.map((step) => step.split(" ")[0])).toEqual(programs);
      for (const step of steps) await mustType(lab.dir, [step]);
      lab.allowsOverlappingStops("a restore stops every member");
      await mustType(lab.dir, [restore]);

      expect(await backups.valueOf("key")).toBe("right");
      expect(await lab.api("GET", BOOT_DISK)).toMatchObject({ sizeGb: "20" });
      expect(await lab.api("GET", VM)).toMatchObject({ deletionProtection });
      if (!deletionProtection) await lab.mustUp({ deletionProtection: "true" });
      await cluster.expectMembers(3);
    },
    1_200_000,
  );
}
