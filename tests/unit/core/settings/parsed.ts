import { resolveSettings, settingsArgs } from "../../../../core/settings/index.ts";

/** The one setting that has no default. */
export const REQUIRED = { etcdVersion: "3.4.10" } as const;

/** Parses a stack's configuration as Pulumi stores it: strings, with JSON for lists and maps. */
export const parseSettings = (raw: Readonly<Record<string, string>>) =>
  resolveSettings(settingsArgs({ ...REQUIRED, ...raw }));
