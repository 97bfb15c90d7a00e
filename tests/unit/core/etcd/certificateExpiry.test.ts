import { expiryWarning } from "../../../../core/etcd/certificateExpiry.ts";
import { defaultSettings } from "../../../../core/settings/index.ts";

const SETTINGS = defaultSettings();
const NOW = new Date("2030-01-01T00:00:00Z");

function endIn(hours: number): string {
  return new Date(NOW.getTime() + hours * 3_600_000).toISOString();
}

const warning = (name: string, hours: number) => expiryWarning(name, endIn(hours), SETTINGS, NOW);

test("a leaf with more than twice its early-renewal window left gets no warning", () => {
  expect(warning("controller-0", 1440)).toBeUndefined();
  expect(warning("kubernetes", 8760)).toBeUndefined();
});

test("a leaf with less time left gets a warning that says when an up will renew it", () => {
  expect(warning("controller-0", 1439.5)).toBe(
    "certificate controller-0 expires in 1439 hours, at 2030-03-01T23:30:00.000Z; " +
      "run `pulumi up` after 2030-01-30T23:30:00.000Z to renew it without a restart",
  );
});

test("an expired leaf is reported as expired", () => {
  expect(warning("kubernetes", -1)).toMatch(
    /^certificate kubernetes has expired, at 2029-12-31T23:00:00\.000Z;/,
  );
});

test("by default, nothing expires or gets a warning in a cluster's first nine years", () => {
  const nineYears = 9 * 8760;
  expect(warning("etcd-client", SETTINGS.certValidityHours - nineYears)).toBeUndefined();
  expect(warning("ca-1", SETTINGS.caValidityHours - nineYears)).toBeUndefined();
});

test("with short-lived certificates, a CA gets its warning once a new one would outlive it", () => {
  const settings = { ...SETTINGS, certValidityHours: 2160 };
  expect(expiryWarning("ca-1", endIn(2160), settings, NOW)).toBeUndefined();
  expect(expiryWarning("ca-1", endIn(2159), settings, NOW)).toContain("expires in 2159 hours");
});

test("a CA that expires within a year gets a warning to replace it", () => {
  expect(warning("ca-2", 8759)).toBe(
    "CA generation 2 expires in 8759 hours, at 2030-12-31T23:00:00.000Z, and every certificate that it has signed stops working with it. " +
      "Rotate it: docs/operate/certificates.md",
  );
  expect(warning("ca-2", 0)).toMatch(/^CA generation 2 has expired, /);
});

test("an unreadable expiry time, as in a preview, gets no warning", () => {
  expect(expiryWarning("ca-1", "unknown", SETTINGS, NOW)).toBeUndefined();
});
