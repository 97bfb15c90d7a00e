import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { Agent, request } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { createHttpsServer } from "../../../stateBackend/https.ts";
import { certificateFile, makeCertificate } from "../../../storage/server.ts";

const dir = mkdtempSync(join(tmpdir(), "state-backend-"));
afterAll(() => rmSync(dir, { recursive: true }));

test("a client that keeps connections alive gets its answers, each on a new connection", async () => {
  makeCertificate(dir);
  const pem = { cert: readFileSync(certificateFile(dir)), key: readFileSync(join(dir, "storage.key")) };
  const server = createHttpsServer(pem, ({ method }, response) => response.end(method));
  const onConnection = jest.fn();
  server.on("connection", onConnection);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const agent = new Agent({ keepAlive: true, ca: pem.cert, servername: "storage.googleapis.com" });
  const send = async (method: string) =>
    text((await once(request({ host: "127.0.0.1", port, method, agent }).end(), "response"))[0]);
  try {
    for (const method of ["GET", "POST", "GET"]) expect(await send(method)).toBe(method);
    expect(onConnection).toHaveBeenCalledTimes(3);
  } finally {
    agent.destroy();
    server.close();
  }
});
