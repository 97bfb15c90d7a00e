import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { withCleanUp } from "../../client/interruption.ts";
import type { StackController } from "../members/stackController.ts";
import { inspectSnapshotFile, type SnapshotFile } from "./snapshotFile.ts";

/** Gives `use` the path of a file to create. A snapshot has every Kubernetes secret, so it is removed even after Ctrl-C. */
export function withTemporaryFile<T>(directory: string, use: (path: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(directory, ".etcd-snapshot-"));
  return withCleanUp(
    () => rmSync(folder, { recursive: true, force: true }),
    () => use(join(folder, "snapshot.db")),
  );
}

/** Downloads a member's data into a temporary file below `directory`, checks it, and hands it to `use`. */
export async function withDownload<T>(
  controller: StackController,
  directory: string,
  use: (path: string, file: SnapshotFile) => Promise<T>,
): Promise<T> {
  return withTemporaryFile(directory, async (path) => {
    await controller.download(path).catch((error: Error) => {
      throw new Error(`${controller.name}: its data was not copied: ${error.message}`, { cause: error });
    });
    return use(path, await inspectSnapshotFile(path, `the data of ${controller.name}`));
  });
}
