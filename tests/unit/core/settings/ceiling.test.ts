import { settingChanges } from "../../../../core/plan/changes.ts";
import { resolveSettings, SETTING_NAMES, SETTINGS, settingsArgs } from "../../../../core/settings/index.ts";
import { REQUIRED } from "./parsed.ts";

const CEILING = 2 ** 20;

function refusalOf(args: object): string {
  try {
    resolveSettings({ ...REQUIRED, ...args });
    return "accepted";
  } catch (error) {
    return (error as Error).message;
  }
}
const tooLarge = (name: string) =>
  `1 problem in the settings; nothing was changed:\n  - ${name}: got a value; it is too large: use at most 1,048,576 characters, without deep nesting`;

test.each(SETTING_NAMES)("%s is refused past the ceiling, without its value", (name) => {
  const long = "a".repeat(CEILING + 1);
  const cyclic: unknown[] = [];
  cyclic.push(cyclic);
  const deep = `{"a":${"[".repeat(100_000)}${"]".repeat(100_000)}}`;
  for (const value of [long, [long], { a: long }, { [long]: "" }, cyclic, { a: cyclic }])
    expect(refusalOf({ [name]: value })).toBe(tooLarge(name));
  for (const text of [long, deep])
    expect(refusalOf(settingsArgs({ ...REQUIRED, [name]: text }))).toBe(tooLarge(name));
});

test("empty entries count too", () => {
  expect(refusalOf({ zones: Array(CEILING + 1).fill("") })).toBe(tooLarge("zones"));
});

test("a value at the ceiling is read as usual", () => {
  const podCidr = `10.200.0.0${" ".repeat(CEILING - 13)}/16`;
  expect(resolveSettings({ ...REQUIRED, podCidr }).settings.podCidr).toBe("10.200.0.0/16");
});

test("the lower limits stay, and the largest metadata is accepted", () => {
  const value = '"'.repeat(249 * 1024);
  expect(refusalOf(settingsArgs({ vmMetadata: JSON.stringify({ a: value, b: value }) }))).toBe("accepted");
  expect(refusalOf({ vmMetadata: { a: "a".repeat(300_000) } })).toContain("use at most 256 KB");
});

test.each<[string, object]>([
  ["labels.team", { labels: { team: "A".repeat(500_000) } }],
  ["labels", { labels: { ["A".repeat(500_000)]: "A" } }],
  ["machineType", { machineType: "a".repeat(500_000) }],
  ["etcdFlags.cipher-suites", { etcdFlags: { "cipher-suites": "a".repeat(500_000) } }],
  ["aaaa", { ["a".repeat(500_000)]: "" }],
])("below the ceiling, the refusal of a long %s is short", (name, args) => {
  expect(refusalOf(args)).toContain(`- ${name}`);
  expect(refusalOf(args).length).toBeLessThan(3000);
});

test("a setting with many problems does not hide those of the others", () => {
  const lines = refusalOf({ extraSans: Array(5000).fill("!"), podCidr: "x" }).split("\n");
  expect(lines[0]).toMatch(/^5001 problems/);
  expect(lines).toContain("  - extraSans: 4980 more problems are not shown");
  expect(lines).toContainEqual(expect.stringContaining('podCidr: got "x"'));
  expect(lines).toHaveLength(23);
});

test("of 5,000 source ranges, which is all that a firewall rule can have, the removed one is found", () => {
  const was = Array.from({ length: 5000 }, (_, n) => `10.${n >> 7}.${(n & 127) * 2}.0/24`);
  const { settings } = resolveSettings({ ...REQUIRED, apiServerSourceRanges: was.slice(1) });
  const loss = SETTINGS.apiServerSourceRanges.takesAway(was, settings.apiServerSourceRanges, settings);
  expect(loss?.detail).toMatch(/addresses in 10\.0\.0\.0\/24$/);
  expect(settingChanges({ apiServerSourceRanges: was }, settings)[0]).toContain('removes "10.0.0.0/24":');
});
