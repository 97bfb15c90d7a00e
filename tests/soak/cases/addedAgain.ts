import { setTimeout as sleep } from "node:timers/promises";
import type { Backups } from "../../e2e/harness/backups.ts";
import { addressOf, Cluster, controllers } from "../../e2e/harness/cluster.ts";
import type { Lab } from "../../e2e/harness/lab.ts";
import { mustType } from "../../e2e/harness/typePage.ts";
import { manualBlock } from "../../manual/blocks.ts";

const HOSTS = controllers(3);
const DISK = "/mnt/disks/etcd";
const SELECT = manualBlock("select-member");
const LOST_DATA = manualBlock("rejoin");

/** Removes a member with etcdctl and adds it again with the same peer URL, while its old data stays on the disk. */
export function testMemberAddedAgain(lab: Lab, backups: Backups): void {
  const cluster = new Cluster(lab);

  /** etcd refuses a membership change until its members have been connected for five seconds. */
  async function changeMembers(...args: string[]): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const { status, output } = await lab.run("etcdctl", "@controller-1", "member", ...args);
      if (status === 0) return;
      if (attempt === 20 || !output.includes("unhealthy cluster")) throw new Error(output);
      await sleep(1000);
    }
  }

  /** If the path matches several archives, this takes the last, which is the newest. */
  const inodeOf = (host: string, path: string) =>
    lab.onHost(host, "sh", "-c", `stat --format=%i ${DISK}/${path}/member | tail -n 1`);

  test.each([
    { index: 2, flags: [] },
    { index: 0, flags: ["--learner"] },
  ])(
    "the guide's command lets controller-$index rejoin after `member add` with $flags, and archives its old data",
    async ({ index, flags }) => {
      const host = `controller-${index}`;
      const others = HOSTS.filter((each) => each !== host);
      const [pids, oldData] = [await cluster.pids(others), await inodeOf(host, "data")];
      const { [host]: oldId = "", ...otherIds } = await cluster.memberIds();
      await changeMembers("remove", oldId);
      await changeMembers("add", host, `--peer-urls=https://${addressOf(host)}:2380`, ...flags);

      await mustType(lab.dir, [SELECT, LOST_DATA], { N: String(index) });

      await cluster.expectMembers(3);
      await backups.revision(HOSTS);
      expect(await cluster.memberIds()).toMatchObject(otherIds);
      expect(await cluster.pids(others)).toEqual(pids);
      expect(await inodeOf(host, "archive-*")).toBe(oldData);
      await backups.retryFailed(HOSTS);
      await cluster.expectAsDeclared();
    },
    1_200_000,
  );
}
