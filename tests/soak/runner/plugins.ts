import { asksForProviders } from "../../../lab/commands/shared/providers.ts";
import { pluginKinds } from "../../../lab/commands/shared/toolchain.ts";

/** These suites depend most on what Google's provider plans and sends, so they run on its real code. */
export const ON_PROVIDERS: readonly string[] = [
  "foundations",
  "lastCopy",
  "pendingCreates",
  "production",
  "productionIncidents",
  "refusals",
  "restoreCommand",
  "unpredicted",
];

/**
 * Returns a function that names the plugins for a suite: `stand-in`, `terraform`, `official` or `mixed`. If
 * `ETCD_LAB_PLUGINS` is set, its choice applies to every suite.
 */
export function choosePlugins(): (suite: string) => string {
  if (asksForProviders()) return () => "terraform";
  const [kind = "", ...others] = new Set(pluginKinds().map((plugin) => plugin.kind));
  const installed = others.length > 0 ? "mixed" : kind;
  return (suite) => (!process.env.ETCD_LAB_PLUGINS && ON_PROVIDERS.includes(suite) ? "terraform" : installed);
}
