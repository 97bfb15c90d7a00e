import { gcpPlugin } from "../../../../plugins/gcp/plugin.ts";

const DISK = { name: "data", project: "p", zone: "us-west1-a" };
const withKey = (name: string) => ({
  ...DISK,
  diskEncryptionKey: { kmsKeySelfLink: `projects/p/locations/us-west1/keyRings/r/cryptoKeys/${name}` },
});

test.each([
  ["9.35.0", "another key", true, withKey("old")],
  ["10.1.0", "another key", false, withKey("old")],
  ["10.1.0", "its first key", true, DISK],
])("gcp %s, with a disk that gets %s, replaces it: %s", async (version, _, isReplaced, before) => {
  const plugin = gcpPlugin(version);
  plugin.configure?.({ project: "p", accessToken: "none", computeCustomEndpoint: "http://127.0.0.1:9/v1/" });
  const disk = plugin.resources.find(({ type }) => type === "gcp:compute/disk:Disk");
  const difference = await disk?.diff({ id: "id", inputs: before, outputs: before }, withKey("new"));
  expect(difference?.diffs).toEqual(["diskEncryptionKey"]);
  expect(difference?.replaces.length).toBe(isReplaced ? 1 : 0);
});
