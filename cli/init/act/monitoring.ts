import type { Monitoring } from "../../alerts/monitoringApi.ts";
import { deliveryTo } from "../../alerts/policies.ts";
import { type MonitoringEffect, NEW_CHANNEL } from "../decide/action.ts";

/** Returns the function that makes a change in Cloud Monitoring. It remembers the name that Google gives the new channel. */
export function monitoringCaller(monitoring: Monitoring): (effect: MonitoringEffect) => Promise<unknown> {
  let newChannel = "";
  const delivery = (channels: readonly string[] | undefined) =>
    channels && deliveryTo(channels.map((name) => (name === NEW_CHANNEL ? newChannel : name)));
  return async (effect) => {
    switch (effect.kind) {
      case "createMetrics":
        return monitoring.createMetrics(effect.location);
      case "createChannel": {
        const channel = {
          type: "email",
          displayName: effect.address,
          labels: { email_address: effect.address },
        };
        newChannel = await monitoring.create("notificationChannels", channel);
        return newChannel;
      }
      case "createAlertPolicy":
        return monitoring.create("alertPolicies", { ...effect.fields, ...delivery(effect.channels) });
      case "updateAlertPolicy":
        return monitoring.update(effect.name, { ...effect.fields, ...delivery(effect.channels) });
      case "deleteAlertPolicy":
        return monitoring.delete(effect.name);
    }
  };
}
