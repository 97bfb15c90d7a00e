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

test("a program is refused if its @pulumi/gcp can replace disks and VMs", () => {
  mockGcpVersion = "9.31.0";
  expect(requirePulumiPackages).toThrow("@pulumi/gcp: got 9.31.0, but needs ^9.32.1");
  mockGcpVersion = "9.32.1";
  expect(requirePulumiPackages).not.toThrow();
});
