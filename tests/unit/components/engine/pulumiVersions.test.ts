import * as pulumi from "@pulumi/pulumi";
import { requirePulumiPackages } from "../../../../components/engine/pulumiVersions.ts";

let mockGcpVersion: string;
jest.mock("node:fs", () => {
  const fs = jest.requireActual("node:fs");
  const readFileSync = (path: string, ...rest: unknown[]) =>
    String(path).endsWith("@pulumi/gcp/package.json")
      ? JSON.stringify({ version: mockGcpVersion })
      : fs.readFileSync(path, ...rest);
  return { ...fs, readFileSync };
});

test.each([
  ["9.14.0", [[expect.stringContaining("@pulumi/gcp 9.14.0 can replace disks and VMs")]]],
  ["10.1.0", []],
])("a program with @pulumi/gcp %s runs, and is warned only about a known defect", (version, warnings) => {
  mockGcpVersion = version;
  const warn = jest.spyOn(pulumi.log, "warn").mockClear().mockResolvedValue();
  requirePulumiPackages();
  expect(warn.mock.calls).toEqual(warnings);
});
