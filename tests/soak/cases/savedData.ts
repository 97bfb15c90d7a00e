import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Backups } from "../../e2e/harness/backups.ts";
import { controllers } from "../../e2e/harness/cluster.ts";
import { untilWell } from "../../e2e/harness/faults.ts";
import type { Lab } from "../../e2e/harness/lab.ts";

const MEMBER = "controller-0";
const OTHERS = ["controller-1", "controller-2"];
const DROP_IN = "/etc/systemd/system/etcd.service.d/zz-crash.conf";

/**
 * `backup --on MEMBER --output FILE` on a member that does not serve. The cases need a healthy cluster of three with a
 * backup bucket, and leave it healthy.
 */
export function savedDataCases(lab: Lab, backups: Backups): void {
  const onMember = (script: string) => lab.onHost(MEMBER, "sh", "-ec", script);
  const property = (name: string) => onMember(`systemctl show etcd --property ${name} --value`);
  const fileOf = (name: string) => join(lab.dir, `${name}.db`);

  /** Saves the member's data, and has etcd's own tool check the structure of the file. */
  async function expectCopy(name: string): Promise<void> {
    const { output } = await lab.must("tool", "backup", "--on", MEMBER, "--output", fileOf(name));
    expect(output).toMatch(/^warning: .* copy of its database file.* may lack the newest writes/m);
    const data = readFileSync(fileOf(name));
    expect(data.includes("before the outage")).toBe(true);
    writeFileSync(await lab.pathOn(MEMBER, "/root/copy.db"), data);
    await onMember(`cd "$(dirname "$(readlink -f /usr/local/bin/etcd)")"
tool=./etcdutl; [ -e $tool ] || tool=./etcdctl; $tool snapshot status /root/copy.db`);
  }

  test("the data of a member that hangs is saved, and its process is left alone", async () => {
    await backups.put("key", "before the outage");
    // The member may commit the write to its database file a moment after it has applied it.
    await onMember("until grep -qa 'before the outage' /var/lib/etcd/member/snap/db; do sleep 0.1; done");
    for (const host of OTHERS) await lab.must("power-off", host);
    const pid = await property("MainPID");
    await onMember(`kill -STOP ${pid}`);
    await expectCopy("hanging");
    expect(await onMember(`grep State /proc/${pid}/status`)).toContain("stopped");
    await onMember(`kill -CONT ${pid}`);
  });

  test("the data of a member that keeps crashing is saved", async () => {
    // Without a quorum, etcd never reports that it is ready, so systemd kills it after each start.
    await onMember(`printf '[Service]\\nTimeoutStartSec=2\\nKillSignal=SIGKILL\\nRestartSec=1\\n' >${DROP_IN}
systemctl daemon-reload; systemctl restart --no-block etcd
until [ "$(systemctl show etcd --property NRestarts --value)" -gt 0 ]; do sleep 0.5; done`);
    await expectCopy("crashing");
    await onMember(
      `systemctl stop etcd; rm ${DROP_IN}; systemctl daemon-reload; systemctl reset-failed etcd`,
    );
  });

  test("the command that is advised without a quorum saves the data of a member that has restarted", async () => {
    await onMember(`systemctl start --no-block etcd
until [ "$(systemctl show etcd --property SubState --value)" = start ]; do sleep 0.1; done`);
    const pid = await property("MainPID");
    const { status, output } = await lab.run("tool", "backup", "--output", fileOf("refused"));
    expect([status, output]).toEqual([1, expect.stringContaining(`--on ${MEMBER} --output`)]);
    await expectCopy("restarted");
    expect([await property("ActiveState"), await property("MainPID")]).toEqual(["activating", pid]);
  });

  test("that file can be restored", async () => {
    lab.allowsOverlappingStops("a restore stops every member");
    for (const host of OTHERS) await lab.must("reset", host);
    for (const host of controllers(3)) await untilWell(lab, host);
    await backups.put("key", "after the outage");
    await lab.must("tool", "restore", fileOf("restarted"), "--yes");
    expect(await backups.valueOf("key")).toBe("before the outage");
    await backups.revision(controllers(3));
  });
}
