import { type PropertyMap, plain } from "../framework/index.ts";

/** The stack's `gcp:` settings. */
export interface Config {
  readonly project: string;
  readonly region?: string;
  readonly zone?: string;
  readonly accessToken: string;
  /** Each ends in a slash. */
  readonly computeEndpoint: string;
  readonly iamEndpoint: string;
  readonly osLoginEndpoint: string;
  readonly addsAttributionLabel: boolean;
  /** The service account to act as. The lab supports this only for OS Login. */
  readonly impersonates?: string;
}

/** Settings that change what the official plugin creates, and that the stand-in does not support. */
const UNSUPPORTED = [
  "defaultLabels",
  "impersonateServiceAccountDelegates",
  "pulumiAttributionLabelAdditionStrategy",
  "userProjectOverride",
];

/** A closed loopback port, so that no request leaves the machine. */
const nowhere = (setting: string) => `http://127.0.0.1:9/gcp:${setting}-is-not-set/`;

/** @throws Error if a setting is missing or unsupported. The stand-in never talks to the real cloud. */
export function parseConfig(args: PropertyMap): Config {
  const settings = plain<Record<string, string | undefined>>(args);
  const needed = (name: string): string => {
    const value = settings[name];
    if (value) return value;
    throw new Error(
      `gcp:${name} is not set: the lab's stand-in for the gcp plugin only works in the lab; on Google Cloud use Pulumi's own plugin`,
    );
  };
  const unknown = UNSUPPORTED.find((name) => settings[name]);
  if (unknown) throw new Error(`the lab does not support gcp:${unknown}; remove it from the lab's stack`);
  const required = (name: string) => endpoint(name, needed(name));
  const optional = (name: string) => endpoint(name, settings[name] ?? nowhere(name));
  const impersonates = settings.impersonateServiceAccount;
  return {
    project: needed("project"),
    ...(settings.region ? { region: settings.region } : {}),
    ...(settings.zone ? { zone: settings.zone } : {}),
    accessToken: needed("accessToken"),
    addsAttributionLabel: String(settings.addPulumiAttributionLabel) !== "false",
    ...(impersonates ? { impersonates } : {}),
    // A provider that impersonates an account only calls OS Login, and the others need not call it at all.
    computeEndpoint: impersonates ? nowhere("computeCustomEndpoint") : required("computeCustomEndpoint"),
    osLoginEndpoint: impersonates ? required("osLoginCustomEndpoint") : optional("osLoginCustomEndpoint"),
    // Service accounts use this endpoint, not iamCustomEndpoint. A stack without accounts does not set it.
    iamEndpoint: impersonates ? nowhere("iamBetaCustomEndpoint") : optional("iamBetaCustomEndpoint"),
  };
}

/** @throws Error for an address that the official plugin refuses. */
function endpoint(name: string, url: string): string {
  if (/\/[^/]+\/$/.test(url)) return url;
  throw new Error(
    `gcp:${name} (${JSON.stringify(url)}) doesn't match regexp ".*/[^/]+/$": end it with a slash`,
  );
}
