import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { withDownload } from "../../../cli/backups/download.ts";
import type { StackController } from "../../../cli/members/stackController.ts";
import { ROOT } from "../repository.ts";
import { fakeControllers } from "./commands/fakeControllers.ts";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "etcd-download-"));
});
afterEach(() => rmSync(directory, { recursive: true }));

/** Starts a download, and sends itself a signal once the first bytes are on disk. */
const INTERRUPTED_DOWNLOAD = `
const [directory, signal] = process.argv.slice(1);
async function download(path) {
  require("node:fs").writeFileSync(path, "secrets");
  process.kill(process.pid, signal);
  await require("node:timers/promises").setTimeout(60_000);
}
require("./cli/backups/download.ts").withDownload({ name: "controller-0", download }, directory);`;

test.each([
  ["SIGINT", 130],
  ["SIGTERM", 143],
])("%s during a download leaves none of the data behind", async (signal, exitCode) => {
  const args = ["-e", INTERRUPTED_DOWNLOAD, directory, signal];
  const ran = await execa(process.execPath, args, { cwd: ROOT, reject: false });
  expect({ left: readdirSync(directory), exitCode: ran.exitCode }).toEqual({ left: [], exitCode });
});

test("a download removes its signal handlers, so that a later Ctrl-C waits for Pulumi", async () => {
  const before = process.listenerCount("SIGINT");
  const controller = fakeControllers([], {})[0] as StackController;
  await expect(withDownload(controller, directory, async () => undefined)).rejects.toThrow("download began");
  expect(process.listenerCount("SIGINT")).toBe(before);
});
