import { networkInterfaces } from "node:os";
import type { Options } from "execa";
import { ROOT } from "../../../lab/checkout.ts";
import { startProcess, type TextProcess } from "../../e2e/harness/textProcess.ts";
import { JEST, JEST_FLAGS } from "../runner/runSuite.ts";

/** Tells the Jest process inside the namespace which group of tests to run. */
const GROUP_VARIABLE = "SOAK_GROUP_IN_OWN_NETWORK";
const GROUP_TIMEOUT_MS = 2 * 3_600_000;

/** Runs a command in a new network namespace that has only a loopback interface. This needs root. */
export function inOwnNetwork(argv: readonly string[], options: Options): TextProcess {
  const isolated = ["--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"];
  return startProcess("unshare", [...isolated, ...argv], { cwd: ROOT, ...options });
}

/**
 * Defines a group of tests that must have no route out. Node.js cannot change its own namespace, so the group becomes
 * one test, which runs this test file again in a new one. The output has the result of each test in the group.
 */
export function testInOwnNetwork(group: string, defineTests: () => void): void {
  const chosen = process.env[GROUP_VARIABLE];
  if (chosen === undefined) test(`${group}, with no route out`, () => runGroup(group), GROUP_TIMEOUT_MS);
  if (chosen !== group) return;
  const addresses = Object.values(networkInterfaces()).flat();
  if (addresses.some((address) => !address?.internal))
    throw new Error(`${GROUP_VARIABLE} is set outside of the tests' own network; unset it`);
  describe(group, defineTests);
}

async function runGroup(group: string): Promise<void> {
  const argv = [JEST, ...JEST_FLAGS, "--json", "--runTestsByPath", expect.getState().testPath ?? ""];
  const { stdout } = await inOwnNetwork(argv, {
    env: { [GROUP_VARIABLE]: group },
    stderr: "inherit",
    timeout: GROUP_TIMEOUT_MS,
  });
  // Jest also succeeds if it has skipped tests.
  const { numPassedTests, numTotalTests } = JSON.parse(stdout);
  expect(numPassedTests).toBe(numTotalTests);
}
