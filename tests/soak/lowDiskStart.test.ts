import { Cluster } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { needsRelease, RECOMMENDED } from "../e2e/harness/recommended.ts";

// The start guard writes two things into etcd's environment. Every first `up` and join tests the permit. This tests the
// other, which turns off defragmentation at startup when the disk has no room for a copy of the database.

const DISK = "/mnt/disks/etcd";
const lab = new Lab();
const cluster = new Cluster(lab);

needsRelease("3.7.5");
beforeAll(() => lab.boot());
afterAll(() => lab.down());

test.each(["3.4.23", "3.5.37", RECOMMENDED, "3.7.5"])(
  "etcd %s starts on a nearly full data disk",
  async (etcdVersion) => {
    await lab.mustUp({ etcdVersion, controllerCount: "1" });
    // The guard compares the size of the data directory with the free space, which will be 100 MiB.
    await lab.onHost("controller-0", "fallocate", "-l", "300M", "/var/lib/etcd/large");
    const most = `$(($(df --output=avail -B1 ${DISK} | tail -n1) - 104857600))`;
    await lab.onHost("controller-0", "bash", "-c", `fallocate -l ${most} ${DISK}/taken`);
    await lab.onHost("controller-0", "systemctl", "restart", "--no-block", "etcd");
    try {
      await lab.onHost(
        "controller-0",
        "sh",
        "-c",
        "until grep -qs DEFRAG /run/etcd-node/start.env; do sleep 0.2; done",
      );
      await untilWell(lab, "controller-0");
      expect(await cluster.flags("controller-0")).toContain("ETCD_BOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES=");
    } finally {
      await lab.must("pulumi", "destroy", "--yes", "--skip-preview", "--non-interactive");
    }
  },
);
