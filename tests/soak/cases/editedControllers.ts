import { join } from "node:path";
import { Cluster, controllers } from "../../e2e/harness/cluster.ts";
import type { Lab } from "../../e2e/harness/lab.ts";

const HOSTS = controllers(3);

/**
 * What administrators and custom images commonly change on a controller. The cases need a healthy cluster of three with
 * etcd 3.5 or later, and leave etcdctl's variables in /etc/environment.
 */
export function testEditedControllers(lab: Lab): void {
  const cluster = new Cluster(lab);
  const onEachHost = (script: string) =>
    Promise.all(HOSTS.map((host) => lab.onHost(host, "sh", "-ec", script)));

  test("a greeting in .bashrc and etcdctl's variables in /etc/environment change nothing", async () => {
    const [{ memberList }, pids] = [await lab.outputs(), await cluster.pids(HOSTS)];
    await onEachHost(`sed -i '1i echo Welcome; printf cafe' /home/*/.bashrc
echo ETCDCTL_CACERT=/etc/etcd/ca.pem >>/etc/environment
echo 'session required pam_env.so readenv=1' >>/etc/pam.d/sudo`);
    const login = await lab.must("tool", "ssh", "controller-0", "sudo", "printenv", "ETCDCTL_CACERT");
    expect(login.stdout).toBe("Welcome\ncafe/etc/etcd/ca.pem");

    await lab.must("tool", "status");
    await lab.must("tool", "etcdctl", "put", "key", "value");
    // The command verifies the snapshot's checksum.
    await lab.must("tool", "backup", "--output", join(lab.dir, "snapshot.db"));
    await lab.mustUp({}, "--replace", "**::member-*-install");
    expect([(await lab.outputs()).memberList, await cluster.pids(HOSTS)]).toEqual([memberList, pids]);
    await cluster.expectAsDeclared();

    // The greeting stays in Pulumi's state, as part of the phases' output.
    await onEachHost("sed -i 1d /home/*/.bashrc");
    await lab.mustUp();
  });

  test("verify's fix repairs a database that `sudo etcdutl defrag` has left to root", async () => {
    const defrag =
      "systemctl stop etcd; etcdutl defrag --data-dir /var/lib/etcd; systemctl start --no-block etcd";
    await lab.onHost("controller-1", "sh", "-ec", defrag);
    expect(await lab.onHost("controller-1", "stat", "-c", "%U", "/var/lib/etcd/member/snap/db")).toBe("root");
    expect((await lab.run("verify")).output).toContain("--replace '**::member-1-install'");
    await lab.mustUp({}, "--replace", "**::member-1-install");
    await cluster.expectMembers(3);
  });

  test("a mount unit without the file system check is updated without a restart", async () => {
    await onEachHost("sed -i /fsck/d /etc/systemd/system/mnt-disks-etcd.mount; systemctl daemon-reload");
    const pids = await cluster.pids(HOSTS);
    await lab.mustUp({}, "--replace", "**::member-*-install");
    for (const wants of await onEachHost("systemctl show mnt-disks-etcd.mount --property Wants"))
      expect(wants).toContain("systemd-fsck@");
    expect(await cluster.pids(HOSTS)).toEqual(pids);
  });
}
