import { Backups } from "../e2e/harness/backups.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { RECOMMENDED } from "../e2e/harness/recommended.ts";
import { mustType } from "../e2e/harness/typePage.ts";

// Someone creates a lost cluster again with `pulumi up`, makes a change, and only then thinks of its backups.

const lab = new Lab();
const backups = new Backups(lab);
const destroy = () => lab.must("pulumi", "destroy", "--yes", "--skip-preview", "--non-interactive");

beforeAll(() => backups.boot());
afterAll(() => lab.down());

/** The commands that the refusal of `restore latest` offers. */
async function offeredCommands(): Promise<string[]> {
  const { status, output } = await lab.run("tool", "restore", "latest", "--yes");
  expect([status, output]).toEqual([1, expect.stringContaining("a cluster that started empty")]);
  return output.match(/(?<=run: )npx .*/g) ?? [];
}

test("restore latest refuses a cluster that has started over, until its first command has brought the data back", async () => {
  await lab.mustUp({ backupBucket: backups.bucket, controllerCount: "1", etcdVersion: RECOMMENDED });
  await backups.put("key", "before the loss");
  const lost = await backups.save("controller-0");
  lab.allowsOverlappingStops("destroy and a restore stop every member");
  await destroy();
  await lab.mustUp();
  // The rolling restart takes the stop lock, so the new cluster's database is no longer empty.
  await lab.mustUp({ quotaBackendBytes: String(3 * 2 ** 30) });
  expect(await backups.revision(["controller-0"])).toBeGreaterThan(1);
  const empty = await backups.save("controller-0");
  const candidates = [lost, empty].map((address) => expect.stringContaining(address));
  expect(await offeredCommands()).toEqual(candidates);

  // Now only the markers in the bucket can tell.
  await destroy();
  const commands = await offeredCommands();
  expect(commands).toEqual(candidates);
  await mustType(lab.dir, commands.slice(0, 1));
  expect(await backups.valueOf("key")).toBe("before the loss");

  const restored = await backups.save("controller-0");
  const { output } = await lab.must("tool", "restore", "latest", "--dry-run");
  expect(output).toContain(restored);
  expect(output).not.toContain("started empty");
});
