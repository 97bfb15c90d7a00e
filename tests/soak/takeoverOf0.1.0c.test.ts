import { DATA_DISK, HOSTS, Takeover } from "../e2e/harness/takeover.ts";

// Format 9ceef1f names the restored backup in a file of its own, and is the last to hash an image's URL as it was written.

const IMAGE_URL =
  "https://www.googleapis.com/compute/v1/projects/debian-cloud/global/images/family/debian-12";

const takeover = new Takeover("0.1.0c");
const restoredFrom = () => takeover.onEachHost(`${DATA_DISK}/restored-from`);

beforeAll(() => takeover.createWithBackups({ image: IMAGE_URL }));
afterAll(() => takeover.lab.down());

takeover.testOldRestore();

test("restored-from names the backup, and the outputs have the image as a URL", async () => {
  expect(await restoredFrom()).toEqual(HOSTS.map(() => takeover.backup));
  expect(await takeover.lab.outputs()).toMatchObject({ settings: { image: IMAGE_URL } });
});

takeover.testStatus();
takeover.testUp();
takeover.testRestoreAgain();

test("restored-from has moved into the history", async () => {
  expect(await restoredFrom()).toEqual(HOSTS.map(() => undefined));
  await takeover.expectBothRestoresInHistory();
});
