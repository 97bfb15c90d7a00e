import { providerBinaries } from "../../lab/commands/shared/providers.ts";
import { CASES, titleOf } from "../../lab/tests/comparison/cases.ts";
import { HARMLESS } from "../../lab/tests/comparison/harmless.ts";
import { inOwnNetwork } from "./harness/ownNetwork.ts";

// Compares the lab's stand-ins for gcp and tls with Google's and HashiCorp's own providers. It needs no cluster.
// docs/develop/add-a-gce-resource.md says how to add a case, and what to do about a difference.

const TIMEOUT_MS = 20 * 60_000;
let differences: Record<string, string[]>;

beforeAll(async () => {
  const { gcp, tls } = providerBinaries();
  // Google's provider must have no route out, so the comparison gets a network with nothing but a loopback interface.
  const comparison = [process.execPath, "lab/tests/comparison/main.ts", gcp, tls];
  const { stdout } = await inOwnNetwork(comparison, { timeout: TIMEOUT_MS });
  differences = JSON.parse(stdout);
}, TIMEOUT_MS);

test.each(CASES.map(titleOf))("%s", (title) => {
  expect(differences[title]).toEqual(HARMLESS[title]?.differences ?? []);
});
