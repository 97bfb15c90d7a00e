import type { Api } from "./api.ts";
import type { JsonObject } from "./fields.ts";
import { relativeLink, sameLink } from "./links.ts";

/** Before it deletes a disk, the official plugin detaches it from every VM, even from one that is running. */
export async function detachFromVms(compute: Api, id: string): Promise<void> {
  const { users = [] } = (await compute.find(id)) ?? {};
  for (const vm of (users as string[]).map(relativeLink)) {
    const { disks = [] } = (await compute.find(vm)) ?? {};
    for (const { deviceName } of (disks as JsonObject[]).filter(({ source }) => sameLink(source, id))) {
      await compute.change({
        path: `${vm}/detachDisk`,
        query: { deviceName: String(deviceName) },
        refused: "Error detaching disk",
        activity: "Detaching disk",
      });
    }
  }
}
