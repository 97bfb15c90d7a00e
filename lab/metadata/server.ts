import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from "fastify";
import { instanceIp } from "../api/hostSpec.ts";
import type { Resource, Store } from "../api/store.ts";
import { type Account, tokenOf } from "../storage/token.ts";
import { type OsLoginQuery, osLoginAnswer } from "./osLogin.ts";
import { metadataOf } from "./tree.ts";

const PREFIX = "/computeMetadata/v1/";
const POLL_MS = 200;
const LONGEST_WAIT_S = 300;

interface Query {
  readonly recursive?: string;
  readonly alt?: string;
  readonly wait_for_change?: string;
  readonly last_etag?: string;
  readonly timeout_sec?: string;
}

/**
 * The metadata server for all instances. It identifies the caller by its IP address.
 * https://cloud.google.com/compute/docs/metadata/querying-metadata
 */
export function createMetadataServer(store: Store): FastifyInstance {
  const app = fastify({ logger: false });

  app.addHook("onRequest", async (request, reply) => {
    void reply.header("Metadata-Flavor", "Google").header("Server", "Metadata Server for VM");
    if (!request.url.startsWith("/computeMetadata")) return;
    // These two checks keep web pages and proxies from querying on the instance's behalf.
    if (request.headers["metadata-flavor"] !== "Google" || request.headers["x-forwarded-for"] !== undefined) {
      return reply
        .code(403)
        .send("Forbidden: the header Metadata-Flavor: Google is missing, or X-Forwarded-For is set.\n");
    }
    return undefined;
  });
  app.get("/", async () => "computeMetadata/\n");
  app.get<{ Params: { what: string }; Querystring: OsLoginQuery }>(
    `${PREFIX}oslogin/:what`,
    async (request, reply) => {
      const caller = callerOf(request, store);
      const found = caller && osLoginAnswer(request.params.what, request.query, caller, store);
      return found ?? reply.code(404).send("Not found\n");
    },
  );
  app.get("/computeMetadata/*", async (request, reply) => answer(request, reply, store));
  return app;
}

async function answer(request: FastifyRequest, reply: FastifyReply, store: Store) {
  const query = request.query as Query;
  // The guest agent asks for `//?recursive=true`.
  const path = (request.url.split("?")[0] ?? "").replace(/\/{2,}/g, "/");
  if (!`${path}/`.startsWith(PREFIX)) return reply.code(404).send("Not found\n");
  const parts = decodeURIComponent(path.slice(PREFIX.length)).split("/").filter(Boolean);
  const look = (at = parts): unknown => {
    const caller = callerOf(request, store);
    return caller && at.reduce<unknown>(inside, metadataOf(caller));
  };
  // Handle the token separately, because it is not listed in its service account's directory.
  const account =
    /^instance\/service-accounts\/[^/]+\/token$/.test(parts.join("/")) && look(parts.slice(0, 3));
  if (account)
    return reply.send({ access_token: tokenOf(account as Account), expires_in: 3599, token_type: "Bearer" });
  let found = look();
  if (query.wait_for_change === "true") {
    const end = Date.now() + Math.min(Number(query.timeout_sec ?? LONGEST_WAIT_S), LONGEST_WAIT_S) * 1000;
    const last = query.last_etag ?? etagOf(found);
    while (etagOf(found) === last && Date.now() < end && !request.raw.socket.destroyed) {
      await sleep(POLL_MS);
      found = look();
    }
  }
  if (found === undefined) return reply.code(404).send("Not found\n");
  void reply.header("ETag", etagOf(found));
  if (query.alt === "json" || query.recursive === "true")
    return reply.type("application/json").send(toJson(found));
  if (typeof found === "object")
    return reply.code(501).send("the lab does not list directories; add ?recursive=true\n");
  return reply.type("application/text").send(String(found));
}

/**
 * Looks up one path segment. `network-interfaces` becomes `networkInterfaces`, but user-defined keys are used as they
 * are.
 */
function inside(folder: unknown, part: string): unknown {
  if (typeof folder !== "object" || folder === null) return undefined;
  const camelCase = part.replace(/-([a-z])/g, (_, letter: string) => letter.toUpperCase());
  const key = [part, camelCase].find((name) => Object.hasOwn(folder, name));
  return key && (folder as Resource)[key];
}

/** The instance ID is a JSON number with more digits than a JavaScript number can hold. */
function toJson(value: unknown): string {
  return JSON.stringify(value).replace(/"id":"(\d{19})"/, '"id":$1');
}

/** The running instance whose address the request comes from. */
function callerOf(request: FastifyRequest, store: Store): Resource | undefined {
  const ip = request.ip.replace(/^::ffff:/, "");
  return store.find((resource) => resource.kind === "compute#instance" && instanceIp(resource) === ip);
}

function etagOf(found: unknown): string {
  return createHash("sha256")
    .update(JSON.stringify(found) ?? "")
    .digest("hex")
    .slice(0, 16);
}
