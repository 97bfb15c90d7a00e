import { type Api, ignoreNotFound } from "./api.ts";
import type { Changes } from "./diff.ts";
import { fromRest, type JsonObject, type Plain, type Props, toRest } from "./fields.ts";
import type { Kind, Operations } from "./kind.ts";
import { baseName, type Place } from "./links.ts";

/** A kind's operations: its own where it has them, and otherwise the standard ones for a compute resource. */
export function operationsOf(kind: Kind): Operations {
  const { label, fields, steps = [] } = kind;
  return {
    async create({ compute }, id, wanted, made) {
      const labels = labelsOf(wanted.effectiveLabels);
      const isLabelled = Object.keys(labels).length > 0;
      await compute.change({
        path: id.slice(0, id.lastIndexOf("/")),
        body: {
          ...kind.always,
          ...toRest(fields, wanted, placeOf(wanted)),
          ...(isLabelled ? { labels } : {}),
        },
        refused: `Error creating ${label}`,
        activity: `Creating ${label}`,
      });
      made();
      if (kind.labels === "afterwards" && isLabelled)
        await setLabels(compute, id, labels, await compute.get(id));
    },

    async read({ compute }, id, known) {
      const live = await compute.find(id);
      return live && seen(kind, id, live, known);
    },

    async update({ compute }, { id, state, wanted, changes, touches }) {
      refuseOthers(
        changes,
        new RegExp(`^(${["\\w*[lL]abels", ...steps.flatMap((step) => step.properties)].join("|")})\\b`),
      );
      if (touches("effectiveLabels")) await setLabels(compute, id, wanted.effectiveLabels, state);
      for (const { properties, method = "POST", verb = "", absent, sendsFingerprint } of steps) {
        if (!properties.some(touches)) continue;
        const sent = Object.fromEntries(Object.entries(fields).filter(([key]) => properties.includes(key)));
        const lock = sendsFingerprint ? { fingerprint: (await compute.get(id)).fingerprint } : {};
        await compute.change({
          method,
          path: id + verb,
          body: { ...lock, ...absent, ...toRest(sent, wanted, placeOf(wanted)) },
          refused: `Error updating ${label} "${id}"`,
          activity: `Updating ${label}`,
        });
      }
    },

    async delete({ compute }, id) {
      await kind.beforeDelete?.(compute, id);
      const refused = `Error deleting ${label}`;
      await compute
        .change({ method: "DELETE", path: id, refused, activity: `Deleting ${label}` })
        .catch(ignoreNotFound);
    },
    ...kind.operations,
  };
}

/** @throws Error for a change that the stand-in cannot carry out, so that it never passes for done. */
export function refuseOthers(changes: Changes, supported: RegExp): void {
  const other = Object.keys(changes).find((path) => !supported.test(path));
  if (other) throw new Error(`the lab does not support changing ${other} in place`);
}

/** Converts the API's response into properties. `known` supplies those that the API does not return. */
export function seen(
  { fields, outputs = {}, labels }: Kind,
  id: string,
  live: JsonObject,
  known: Props,
): Props {
  const carriedOver = Object.keys(fields).filter(
    (key) => fields[key]?.rest === false && known[key] !== undefined,
  );
  const outputPaths = Object.entries({ selfLink: "selfLink", ...outputs });
  return {
    ...Object.fromEntries(carriedOver.map((key) => [key, known[key]])),
    ...fromRest(fields, live),
    ...Object.fromEntries(outputPaths.map(([key, path]) => [key, at(live, path)])),
    ...(labels ? seenLabels(live, known) : {}),
    project: id.split("/")[1],
  };
}

/** `labels` gets only the labels that the program manages, and `effectiveLabels` gets all of them. */
function seenLabels(live: JsonObject, known: Props): Props {
  const all = labelsOf(live.labels as Plain);
  const among = (labels: Plain) =>
    Object.fromEntries(Object.entries(all).filter(([key]) => key in labelsOf(labels)));
  return {
    ...(known.labels ? { labels: among(known.labels) } : {}),
    pulumiLabels: among(known.pulumiLabels),
    effectiveLabels: all,
    labelFingerprint: live.labelFingerprint as string,
  };
}

export function labelsOf(value: Plain): Record<string, string> {
  return typeof value === "object" && value !== null ? (value as Record<string, string>) : {};
}

/** @param last the resource as it was last read, which has the fingerprint of its labels */
export async function setLabels(
  compute: Api,
  id: string,
  labels: Plain,
  last: Props | JsonObject,
): Promise<void> {
  const body = { labels: labelsOf(labels), labelFingerprint: last.labelFingerprint as string };
  await compute.change({
    path: `${id}/setLabels`,
    body,
    refused: "Error updating labels",
    activity: "labels to update",
  });
}

function at(live: JsonObject, path: string): Plain {
  return path.split(".").reduce<Plain>((value, key) => (value as Props | undefined)?.[key], live as Props);
}

/** Where a resource with these properties is. */
export function placeOf({ project, region, zone }: Props): Place {
  const of = zone ? baseName(zone).replace(/-[a-z]$/, "") : region && baseName(region);
  return {
    project: String(project),
    zone: zone ? baseName(zone) : undefined,
    region: of ? String(of) : undefined,
  };
}
