import { runPulumi } from "../../../commands/shared/pulumi.ts";
import { runQuietly } from "../../../commands/shared/quietRun.ts";
import { pluginKinds } from "../../../commands/shared/toolchain.ts";
import { start } from "../../../commands/start.ts";

jest.mock("../../../commands/boot", () => ({ boot: { run: jest.fn() } }));
// This keeps the tests from looking at the hosts of a lab that is running in this checkout.
jest.mock("../../../hosts/nspawnBackend", () => ({ knownHosts: () => [] }));
jest.mock("../../../commands/shared/pulumi", () => ({ runPulumi: jest.fn(), capturePulumi: () => "" }));
jest.mock("../../../commands/shared/quietRun", () => ({ runQuietly: jest.fn() }));
jest.mock("../../../commands/shared/toolchain", () => ({ pluginKinds: jest.fn() }));

afterEach(() => jest.restoreAllMocks());

test.each([
  ["suggests the stand-ins if it fails with an official plugin", "official", 255, true],
  ["does not suggest them if they are already in use", "stand-in", 255, false],
  ["does not suggest them if it succeeds", "official", 0, false],
] as const)("npm start %s", async (_, kind, exitCode, suggests) => {
  jest.spyOn(console, "log").mockImplementation();
  const printed = jest.spyOn(console, "error").mockImplementation();
  jest.mocked(runQuietly).mockResolvedValue(exitCode);
  jest.mocked(pluginKinds).mockReturnValue([
    { name: "tls", version: "5.5.1", kind: "stand-in" },
    { name: "gcp", version: "9.35.0", kind },
  ]);
  expect(await start.run([])).toBe(exitCode);
  expect(printed.mock.calls.join().includes("ETCD_LAB_PLUGINS=stand-in npm start")).toBe(suggests);
});

test.each([
  ["stand-in", true],
  ["official", false],
] as const)("with %s plugins, npm start says how to try the official ones: %s", async (kind, says) => {
  const printed = jest.spyOn(console, "log").mockImplementation();
  jest.mocked(runQuietly).mockResolvedValue(0);
  jest.mocked(pluginKinds).mockReturnValue([{ name: "gcp", version: "9.35.0", kind }]);
  await start.run([]);
  expect(printed.mock.calls.join().includes("ETCD_LAB_PLUGINS=official npm start")).toBe(says);
});

test("with flags for Pulumi, npm start shows Pulumi's own output", async () => {
  jest.spyOn(console, "log").mockImplementation();
  jest.mocked(runPulumi).mockResolvedValue(0);
  jest.mocked(pluginKinds).mockReturnValue([]);
  expect(await start.run(["--diff"])).toBe(0);
  expect(jest.mocked(runPulumi).mock.calls).toEqual([[expect.arrayContaining(["up", "--diff"])]]);
});
