import { setTimeout as sleep } from "node:timers/promises";
import { type Api, ignoreNotFound, TIMEOUT_MS } from "./api.ts";
import { labelsOf, placeOf, seen } from "./compute.ts";
import { type JsonObject, type Props, toRest } from "./fields.ts";
import { disksFromRest, disksToRest, FIELDS } from "./instanceFields.ts";
import { updateInstance } from "./instanceUpdate.ts";
import type { Kind } from "./kind.ts";
import { withEmptiedKept } from "./labels.ts";
import { relativeLink } from "./links.ts";

const STATUS_POLL_MS = 200;
const FULL = { view: "FULL" };

const REPLACES = [
  "name|project|zone|keyRevocationActionType|scratchDisks",
  "bootDisk(?!\\.autoDelete|\\.initializeParams(\\.size|\\.labels))",
  // A list or an interface that is unknown as a whole may have any type of interface.
  "networkInterfaces(\\[\\d+\\])?(\\.nicType|$)",
];

/** A VM. */
export const instance: Kind = {
  label: "instance",
  id: "projects/{project}/zones/{zone}/instances/{name}",
  fields: FIELDS,
  outputs: { instanceId: "id", currentStatus: "status", tagsFingerprint: "tags.fingerprint" },
  replaces: new RegExp(`^(${REPLACES.join("|")})`),
  // A new address needs a new VM, unless the VM moves to another subnet. An unknown address does not count.
  forcesReplacement: (_live, { networkInterfaces }, changes) =>
    "networkInterfaces[0].networkIp" in changes &&
    typeof (networkInterfaces as Props[])[0]?.networkIp === "string",
  kept: keptBootDiskLabels,
  labels: "at once",
  operations: {
    async create({ compute }, id, wanted, made) {
      const place = placeOf(wanted);
      const labels = labelsOf(wanted.effectiveLabels);
      const body: JsonObject = {
        ...toRest(FIELDS, wanted, place),
        disks: disksToRest(wanted, place),
        params: {},
        scheduling: { automaticRestart: true },
        ...(Object.keys(labels).length > 0 ? { labels } : {}),
      };
      const path = id.slice(0, id.lastIndexOf("/"));
      await compute.change({
        path,
        body,
        refused: "Error creating instance",
        activity: "instance to create",
      });
      made();
      await waitUntilRunning(compute, id);
    },

    async read({ compute }, id, known) {
      const live = await compute.find(id, FULL);
      if (!live) return undefined;
      const disks = live.disks as JsonObject[];
      const boot = disks.find((disk) => disk.boot === true);
      return {
        ...seen(instance, id, live, known),
        ...disksFromRest(disks, await compute.find(relativeLink(boot?.source))),
        zone: id.split("/")[3],
        ...(known.desiredStatus ? { desiredStatus: live.status as string } : {}),
      };
    },

    update: updateInstance,

    async delete({ compute }, id, { name, deletionProtection }: Props) {
      if (deletionProtection === true) {
        throw new Error(
          `Cannot delete instance ${String(name)}: instance Deletion Protection is enabled. Set deletion_protection to ` +
            'false for this resource and run "terraform apply" before attempting to delete it.',
        );
      }
      const refused = "Error deleting instance";
      await compute
        .change({ method: "DELETE", path: id, refused, activity: "instance to delete" })
        .catch(ignoreNotFound);
    },
  },
};

/** Like the official plugin, this keeps waiting for a VM that has stopped, until its time limit. */
async function waitUntilRunning(compute: Api, id: string): Promise<void> {
  const end = Date.now() + TIMEOUT_MS;
  for (;;) {
    const { status } = await compute.get(id, FULL);
    if (status === "RUNNING") return;
    if (Date.now() > end) {
      throw new Error(
        `Error waiting for status: Error waiting for instance to reach desired status RUNNING: timeout while waiting for state to become 'RUNNING' (last state: '${String(status)}')`,
      );
    }
    await sleep(STATUS_POLL_MS);
  }
}

function keptBootDiskLabels(live: Props, inputs: Props): Props {
  const [before, after] = [live, inputs].map(
    ({ bootDisk }) => (bootDisk as Props | undefined)?.initializeParams as Props | undefined,
  );
  if (typeof after?.labels !== "object") return {};
  const initializeParams = { ...after, labels: withEmptiedKept(after.labels, before?.labels) };
  return { bootDisk: { ...(inputs.bootDisk as Props), initializeParams } };
}
