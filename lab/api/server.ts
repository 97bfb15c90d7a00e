import fastify, { type FastifyInstance } from "fastify";
import { MissingImageError } from "../hosts/baseImage.ts";
import { registerMonitoring } from "../monitoring/routes.ts";
import { registerAccounts } from "./accounts.ts";
import { Compute } from "./compute.ts";
import { registerConditions } from "./conditions/conditions.ts";
import { ApiError, notImplemented } from "./errors.ts";
import { registerProjectPolicy } from "./iamPolicies.ts";
import type { Context } from "./kind.ts";
import { registerOsLogin } from "./osLogin.ts";
import type { Resource } from "./store.ts";

const COMPUTE = "/compute/v1/";

/** The Compute Engine, IAM, OS Login and Cloud Monitoring REST APIs over HTTP. */
export function createApi(context: Context): FastifyInstance {
  // Google's provider ends the URL of an OS Login key with a slash.
  const routerOptions = { ignoreTrailingSlash: true };
  const app = fastify({ logger: false, bodyLimit: 16 * 1024 * 1024, routerOptions });
  // Treat null as a missing field. Google's provider also sends this content type with an empty body.
  app.removeContentTypeParser("application/json");
  app.addContentTypeParser("application/json", { parseAs: "string" }, (_request, body, done) => {
    try {
      done(null, body === "" ? {} : JSON.parse(String(body), (_key, value) => value ?? undefined));
    } catch {
      done(new ApiError(400, "parseError", "Parse Error"));
    }
  });
  app.addHook("onRequest", async ({ url, headers }) => {
    if (url === "/" || /^Bearer \S+$/.test(headers.authorization ?? "")) return;
    const message = "Request is missing required authentication credential. Expected OAuth 2 access token.";
    throw new ApiError(401, "required", message);
  });
  app.setNotFoundHandler(({ method, url }) => {
    throw notImplemented(`${method} ${url}`);
  });
  app.setErrorHandler((error: Error, _request, reply) => {
    const { code, body } = asApiError(error);
    return reply.code(code).send(body);
  });

  const compute = new Compute(context);
  const endWatch = compute.operations.watch();
  app.addHook("onClose", async () => endWatch());
  app.addHook("onRequest", () => compute.operations.settle());
  app.all(`${COMPUTE}*`, ({ method, url, query, body, headers }) => {
    const path = new URL(url, "http://lab").pathname.slice(COMPUTE.length);
    return compute.answer({
      method,
      path,
      query: query as Record<string, string>,
      body: (body ?? {}) as Resource,
      // The lab's commands and the tests call the API with curl, and no plugin does.
      isByHand: headers["user-agent"]?.startsWith("curl/") ?? false,
    });
  });
  app.get("/", async () => ({ ok: true }));
  registerConditions(app, context.store);
  registerAccounts(app, context.store);
  registerProjectPolicy(app, context.store);
  registerOsLogin(app, context.store);
  registerMonitoring(app, context.store);
  return app;
}

function asApiError(error: Error): { code: number; body: unknown } {
  if (error instanceof ApiError) return { code: error.code, body: error.body() };
  // A missing image must not be a 500, which Google's provider would retry for minutes.
  const isMissing = error instanceof MissingImageError;
  const known = new ApiError(
    isMissing ? 501 : 500,
    isMissing ? "notImplemented" : "internalError",
    error.message,
  );
  return { code: known.code, body: known.body() };
}
