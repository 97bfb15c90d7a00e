import type { FastifyInstance } from "fastify";
import { ApiError, notImplemented } from "../api/errors.ts";
import { grants, projectPolicy } from "../api/iamPolicies.ts";
import type { Store } from "../api/store.ts";
import { type Account, accountOf } from "../storage/token.ts";
import { emptyState, type Method, MonitoringError, type MonitoringState, methodFor } from "./project.ts";

export const MONITORING_HOST = "monitoring.googleapis.com";
const WRITE_SCOPES = /\/auth\/(monitoring(\.write)?|cloud-platform)$/;

/** Cloud Monitoring, under `/monitoring`. `PUT /monitoring/outage` with a `code` makes it fail, until one without. */
export function registerMonitoring(app: FastifyInstance, store: Store): void {
  let outage: number | undefined;
  app.put<{ Body: { code?: number } }>("/monitoring/outage", ({ body }) => {
    outage = body.code;
    return {};
  });
  app.all("/monitoring/*", ({ method: verb, url, headers, body }) => {
    const method = methodFor(verb, new URL(url, "http://lab"));
    if (!method) throw notImplemented(`${verb} ${url}`);
    if (outage) throw new ApiError(outage, "backendError", "The service is currently unavailable.");
    // The operator's token may do everything, as in the lab's other APIs.
    const account = accountOf(String(headers.authorization).replace(/^Bearer /, ""));
    if (account) requireAccess(account, method, store);
    const path = `monitoring/${method.project}`;
    const state = (store.get(path) as MonitoringState | undefined) ?? emptyState();
    try {
      const answer = method.answer(state, body);
      if (verb !== "GET") store.put(path, state);
      return answer;
    } catch (error) {
      throw error instanceof MonitoringError ? new ApiError(error.code, "invalid", error.message) : error;
    }
  });
}

function requireAccess({ email, scopes }: Account, { project, permission }: Method, store: Store): void {
  if (!scopes.some((scope) => WRITE_SCOPES.test(scope)))
    throw new ApiError(403, "forbidden", "Request had insufficient authentication scopes.");
  const isWriter = grants(
    projectPolicy(project, store),
    `serviceAccount:${email}`,
    "roles/monitoring.metricWriter",
  );
  if (permission !== "monitoring.timeSeries.create" || !isWriter)
    throw new ApiError(403, "forbidden", `Permission ${permission} denied (or the resource may not exist).`);
}
