import { mkdtempSync, rmSync } from "node:fs";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Store } from "../../../api/store.ts";
import { createMetadataServer } from "../../../metadata/server.ts";

// Tests access control and the guest agent's long poll. Every end-to-end test covers the metadata itself.

/** Loopback addresses, so that each caller has its own source address. */
const [GUEST, STRANGER] = ["127.0.0.10", "127.0.0.11"];
const PATH = "projects/p1/zones/us-west1-c/instances/controller-0";
const guest = (keys: string) => ({
  kind: "compute#instance",
  id: "1234567890123456789",
  name: "controller-0",
  selfLink: `https://www.googleapis.com/compute/v1/${PATH}`,
  tags: {},
  metadata: { items: [{ key: "ssh-keys", value: keys }] },
  networkInterfaces: [{ networkIP: GUEST }],
});

const directory = mkdtempSync(join(tmpdir(), "metadata-"));
const store = new Store(join(directory, "state.json"));
const app = createMetadataServer(store);
beforeAll(async () => {
  store.put(PATH, guest("old"));
  await app.listen({ host: "0.0.0.0", port: 0 });
});
afterAll(async () => {
  app.server.closeAllConnections();
  await app.close();
  rmSync(directory, { recursive: true });
});

const GOOGLE = { "Metadata-Flavor": "Google" };
function ask(path: string, headers: Record<string, string> = GOOGLE, localAddress = GUEST) {
  const { port } = app.server.address() as { port: number };
  return new Promise<{ status: number; etag: string; text: string }>((resolve, reject) => {
    const sent = request({ host: "127.0.0.1", port, localAddress, path, headers }, (reply) => {
      let text = "";
      reply.setEncoding("utf8").on("data", (chunk: string) => {
        text += chunk;
      });
      reply.on("end", () =>
        resolve({ status: reply.statusCode ?? 0, etag: String(reply.headers.etag), text }),
      );
    });
    sent.on("error", reject).end();
  });
}

test("only instances get a response, and only with Metadata-Flavor and without X-Forwarded-For", async () => {
  const name = "/computeMetadata/v1/instance/name";
  expect(await ask(name)).toMatchObject({ status: 200, text: "controller-0" });
  expect((await ask(name, {})).status).toBe(403);
  expect((await ask(name, { ...GOOGLE, "X-Forwarded-For": "10.0.0.1" })).status).toBe(403);
  expect((await ask(name, GOOGLE, STRANGER)).status).toBe(404);
});

test("the guest agent can fetch all metadata, and wait for a change", async () => {
  const all = "/computeMetadata/v1//?recursive=true&alt=json";
  const { etag, text } = await ask(all);
  expect(text).toContain('"id":1234567890123456789,');
  const waiting = ask(`${all}&wait_for_change=true&last_etag=${etag}&timeout_sec=30`);
  store.put(PATH, guest("new"));
  expect(JSON.parse((await waiting).text).instance.attributes).toEqual({ "ssh-keys": "new" });
});
