import { backupsIn } from "../../../../cli/backups/storage.ts";
import { renderBackups } from "../../../../cli/commands/backup.ts";

test("a bucket's listing is sorted by the time in the names, and other objects are skipped", () => {
  const listing = `     20512  2026-02-01T00:00:00Z  gs://b/20260131T120000Z-controller-0-3.5.33.db
         5  2026-02-01T00:00:00Z  gs://b/notes.txt
      4128  2026-02-02T00:00:00Z  gs://b/old/20250131T120000Z-controller-1-3.4.10.db
TOTAL: 3 objects, 24645 bytes (24.07kiB)`;
  expect(backupsIn(listing).map(({ etcdVersion, sizeBytes }) => [etcdVersion, sizeBytes])).toEqual([
    ["3.4.10", 4128],
    ["3.5.33", 20512],
  ]);
});

test("`backup list` shows when each backup was saved, its release, its size and its address", () => {
  const address = "gs://b/20300101T093000Z-controller-0-3.6.17.db";
  const backups = backupsIn(`${212 * 2 ** 20}  2030-01-01T09:31:00Z  ${address}`);
  expect(renderBackups("b", backups, new Date("2030-01-01T10:00:00Z")).split("\n")).toEqual([
    "SAVED                    AGE             ETCD    SIZE     ADDRESS",
    `2030-01-01 09:30:00 UTC  30 minutes ago  3.6.17  212 MiB  ${address}`,
    "",
  ]);
});
