import { currentMocks, mockRun, USE_TEST_HELPER } from "./mockRun.ts";

/**
 * Refuses a test that uses `pulumi.runtime.setMocks` alone. Such mocks lack the answers that the cluster needs, and by
 * the time it finds that out, an error can no longer reach the test, which would time out.
 *
 * @throws Error that names the test helper.
 */
export function refusePlainMocks(): void {
  if (currentMocks() && !mockRun()) throw new Error(USE_TEST_HELPER);
}
