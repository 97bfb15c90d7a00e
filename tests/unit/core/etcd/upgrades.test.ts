import { readFileSync } from "node:fs";
import { join } from "node:path";
import { knownSha256 } from "../../../../core/etcd/releases.ts";
import { MINORS, recommendedRelease, refuseUpgrade, refuseVersion } from "../../../../core/etcd/upgrades.ts";
import { parseVersion, type Version } from "../../../../core/etcd/version.ts";

const version = (text: string) => parseVersion(text) as Version;

test.each([
  ["3.4.10", "3.4.27", undefined],
  ["3.4.27", "3.4.27", undefined],
  ["3.4.27", "3.5.33", undefined],
  ["3.5.32", "3.6.14", undefined],
  ["3.5.31", "3.6.14", "below-floor"],
  ["3.6.0", "3.6.14", undefined],
  ["3.4.27", "3.6.14", "minor-skipped"],
  ["3.6.11", "3.7.3", undefined],
  ["3.6.10", "3.7.3", "below-floor"],
  ["3.7.3", "3.6.14", undefined],
  ["3.7.3", "3.6.10", "downgrade"],
  ["3.7.3", "3.5.33", "downgrade"],
  ["3.6.14", "4.0.0", "minor-skipped"],
  ["3.4.27", "3.4.10", "downgrade"],
  ["3.5.33", "3.4.27", "downgrade"],
  ["3.6.14", "3.5.33", undefined],
  ["3.6.14", "3.5.32", undefined],
  ["3.6.14", "3.5.31", "downgrade"],
  ["3.6.14", "3.4.27", "downgrade"],
])("from %s to %s: %s", (from, to, refusal) => {
  expect(refuseUpgrade(version(from), version(to))).toBe(refusal);
});

test("a new cluster gets 3.6, a cluster on 3.4 is sent to 3.5, and 3.7 is not recommended", () => {
  expect(recommendedRelease()).toMatch(/^3\.6\./);
  expect(recommendedRelease(4)).toMatch(/^3\.5\./);
  expect(recommendedRelease(7)).toMatch(/^3\.7\./);
  expect(recommendedRelease(8)).toBeUndefined();
});

test("each recommended release is supported, has a known checksum and can be upgraded to the next minor version", () => {
  const minors = Object.values(MINORS);
  for (const [index, { recommended, from }] of minors.entries()) {
    if (recommended) {
      expect(refuseVersion(recommended)).toBeUndefined();
      expect(knownSha256(recommended, "amd64")).toBeDefined();
    }
    const before = minors[index - 1]?.recommended;
    if (from && before) expect(refuseUpgrade(version(from), version(before))).toBeUndefined();
  }
});

test("remote/cluster/versions.py has the same version limits", () => {
  const script = readFileSync(join(import.meta.dirname, "../../../../remote/cluster/versions.py"), "utf8");
  const floors = Object.entries(MINORS).filter(([, { from }]) => from);
  expect(floors.length).toBeGreaterThan(0);
  const written = /^UPGRADE_FROM = \{(.*)\}$/m.exec(script)?.[1];
  const inPython = [...(written ?? "").matchAll(/(\d+): \("(\S+)", "(\S+)"\)/g)].map(([, ...found]) => found);
  expect(inPython).toEqual(
    floors.map(([minor, { from = "" }]) => [minor, from, MINORS[Number(minor) - 1]?.recommended]),
  );
  for (const [minor, { from = "" }] of floors) expect(version(from).minor).toBe(Number(minor) - 1);
});
