import { Cluster, controllers, etcdctlFor } from "../../e2e/harness/cluster.ts";
import { untilPeersAreReconnected, untilWell } from "../../e2e/harness/faults.ts";
import type { Lab } from "../../e2e/harness/lab.ts";

const VICTIM = "controller-1";

/** systemd restarts etcd until the cause of its failure is gone. The cases need and leave a healthy cluster of three. */
export function testComingBack(lab: Lab): void {
  const cluster = new Cluster(lab);

  async function show(property: string): Promise<string> {
    return lab.onHost(VICTIM, "systemctl", "show", "etcd", "-p", property, "--value");
  }

  async function expectWhole(): Promise<void> {
    await untilWell(lab, VICTIM);
    // `verify` fails for repeated crashes until they are acknowledged.
    await lab.onHost(VICTIM, "systemctl", "reset-failed", "etcd");
    await cluster.expectMembers(3);
    await cluster.expectAsDeclared();
  }

  /** Waits until systemd has restarted etcd `times` times without success. That must not make it give up. */
  async function untilStartedInVain(times: number): Promise<void> {
    const before = Number(await show("NRestarts"));
    for (let waited = 0; Number(await show("NRestarts")) < before + times; waited++) {
      if (waited > 150)
        throw new Error(`etcd was started ${await show("NRestarts")} times: ${await show("ActiveState")}`);
      await new Promise((resolve) => setTimeout(resolve, 1000));
    }
  }

  beforeEach(() => untilPeersAreReconnected(lab, controllers(3)));

  test("etcd recovers after its disk was full for a long time", async () => {
    await lab.must("fill", VICTIM);
    // Write more than the preallocated WAL file can hold.
    const put = `head -c 1000000 /dev/urandom | base64 -w0 | ${etcdctlFor()} put big >/dev/null`;
    await lab.onHost("controller-0", "bash", "-c", `for i in $(seq 100); do ${put}; done`);
    await untilStartedInVain(12);
    const { findings } = JSON.parse((await lab.run("tool", "verify", "--format=json")).stdout);
    expect(findings).toContainEqual(expect.objectContaining({ where: VICTIM, isReminder: false }));
    await lab.must("unfill", VICTIM);
    await expectWhole();
  });

  test("etcd recovers once its key is readable again", async () => {
    const key = "/etc/etcd/pki/current/kubernetes-key.pem";
    await lab.onHost(VICTIM, "sh", "-c", `chmod 0600 ${key}; kill -9 $(pidof etcd)`);
    await untilStartedInVain(12);
    await lab.onHost(VICTIM, "chmod", "0640", key);
    await expectWhole();
  });

  test("etcd recovers after a long partition from its peers", async () => {
    await lab.must("partition", VICTIM, "peer");
    await lab.onHost(VICTIM, "sh", "-c", "kill -9 $(pidof etcd)");
    await new Promise((resolve) => setTimeout(resolve, 30_000));
    await lab.must("heal", VICTIM);
    await expectWhole();
  });

  test("etcd does not start without its data: systemd stops retrying, and verify names the cause", async () => {
    const before = Number(await show("NRestarts"));
    await lab.must("wipe", VICTIM);
    await new Promise((resolve) => setTimeout(resolve, 20_000));
    expect([await show("ActiveState"), await show("Result")]).toEqual(["inactive", "exec-condition"]);
    expect(Number(await show("NRestarts")) - before).toBeLessThanOrEqual(1);
    const { output } = await lab.run("verify");
    expect(output).toMatch(/controller-1 has no data\.\n.*--replace '\*\*::member-1-converge'/);
    await lab.mustUp({}, "--replace", "**::member-1-converge");
    await expectWhole();
  });
}
