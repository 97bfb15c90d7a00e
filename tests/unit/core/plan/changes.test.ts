import * as fc from "fast-check";
import { declaredSettings, settingChanges } from "../../../../core/plan/changes.ts";
import { effectText } from "../../../../core/settings/effects.ts";
import { SETTINGS, type Settings } from "../../../../core/settings/index.ts";
import { settingsOf } from "./cases.ts";

const DEFAULTS = settingsOf({});
const RANGES = ["10.250.0.0/24", "10.251.0.0/24", "10.252.0.0/24", "10.253.0.0/24"];

const changes = (from: Partial<Settings>, to: Partial<Settings>) =>
  settingChanges(declaredSettings({ ...DEFAULTS, ...from }), { ...DEFAULTS, ...to });

/** The line for one setting, without its name and its effect. */
function change<Name extends keyof typeof SETTINGS>(name: Name, from: Settings[Name], to: Settings[Name]) {
  const effect = `: ${effectText(SETTINGS[name].effect)}`;
  return changes({ [name]: from }, { [name]: to })[0]?.slice(name.length + 1, -effect.length);
}

describe("a list", () => {
  test.each(["apiServerSourceRanges", "sshSourceRanges", "metricsSourceRanges"] as const)(
    "%s shows a fifth range",
    (name) => {
      expect(change(name, RANGES, [...RANGES, "172.16.0.0/12"])).toBe('adds "172.16.0.0/12"');
    },
  );

  test("shows every entry that is added or removed, however many there are", () => {
    const many = Array.from({ length: 200 }, (_, index) => `172.16.${index}.0/24`);
    expect(change("sshSourceRanges", RANGES, [...many, ...RANGES.slice(1).reverse()])).toBe(
      `adds "${many.join('", "')}" and removes "10.250.0.0/24"`,
    );
    expect(change("caTrusted", [1, 2], [2])).toBe("removes 1");
  });

  test.each([[RANGES.toReversed()], [[...RANGES, "10.250.0.0/24"]]])(
    "with the same entries says so",
    (to) => {
      expect(change("sshSourceRanges", RANGES, to)).toBe(
        `${JSON.stringify(RANGES)} → ${JSON.stringify(to)} (no new or removed entries)`,
      );
    },
  );

  test("of zones also shows the order, which decides where each controller is", () => {
    expect(change("zones", ["a", "b"], ["c", "a"])).toBe('["a","b"] → ["c","a"] (adds "c" and removes "b")');
  });

  test("that is not known yet is not said to lose its entries", () => {
    expect(change("sshSourceRanges", RANGES, ["not known yet"])).toBe(
      `${JSON.stringify(RANGES)} → ["not known yet"]`,
    );
  });
});

test.each(["image", "diskKmsKey", "etcdSha256", "subnetwork", "restoreFrom"] as const)(
  "a long %s is shown in full",
  (name) => {
    const start = "x".repeat(300);
    expect(change(name, `${start}1`, `${start}2`)).toBe(`"${start}1" → "${start}2"`);
  },
);

test("sizes are not rounded", () => {
  expect(change("quotaBackendBytes", 2 ** 31, 2 ** 31 + 1)).toBe("2 GiB → 2147483649 bytes");
  expect(change("quotaBackendBytes", 2 ** 29, 2 ** 29 + 1)).toBe("512 MiB → 536870913 bytes");
});

describe("a map", () => {
  test("shows the end of a changed entry", () => {
    const [from, to] = ["B", "C"].map((end) => `ssh-ed25519 ${"A".repeat(67)}${end}`) as [string, string];
    expect(
      change("bastion", { host: "a", user: "b", hostKey: from }, { host: "a", user: "b", hostKey: to }),
    ).toBe(`{"hostKey":"${from}",…} → {"hostKey":"${to}",…}`);
  });

  test("whose keys are in another order has not changed", () => {
    expect(changes({ labels: { a: "1", b: "2" } }, { labels: { b: "2", a: "1" } })).toEqual([]);
  });

  test("shows a long script from where it differs", () => {
    const script = (word: string) => ({ script: `${"a".repeat(9000)}${word}${"z".repeat(9000)}` });
    expect(change("vmMetadata", script("old"), script("newer"))).toMatch(
      /^\{"script":…"a+oldz{1,300}"… \(18003 characters\)\} → \{"script":…"a+newerz{1,300}"… \(18005 characters\)\}$/,
    );
  });

  test("says so if an excerpt leaves out a later change", () => {
    const script = (word: string) => ({ script: `${word}${"z".repeat(600)}${word}` });
    expect(change("vmMetadata", script("old"), script("new"))).toContain("with more changes than are shown");
  });

  test("never shows two different values in the same way, even where spaces collapse", async () => {
    const piece = fc.constantFrom("a", " ", "\u00a0", "\u200b", "?", "`", "\n", "😀", "😁", "x".repeat(199));
    const text = fc.array(piece, { maxLength: 4 }).map((pieces) => pieces.join(""));
    const rendered = (line = "") =>
      line
        .replace(/\s+/g, " ")
        .replace(/\p{Cf}/gu, "?")
        .replaceAll("`", "");
    await fc.assert(
      fc.property(text, text, text, text, (start, one, other, end) => {
        fc.pre(one !== other);
        const line = change("vmMetadata", { key: start + one + end }, { key: start + other + end });
        const [from, to] = rendered(line).split(" → ");
        expect(from).not.toBe(to);
      }),
      { numRuns: 2000 },
    );
  });
});

test("no secret is shown", () => {
  const secrets = (word: string) => ({
    etcdDownloadBaseUrl: `https://user:secret-${word}@${word}.example`,
    caPrivateKeys: { "ca-1": `secret-${word}` },
  });
  expect(changes(secrets("a"), secrets("b"))).toEqual([
    expect.stringMatching(/^etcdDownloadBaseUrl "https:\/\/a.example" → "https:\/\/b.example": /),
  ]);
});
