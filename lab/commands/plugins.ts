import type { Command } from "./command.ts";
import { providerFor } from "./shared/providers.ts";
import { pluginKinds } from "./shared/toolchain.ts";

/** One line for each plugin that the engine will find. */
export function describePlugins(): string[] {
  const words = {
    official: "official",
    "stand-in": "the lab's stand-in for the official plugin",
    none: "missing; run lab/bin/setup",
  };
  return pluginKinds().map(({ name, version, kind }) => {
    const provider = providerFor(name);
    return `${name} ${version}: ${provider ? `${provider}, behind the lab's own plugin` : words[kind]}`;
  });
}

/** Shows which plugins are in use. */
export const plugins: Command = {
  name: "plugins",
  usage: "",
  summary: "show whether each Pulumi plugin is the official one, a stand-in or a Terraform provider",
  async run() {
    console.log(describePlugins().join("\n"));
    return 0;
  },
};
