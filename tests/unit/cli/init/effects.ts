import { randomUUID } from "node:crypto";
import type { AlertPolicy } from "../../../../cli/alerts/monitoringApi.ts";
import { type Effect, NEW_CHANNEL } from "../../../../cli/init/decide/action.ts";
import { inNamespace } from "../../../../cli/preflight/stackFile.ts";
import type { Scene } from "./scene.ts";

/** Changes a scene as an action would change the world. GitHub's actions have no effect that a scene models. */
export function applyEffect(scene: Scene, effect: Effect | undefined): void {
  const { monitoring } = scene;
  const delivery = (channels: readonly string[] | undefined) =>
    channels && {
      notificationChannels: channels.map((name) =>
        name === NEW_CHANNEL ? monitoring.channels.at(-1)?.name : name,
      ),
    };
  switch (effect?.kind) {
    case "enableApis":
      scene.apis.push(...effect.apis);
      break;
    case "createBucket":
      scene.addBucket(effect.bucket, effect.project, { location: effect.location });
      break;
    case "updateBucket":
      Object.assign(scene.buckets[effect.bucket]?.description ?? {}, effect.fields);
      break;
    case "createKey":
      scene.hasKey = true;
      break;
    case "createAccount":
      scene.accounts.push(effect.account);
      break;
    case "grant":
      scene.grant(effect.on, effect.member, effect.role);
      break;
    case "setPolicy":
      scene.setPolicy(effect.on, effect.policy);
      break;
    case "writeEnvFile":
      scene.envFile = effect.text;
      break;
    case "createStack":
      [scene.resources, scene.secretsProvider] = [0, effect.secretsProvider];
      break;
    case "setConfig":
      scene.set(inNamespace(effect.config, "etcd-on-gce"));
      Object.assign(scene.provider, inNamespace(effect.config, "gcp"));
      break;
    case "createChannel": {
      const { address } = effect;
      const name = `channel ${monitoring.channels.length} of ${address}`;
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
        ...effect.fields,
        ...delivery(effect.channels),
      } as AlertPolicy);
      break;
    case "updateAlertPolicy":
      Object.assign(
        monitoring.policies.find(({ name }) => name === effect.name) ?? {},
        effect.fields,
        delivery(effect.channels),
      );
      break;
    case "deleteAlertPolicy":
      monitoring.policies = monitoring.policies.filter(({ name }) => name !== effect.name);
      break;
  }
}
