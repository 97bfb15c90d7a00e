import { checkLocation } from "../api/locations.ts";
import type { Command } from "./command.ts";
import { changeConditions, describeConditions, readConditions } from "./shared/conditions.ts";
import { UsageError } from "./shared/labError.ts";

/** Creates a command that sets whether a zone, or a machine series in it, has capacity. */
function capacityCommand(name: string, summary: string, hasCapacity: boolean): Command {
  return {
    name,
    usage: "ZONE [FAMILY]",
    summary,
    async run([zone, family, ...more]) {
      if (!zone || more.length > 0) throw new UsageError("name one zone");
      try {
        checkLocation(`zones/${zone}`);
      } catch {
        throw new UsageError(`${name} ${zone}: the lab has no such zone`);
      }
      if (family && !/^[a-z]+\d+[a-z]*$/.test(family))
        throw new UsageError(`${name} ${zone} ${family}: name a machine series, such as e2`);
      // `restock` without a series restores capacity for all series.
      const isMeant = (other: { zone: string; family?: string }) =>
        other.zone === zone && (other.family === family || (hasCapacity && !family));
      const others = (await readConditions()).stockouts.filter((stockout) => !isMeant(stockout));
      const mine = { zone, ...(family ? { family } : {}) };
      const changed = await changeConditions({ stockouts: hasCapacity ? others : [...others, mine] });
      console.log(describeConditions(changed).join("\n") || "all zones have capacity");
      return 0;
    },
  };
}

/** The commands that start and end a stockout. */
export const stockouts: readonly Command[] = [
  capacityCommand("stockout", "make a zone run out of capacity for VMs; `restock` undoes it", false),
  capacityCommand("restock", "undo stockout", true),
];
