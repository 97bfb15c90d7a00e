import { Provider, type ProviderArgs } from "@pulumi/gcp/provider.js";
import * as pulumi from "@pulumi/pulumi";
import { providerRegion, providerSetting } from "../../../../components/engine/providerSettings.ts";

type Config = Record<string, string>;

/** A component in a stack with this configuration, with an explicit provider if `args` are given. */
function componentWith(args: ProviderArgs | undefined, config: Config): pulumi.Resource {
  pulumi.runtime.setAllConfig(config);
  const providers = args ? [new Provider("explicit", args)] : [];
  return new pulumi.ComponentResource("a:b:Cluster", "cluster", {}, { providers });
}

beforeAll(() =>
  pulumi.runtime.setMocks({ newResource: ({ inputs }) => ({ id: "id", state: inputs }), call: jest.fn() }),
);
afterEach(() => pulumi.runtime.setAllConfig({}));

const ZONE = { "gcp:zone": "asia-east1-a" };
const BOTH = { ...ZONE, "gcp:region": "us-east1" };

test.each<[string, ProviderArgs | undefined, Config, string | undefined]>([
  ["the provider's, if it has one", { region: "europe-west4", zone: "europe-west1-b" }, BOTH, "europe-west4"],
  ["that of the provider's zone, if it has only a zone", { zone: "europe-west1-b" }, BOTH, "europe-west1"],
  ["gcp:region, if the provider has neither", {}, BOTH, "us-east1"],
  ["gcp:region, if there is no explicit provider", undefined, BOTH, "us-east1"],
  ["that of gcp:zone, if only that is set", undefined, ZONE, "asia-east1"],
  ["unknown, if none of them is set", undefined, {}, undefined],
])("the region is %s", async (_, args, config, region) => {
  expect(await providerRegion(componentWith(args, config))).toBe(region);
});

test.each<[string, ProviderArgs | undefined, string]>([
  ["the provider's, if it has one", { computeCustomEndpoint: "https://own.test/" }, "https://own.test/"],
  ["the stack's, if the provider has none", {}, "https://stack.test/"],
  ["the stack's, if there is no explicit provider", undefined, "https://stack.test/"],
])("the API endpoint is %s", async (_, args, endpoint) => {
  const component = componentWith(args, { "gcp:computeCustomEndpoint": "https://stack.test/" });
  expect(await providerSetting(component, "computeCustomEndpoint")).toBe(endpoint);
});
