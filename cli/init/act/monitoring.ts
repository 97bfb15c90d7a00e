import type { Channel, Monitoring } from "../../alerts/monitoringApi.ts";
import { type MonitoringEffect, withChannelNames } from "../decide/action.ts";

/** Makes a change in Cloud Monitoring. @param created the channels that this run has created, to which a new one is added. */
export async function callMonitoring(
  monitoring: Monitoring,
  effect: MonitoringEffect,
  created: Channel[],
): Promise<unknown> {
  switch (effect.kind) {
    case "createMetrics":
      return monitoring.createMetrics(effect.location);
    case "createChannel":
      return created.push(await monitoring.createEmailChannel(effect.address));
    case "createAlertPolicy":
      return monitoring.createPolicy(withChannelNames(effect.fields, created));
    case "updateAlertPolicy":
      return monitoring.update(effect.name, withChannelNames(effect.fields, created));
    case "deleteAlertPolicy":
      return monitoring.delete(effect.name);
  }
}
