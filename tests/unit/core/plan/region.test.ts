import type { Observed } from "../../../../core/plan/observed.ts";
import { planOf } from "../../../../core/plan/plan.ts";
import { NOTHING, type Raw, runningCluster, settingsOf } from "./cases.ts";

const US_EAST = { region: "us-east1", zones: '["us-east1-b","us-east1-c","us-east1-d"]' };
const CONFIGURED = { providerRegion: "europe-west1", hasExplicitProvider: false };
const EXPLICIT = { providerRegion: "europe-west1", hasExplicitProvider: true };
const { last, ...withoutOutputs } = runningCluster();

function messagesOf(observed: Observed, raw: Raw = {}) {
  const { refusals, warnings } = planOf(observed, settingsOf(raw));
  const isAboutRegion = (message: string) => /gcp:region|provider's region/.test(message);
  return { refusals, warnings: warnings.filter(isAboutRegion) };
}

test.each([
  ["gcp:region", CONFIGURED],
  ["the provider's region", EXPLICIT],
])("a new cluster in the default region is refused if %s is another", (source, provider) => {
  expect(messagesOf({ ...NOTHING, ...provider })).toEqual({
    refusals: [expect.stringContaining(`${source} is "europe-west1"`)],
    warnings: [],
  });
});

test.each<[string, Observed]>([
  ["is running", runningCluster()],
  ["has disks but no outputs", { ...NOTHING, ...withoutOutputs }],
  ["has outputs but no disks", { ...NOTHING, last }],
])("a cluster that %s only gets a warning about an explicit provider", (_, observed) => {
  expect(messagesOf({ ...observed, ...EXPLICIT })).toEqual({
    refusals: [],
    warnings: [expect.stringContaining("the cluster runs in us-west1")],
  });
});

test.each<[string, Observed, Raw]>([
  ["gcp:region if a new cluster's region is set", { ...NOTHING, ...CONFIGURED }, US_EAST],
  ["a new cluster whose region is set", { ...NOTHING, ...EXPLICIT }, US_EAST],
  ["a new cluster in the provider's region", { ...NOTHING, providerRegion: "us-west1" }, {}],
  ["a running cluster and gcp:region", { ...runningCluster(), ...CONFIGURED }, {}],
  ["a running cluster whose provider has no region", { ...runningCluster(), hasExplicitProvider: true }, {}],
])("nothing is said about %s", (_, observed, raw) => {
  expect(messagesOf(observed, raw)).toEqual({ refusals: [], warnings: [] });
});
