import type { RequestListener } from "node:http";
import { createServer, type Server, type ServerOptions } from "node:https";

/**
 * A server that uses each connection once. Pulumi does not retry an upload, and Node.js can drop a reused connection
 * just as one begins: after five idle seconds, or with "Parse Error: Paused" right after a large download.
 */
export function createHttpsServer(options: ServerOptions, listener: RequestListener): Server {
  const server = createServer(options, listener);
  server.maxRequestsPerSocket = 1;
  return server;
}
