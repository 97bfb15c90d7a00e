import { zoneOf } from "./cluster.ts";
import type { Lab } from "./lab.ts";
import { keyLines, leaks, privateKeyIn } from "./secrets.ts";

/** Expects that a Viewer of the project finds none of the state's private keys, in a VM's metadata or on its console. */
export async function expectNoKeyPublished(lab: Lab, hosts: readonly string[]): Promise<void> {
  const { lines } = keyLines(await lab.plainState());
  for (const host of hosts) {
    const path = `zones/${zoneOf(host)}/instances/${host}`;
    const published = JSON.stringify([
      await lab.api("GET", path),
      await lab.api("GET", `${path}/serialPort`),
    ]);
    expect(published).toMatch(/"startup-script".*"contents":"[^"]/);
    expect([leaks(lines, published), privateKeyIn(published)]).toEqual([[], undefined]);
  }
}
