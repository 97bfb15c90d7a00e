import {
  emptyState,
  MonitoringError,
  type MonitoringState,
  methodFor,
} from "../../../lab/monitoring/project.ts";
import { type Cloud, Refusal } from "../cloud.ts";
import type { Route } from "./call.ts";

/** A project's policies, channels and time series, which a test may read and edit. */
export function monitoringOf(cloud: Cloud, id: string): MonitoringState {
  const name = `projects/${id}/monitoring`;
  return (cloud.resources.get(name) ?? cloud.add(name, cloud.project(id), emptyState()))
    .json as MonitoringState;
}

/** Cloud Monitoring, as the lab has it, behind Google's real roles. */
export const MONITORING_ROUTES: readonly Route[] = [
  [
    /^(\w+) \/monitoring\//,
    (call, verb) => {
      const method = methodFor(verb, call.url);
      if (!method) throw new Error("no route");
      if (call.cloud.isMonitoringDown) throw new Refusal(503, "The service is currently unavailable.");
      call.require(method.permission, call.requireApi("monitoring", method.project));
      try {
        return method.answer(monitoringOf(call.cloud, method.project), call.body);
      } catch (error) {
        throw error instanceof MonitoringError ? new Refusal(error.code, error.message) : error;
      }
    },
  ],
];
