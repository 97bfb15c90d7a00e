import { Backups } from "../e2e/harness/backups";
import { Lab } from "../e2e/harness/lab";
import { mustType } from "../e2e/harness/typePage";

// Someone creates a lost cluster again with `pulumi up`, and only then thinks of its backups.

const lab = new Lab();
const backups = new Backups(lab);

beforeAll(() => backups.boot());
afterAll(() => lab.down());

test("restore latest refuses the empty cluster's backup, and the command that it prints brings the data back", async () => {
  await lab.mustUp({ backupBucket: backups.bucket });
  await backups.put("key", "before the loss");
  const lost = await backups.save("controller-0");
  lab.allowsOverlappingStops("destroy and a restore stop every member");
  await lab.must("pulumi", "destroy", "--yes", "--skip-preview", "--non-interactive");
  await lab.mustUp();

  const { status, output } = await lab.run("tool", "restore", "latest", "--yes");
  expect([status, output]).toEqual([1, expect.stringContaining("has no keys")]);
  const [command = ""] = /(?<=run: )npx .*/.exec(output) ?? [];
  expect(command).toContain(lost);
  await mustType(lab.dir, [command]);
  expect(await backups.valueOf("key")).toBe("before the loss");
});
