import type { PluginDefinition } from "../framework/index.ts";
import { Api } from "./api.ts";
import { parseConfig } from "./config.ts";
import { handlerOf, type Provider } from "./handler.ts";
import { kindsOf } from "./kinds.ts";
import { lookUps } from "./lookUps.ts";
import { osLoginApi } from "./sshPublicKey.ts";

/** The stand-in for the official gcp plugin. The default version is the one that was recorded. */
export function gcpPlugin(version = "9.35.0"): PluginDefinition {
  let provider: Provider | undefined;
  const configured = (): Provider => {
    if (!provider) throw new Error("the gcp plugin is used before it is configured");
    return provider;
  };
  return {
    name: "gcp",
    version,
    acceptsSecrets: false,
    configure(args) {
      const config = parseConfig(args);
      provider = {
        config,
        compute: new Api(config.computeEndpoint, config.accessToken),
        iam: new Api(config.iamEndpoint, config.accessToken),
        osLogin: osLoginApi(config),
      };
    },
    resources: Object.entries(kindsOf(version)).map(([type, kind]) => handlerOf(type, kind, configured)),
    functions: lookUps(configured),
  };
}
