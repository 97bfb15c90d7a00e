import { type Lab, UP } from "../e2e/harness/lab.ts";

/** A program that declares a cluster of three controllers. */
interface Program {
  /** The flags that make Pulumi run this program. */
  readonly flags: readonly string[];
  readonly subnetName: string;
  configure(settings: Record<string, string>): void | Promise<void>;
}

/** Tests that a program creates its cluster, changes the machine type, and destroys it. */
export function testLifecycle(lab: Lab, { flags, subnetName, configure }: Program): void {
  const pulumi = (...args: string[]) => lab.must("pulumi", ...args, ...flags, "--non-interactive");
  const vm = () => lab.api("GET", "zones/us-west1-a/instances/controller-0");

  async function expectEmptyPreview(): Promise<void> {
    const { output } = await pulumi("preview", "--expect-no-changes");
    expect(output).not.toContain("What this run does");
  }

  test("one up creates the network and the cluster, and the next preview is empty", async () => {
    const { output } = await lab.must(...UP, ...flags);
    expect(output).toContain("started, controller-2, https://10.240.0.12:2380");
    const subnetwork = expect.stringMatching(`/subnetworks/${subnetName}$`);
    expect(await vm()).toMatchObject({ networkInterfaces: [{ subnetwork }] });
    await expectEmptyPreview();
  });

  test("another machine type stops one VM at a time, and the next preview is empty", async () => {
    await configure({ machineType: "e2-standard-4" });
    await lab.must(...UP, ...flags);
    expect([...new Set(lab.membersTakenDown())]).toEqual(["controller-0", "controller-1", "controller-2"]);
    expect(await vm()).toMatchObject({ machineType: expect.stringMatching(/e2-standard-4$/) });
    await expectEmptyPreview();
  });

  test("destroy deletes the cluster before its network", async () => {
    lab.allowsOverlappingStops("destroy deletes all VMs at once");
    await pulumi("destroy", "--yes", "--skip-preview");
    expect(JSON.stringify(await lab.api("GET", "global/networks"))).not.toMatch(
      /etcd"|kubernetes-the-hard-way/,
    );
  });
}
