import { Cluster, controllers } from "../../e2e/harness/cluster.ts";
import { untilWell } from "../../e2e/harness/faults.ts";
import type { Lab } from "../../e2e/harness/lab.ts";

const INSTANCE = "zones/us-west1-a/instances/controller-0";
/** Pulumi's source address when it connects to a host's external address. */
const ENGINE = "192.0.2.1/32";

interface Instance {
  readonly status: string;
  readonly networkInterfaces: { readonly accessConfigs?: { readonly natIP?: string }[] }[];
}

/** Gives a healthy cluster of three external addresses, and takes them away again. */
export function testExternalAddresses(lab: Lab): void {
  const cluster = new Cluster(lab);
  const instance = async () => (await lab.api("GET", INSTANCE)) as Instance;
  const natIp = async () => (await instance()).networkInterfaces[0]?.accessConfigs?.[0]?.natIP;
  /** Whether sshd responds at an address, as seen from where Pulumi runs. */
  async function answers(address: string): Promise<boolean> {
    const dial = `exec 3<>/dev/tcp/${address}/22 && head -c 4 <&3`;
    return (await lab.inNetwork(["timeout", "5", "bash", "-c", dial], { reject: false })).stdout === "SSH-";
  }

  test("an existing cluster gets external addresses, and no member restarts", async () => {
    const before = await cluster.pids(controllers(3));
    await lab.mustUp({ sshReach: "external", "sshSourceRanges[0]": ENGINE });
    await cluster.expectMembers(3);
    expect(await cluster.pids(controllers(3))).toEqual(before);
    expect(await answers((await natIp()) ?? "")).toBe(true);
  });

  test("the firewall blocks Pulumi when its source address is outside the allowed range", async () => {
    await lab.api("PATCH", "global/firewalls/kubernetes-the-hard-way-ssh", {
      sourceRanges: ["10.240.0.0/24"],
    });
    expect(await answers((await natIp()) ?? "")).toBe(false);
    expect(await answers("10.240.0.10")).toBe(true);
    await lab.mustUp({}, "--refresh");
    expect(await answers((await natIp()) ?? "")).toBe(true);
  });

  test("a plain up starts a VM that powered itself off, and the VM keeps its reserved external address", async () => {
    const before = (await natIp()) ?? "";
    await lab.must("power-off", "controller-0");
    expect((await instance()).status).toBe("TERMINATED");
    await lab.mustUp();
    expect((await instance()).status).toBe("RUNNING");
    expect(await natIp()).toBe(before);
    expect((await lab.outputs()).externalAddresses).toContain(before);
    await untilWell(lab, "controller-0");
    await cluster.expectMembers(3);
  });

  test("the cluster goes back to internal addresses, and no member restarts", async () => {
    const [address, before] = [(await natIp()) ?? "", await cluster.pids(controllers(3))];
    await lab.mustUp({ sshReach: "internal" });
    expect(await natIp()).toBeUndefined();
    expect(await answers(address)).toBe(false);
    expect(await cluster.pids(controllers(3))).toEqual(before);
  });
}
