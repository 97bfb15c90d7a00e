import { spawn } from "node:child_process";
import { mkdirSync } from "node:fs";
import type { RequestListener } from "node:http";
import { join } from "node:path";
import { readToolchain } from "../commands/shared/toolchain.ts";
import { forward, refuse } from "../storage/server.ts";
import { isAllowed } from "./logins.ts";

const PORT = 8703;
const VERBS: Readonly<Record<string, string>> = { GET: "get", HEAD: "get", DELETE: "delete" };

/**
 * Starts a second fake-gcs-server, with these empty buckets, and returns a proxy that checks each request's login.
 * Pulumi reads through the XML API, which fake-gcs-server serves only under its public host name.
 */
export async function startBuckets(dir: string, buckets: readonly string[]): Promise<RequestListener> {
  for (const bucket of buckets) mkdirSync(join(dir, bucket), { recursive: true });
  const flags = ["-scheme=http", "-host=127.0.0.1", `-port=${PORT}`, "-backend=memory", `-data=${dir}`];
  const names = ["-public-host=storage.googleapis.com", "-external-url=https://storage.googleapis.com"];
  const fake = spawn(join(readToolchain().cacheDir, "storage/fake-gcs-server"), [...flags, ...names]);
  process.once("exit", () => fake.kill());
  await new Promise<void>((resolve, reject) => {
    fake.once("exit", (code) => reject(new Error(`fake-gcs-server exited with code ${code}`)));
    for (const log of [fake.stdout, fake.stderr])
      log.on("data", (text) => String(text).includes("server started") && resolve());
  });
  return (request, response) => {
    const permission = `storage.objects.${VERBS[request.method ?? ""] ?? "create"}`;
    if (isAllowed(request.headers.authorization, permission)) forward(request, response, PORT);
    else refuse(response, 403, `Permission '${permission}' denied on resource (or it may not exist).`);
  };
}
