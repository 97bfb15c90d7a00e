import { readFileSync } from "node:fs";
import { join } from "node:path";
import { olderCheckoutWarning, PROGRAM_RELEASE } from "../../../core/programRelease.ts";
import { ROOT } from "../repository.ts";

const [major = 0, minor = 0, patch = 0] = PROGRAM_RELEASE.split(".").map(Number);

test("the upgrade steps have a section for this release, and none that is newer", () => {
  const page = readFileSync(join(ROOT, "UPGRADING.md"), "utf8");
  expect(/^## (\d+\.\d+\.\d+)$/m.exec(page)?.[1]).toBe(PROGRAM_RELEASE);
});

test.each([`${major}.${minor}.${patch + 1}`, `${major}.${minor + 91}.0`, `${major + 1}.0.0`])(
  "a stack that %s has deployed gets a warning with both releases and the fix",
  (recorded) => {
    expect(olderCheckoutWarning(recorded)).toMatch(new RegExp(`${PROGRAM_RELEASE}.*${recorded}.*npm ci`));
  },
);

test.each([
  PROGRAM_RELEASE,
  "0.8.99",
  "0.9.0",
  undefined,
  null,
  99,
  "",
  "99",
  "v99.0.0",
  "99.0.0\n\x1b[2J",
  ["99.0.0"],
])("the record %j is ignored", (recorded) => expect(olderCheckoutWarning(recorded)).toBe(""));
