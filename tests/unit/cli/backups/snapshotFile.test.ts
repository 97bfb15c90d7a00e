import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inspectSnapshotFile, type SnapshotFile } from "../../../../cli/backups/snapshotFile.ts";
import { database } from "./database.ts";

// Both headers of a snapshot record the size of its file. In a copy of a member's database, all three can differ.

const folder = mkdtempSync(join(tmpdir(), "etcd-snapshot-"));
afterAll(() => rmSync(folder, { recursive: true }));

function inspect(content: Buffer): Promise<SnapshotFile> {
  const file = join(folder, "any.db");
  writeFileSync(file, content);
  return inspectSnapshotFile(file);
}

describe.each([4096, 65_536])("a database with pages of %i bytes", (pageBytes) => {
  test.each([
    ["first", [1_000_000, 3]],
    ["second", [3, 1_000_000]],
  ] as const)(
    "is accepted although its %s header is damaged and records too many pages",
    async (_, inHeaders) => {
      const { databaseBytes } = await inspect(database({ inHeaders, inFile: 3, pageBytes }));
      expect(databaseBytes).toBe(3 * pageBytes);
    },
  );

  test("is refused if the file is shorter than both headers say", async () => {
    await expect(inspect(database({ inHeaders: [5, 4], inFile: 3, pageBytes }))).rejects.toThrow(
      `it has only ${3 * pageBytes} of the database's ${4 * pageBytes} bytes`,
    );
  });
});

test("a second header without bbolt's magic number is ignored", async () => {
  const content = database({ inHeaders: [3, 3], inFile: 3 }).fill(0, 4096);
  expect((await inspect(content)).databaseBytes).toBe(3 * 4096);
});

test("the unused pages at the end of a member's file do not count towards the database's size", async () => {
  expect(await inspect(database({ inHeaders: [3, 3], inFile: 8 }))).toMatchObject({
    sizeBytes: 8 * 4096,
    databaseBytes: 3 * 4096,
  });
});
