import { randomUUID } from "node:crypto";
import type { AlertPolicy } from "../../../../cli/alerts/monitoringApi.ts";
import { type Action, type MonitoringEffect, withChannelNames } from "../../../../cli/init/decide/action.ts";
import { applyCommand } from "./commands.ts";
import type { Scene } from "./scene.ts";

/** Changes a scene as an action would change the world. */
export function applyAction(scene: Scene, { command, effect }: Action): void {
  if (command) applyCommand(scene, command);
  if (effect) applyEffect(scene, effect);
}

function applyEffect(scene: Scene, effect: MonitoringEffect): void {
  const { monitoring } = scene;
  switch (effect.kind) {
    case "createChannel": {
      const { address } = effect;
      const name = `projects/p/notificationChannels/${randomUUID()}`;
      monitoring.channels.push({
        name,
        displayName: address,
        enabled: true,
        labels: { email_address: address },
      });
      break;
    }
    case "createAlertPolicy":
      monitoring.policies.push({
        name: randomUUID(),
        enabled: true,
        ...withChannelNames(effect.fields, monitoring.channels),
      } as AlertPolicy);
      break;
    case "updateAlertPolicy":
      Object.assign(
        monitoring.policies.find(({ name }) => name === effect.name) ?? {},
        withChannelNames(effect.fields, monitoring.channels),
      );
      break;
    case "deleteAlertPolicy":
      monitoring.policies = monitoring.policies.filter(({ name }) => name !== effect.name);
      break;
  }
}
