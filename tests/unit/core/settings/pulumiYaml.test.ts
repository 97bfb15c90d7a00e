import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { recommendedRelease } from "../../../../core/etcd/upgrades.ts";
import { SETTING_NAMES } from "../../../../core/settings/index.ts";
import { parseSettings, REQUIRED } from "./parsed.ts";

const PREFIX = "etcd-on-gce:";

type Config = Record<string, unknown>;

function configOf(file: string): Config {
  return (parse(readFileSync(join(import.meta.dirname, "../../../..", file), "utf8")) as { config: Config })
    .config;
}

/** Converts configuration as Pulumi does for a program: strings stay, and everything else becomes JSON. */
function asRaw(config: Config): Record<string, string> {
  return Object.fromEntries(
    Object.entries(config)
      .filter(([key]) => key.startsWith(PREFIX))
      .map(([key, value]) => [
        key.slice(PREFIX.length),
        typeof value === "string" ? value : JSON.stringify(value),
      ]),
  );
}

test("the defaults in Pulumi.yaml match the settings of an empty stack", () => {
  const declared = Object.entries(configOf("Pulumi.yaml") as Record<string, { default: unknown }>);
  // With a default there, the program could not tell that a running cluster's stack has never set sshReach.
  expect(declared.map(([name]) => name)).toEqual(SETTING_NAMES.filter((name) => name !== "sshReach"));
  const defaults = declared.map(([name, setting]) => [PREFIX + name, setting.default]);
  const raw = asRaw(Object.fromEntries(defaults));
  // Without a default, Pulumi would refuse the stack with an error of its own, which names no fix.
  expect(raw.etcdVersion).toBe("");
  expect(parseSettings({ ...raw, ...REQUIRED })).toEqual(parseSettings({}));
});

test.each(["dev", "prod"])("%s has the recommended release", (stack) => {
  const { settings } = parseSettings(asRaw(configOf(`tests/stacks/Pulumi.${stack}.yaml`)));
  expect(settings.etcdVersion).toBe(recommendedRelease());
});

test("prod has three zones, protection, no public addresses, and no warnings", () => {
  const { settings, warnings } = parseSettings(asRaw(configOf("tests/stacks/Pulumi.prod.yaml")));
  expect(settings).toMatchObject({ sshReach: "iap", deletionProtection: true });
  expect(new Set(settings.zones).size).toBe(3);
  expect(warnings).toEqual([]);
});
