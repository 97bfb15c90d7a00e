// EtcdCluster refuses any mocks but those of runWithMocks, which can only run a first `pulumi up`. The component's own
// tests also need later runs and failures, so they bring their own. tests/unit/examples/testRunners.test.ts tests the
// refusal, in the packed package.
jest.doMock("../../components/engine/plainMocks", () => ({ refusePlainMocks: () => undefined }));

// runWithMocks skips the check of gcloud. Under other mocks, that check would run this machine's own gcloud.
jest.doMock("../../components/resources/iapTunnel", () => ({
  ...jest.requireActual("../../components/resources/iapTunnel"),
  requireGcloud: jest.fn(),
}));
