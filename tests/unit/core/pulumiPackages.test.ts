import { type PulumiPackage, unsupportedPackages } from "../../../core/pulumiPackages.ts";

test.each<[PulumiPackage, string, boolean]>([
  ["@pulumi/command", "1.2.0", false],
  ["@pulumi/command", "1.2.1", true],
  ["@pulumi/command", "4.5.0", false],
  ["@pulumi/gcp", "8.41.1", false],
  ["@pulumi/gcp", "9.0.0", false],
  ["@pulumi/gcp", "9.31.0", false],
  ["@pulumi/gcp", "9.32.1", true],
  ["@pulumi/gcp", "10.0.0", true],
  ["@pulumi/gcp", "10.1.0", true],
  ["@pulumi/gcp", "11.0.0", false],
  ["@pulumi/pulumi", "3.99.0", false],
  ["@pulumi/pulumi", "3.300.0-alpha.x1", true],
  ["@pulumi/tls", "latest", false],
])("%s %s is supported: %s", (name, version, isSupported) => {
  expect(unsupportedPackages([{ name, version }]) === "").toBe(isSupported);
});

test("the message names each package once, with one command that fixes all", () => {
  const sdk = { name: "@pulumi/pulumi", version: "3.150.0" } as const;
  expect(
    unsupportedPackages([sdk, { name: "@pulumi/gcp", version: "11.1.0" }, sdk])
      .split("\n")
      .slice(1),
  ).toEqual([
    "  - @pulumi/pulumi: got 3.150.0, but needs ^3.248.0",
    "  - @pulumi/gcp: got 11.1.0, but needs ^9.32.1 || ^10.0.0",
    "Run `npm install '@pulumi/pulumi@^3.248.0' '@pulumi/gcp@^9.32.1 || ^10.0.0' && npm dedupe`.",
  ]);
});

test("the command for an old provider stays within its major version", () => {
  expect(unsupportedPackages([{ name: "@pulumi/gcp", version: "9.20.0" }])).toContain(
    "`npm install '@pulumi/gcp@^9.32.1' && npm dedupe`",
  );
});
