import { exposuresOf } from "../../../../cli/guard/rules/exposure.ts";
import { step } from "./steps.ts";

const exposures = (range: string, ...ports: string[]) =>
  exposuresOf(
    { allows: [{ protocol: "tcp", ports }], sourceRanges: [range] },
    step("create", "firewall", "rule").urn,
  );

test.each([
  ["10.0.0.0/7", true],
  ["10.0.0.0/8", false],
  ["192.0.2.0/24", false],
  ["2000::/8", true],
  ["2001:db8::/31", true],
  ["2001:db8::/32", false],
  ["2001:db8::1", false],
])("the widest range is a /8 in IPv4 and a /32 in IPv6: %s is too wide: %s", (range, isTooWide) => {
  expect(exposures(range, "22").map((exposure) => exposure.range)).toEqual(isTooWide ? [range] : []);
});

test.each([
  [["2379-2380"], [2379, 2380]],
  [["23-2378", "2381-6442"], []],
  [["80", "6443"], [6443]],
  [[], [22, 2379, 2380, 6443]],
])("a rule for the ports %j exposes %j", (allowed, exposed) => {
  expect(exposures("0.0.0.0/0", ...allowed).flatMap(({ ports }) => ports)).toEqual(exposed);
});

test.each([
  ["22", "sshSourceRanges"],
  ["2379", "apiServerSourceRanges"],
  ["6443", "podCidr"],
])("the advice for port %s names %s", (port, setting) => {
  expect(exposures("0.0.0.0/0", port)).toMatchObject([{ safeWay: expect.stringContaining(setting) }]);
});
