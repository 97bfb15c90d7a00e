import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Provider } from "./harness/provider.ts";
import type { WireMap } from "./harness/wire.ts";

/** One line of the recordings of the official plugin 9.35.0. */
interface Recording {
  type: string;
  case: string;
  inputs?: WireMap;
  change?: WireMap;
  remove?: string[];
  detailed?: Record<string, string>;
  replace?: boolean;
}

/**
 * A case where the recording is incomplete. It used a state without the server's fields, so the rule that compares the
 * old and new size did not fire. That rule is in the provider's source (ForceNewIfChange), and prevents data loss from
 * shrinking a disk in place by mistake.
 */
const REPLACED_BY_RULE = 'gcp:compute/disk:Disk {"size":10}';

const recordings = readFileSync(join(import.meta.dirname, "cases/gcp.jsonl"), "utf8")
  .trim()
  .split("\n")
  .map((line) => JSON.parse(line) as Recording);

const gcp = Provider.start("gcp", {
  project: "p1",
  region: "us-west1",
  zone: "us-west1-c",
  accessToken: "/dev/null/none",
  computeCustomEndpoint: "http://127.0.0.1:9/compute/v1/",
});

test.each(recordings.filter(({ inputs }) => inputs).map((recording) => [recording.type, recording] as const))(
  "%s rejects an unknown property",
  async (type, { inputs }) => {
    expect((await gcp.check(type, inputs ?? {})).failures).toEqual([]);
    expect((await gcp.check(type, { ...inputs, nosuchProperty: "x" })).failures).toHaveLength(1);
  },
);

describe("diff", () => {
  for (const recording of recordings.filter((r) => r.change)) {
    const change = JSON.stringify(recording.change);
    const removed = recording.remove ? ` without ${recording.remove}` : "";
    test(`${recording.type}: ${change}${removed}`, async () => {
      const base = baseOf(recording);
      const changed = { ...base, ...recording.change };
      for (const property of recording.remove ?? []) delete changed[property];
      const state = (await gcp.check(recording.type, base)).inputs;
      const old = { id: "id", inputs: state, outputs: state };
      // As in the recording, differences that appear without any change are noise: the state lacks the server's fields.
      const noise = await gcp.diff(recording.type, old, state);
      const result = await gcp.diff(recording.type, old, (await gcp.check(recording.type, changed)).inputs);
      const detailed = Object.fromEntries(
        Object.entries(result.detailed).filter(
          ([path]) => !(path in noise.detailed) && !/^(effective|pulumi)Labels/.test(path),
        ),
      );
      // The missing fields alone make the official plugin ask for a replacement. So differences under those properties
      // are not caused by the change.
      const isNoise = (path: string) => noise.replaces.includes(topLevel(path));
      const withoutNoise = (changes: Readonly<Record<string, string>> = {}) =>
        mapValues(changes, (kind, path) => (isNoise(path) ? kind.replace("_REPLACE", "") : kind));
      expect(withoutNoise(detailed)).toEqual(withoutNoise(recording.detailed));
      const byRule = `${recording.type} ${change}` === REPLACED_BY_RULE;
      if (byRule || recording.replace) expect(result.replaces).not.toEqual([]);
      else expect(result.replaces.filter((path) => !isNoise(path))).toEqual([]);
      expect(result.deleteBeforeReplace).toBe(result.replaces.length > 0);
    });
  }
});

function topLevel(path: string): string {
  return path.replace(/[.[].*/, "");
}

function mapValues<T>(
  map: Readonly<Record<string, T>>,
  change: (value: T, key: string) => T,
): Record<string, T> {
  return Object.fromEntries(Object.entries(map).map(([key, value]) => [key, change(value, key)]));
}

function baseOf({ type }: Recording): WireMap {
  const base = recordings.find((r) => r.type === type && r.case === "valid" && r.inputs)?.inputs;
  if (!base) throw new Error(`no valid case of ${type}`);
  return base;
}
