import { gcloudWith } from "../../../../cli/gcloud.ts";
import { gatherEvidence } from "../../../../cli/health/gatherEvidence.ts";
import { renderStatus } from "../../../../cli/status/render.ts";
import { statusReport } from "../../../../cli/status/report.ts";
import { checkCloud } from "../../../../cli/verify/cloud.ts";
import { computeApi } from "../../../../cli/verify/computeApi.ts";
import { readStackExport } from "../../../../core/stackExport.ts";
import { companyNetwork } from "../../client/http/companyNetwork.ts";
import { fakeControllers } from "../commands/fakeControllers.ts";
import { stackExport } from "./cluster.ts";
import { resource, STATE } from "./computeResources.ts";
import { verified } from "./verified.ts";

jest.mock("../../../../cli/gcloud", () => ({ gcloudWith: jest.fn(async () => "token\n") }));

describe("behind a proxy whose CA Node.js does not know", () => {
  const network = companyNetwork();
  const CAUSE =
    /could not reach api\.test through the proxy in HTTPS_PROXY: unable to verify .* set NODE_EXTRA_CA_CERTS/;
  const read = computeApi([
    resource("pulumi:providers:gcp", "default", { computeCustomEndpoint: "https://api.test/compute/v1/" }),
  ]);

  beforeEach(() => jest.replaceProperty(process, "env", { HTTPS_PROXY: network.proxyAddress() }));
  afterEach(() => jest.restoreAllMocks());

  test("verify prints the cause and the fix", async () => {
    expect(verified({ cloud: await checkCloud(STATE, read) }).text).toMatch(CAUSE);
  });

  test("status prints them for a controller that does not answer", async () => {
    const disk = resource("gcp:compute:Disk", "controller-1-data", {}, { project: "p", zone: "us-west1-b" });
    const state = [...readStackExport(JSON.stringify(stackExport())), disk];
    const google = { read, storage: { list: async () => [] } };
    const evidence = await gatherEvidence({}, state, fakeControllers([], {}, "lost", {}), google);
    expect(renderStatus(statusReport(evidence), evidence.now).replace(/\s+/g, " ")).toMatch(CAUSE);
  });
});

const DENIED = "Required 'compute.instances.get' permission for 'projects/p'";
const RATE_LIMIT = "Quota exceeded for quota group 'ReadGroup' and limit 'Read requests per 100 seconds'";
const forbidden = (reason: string, message: string) =>
  JSON.stringify({ error: { message, errors: [{ reason, message }] } });

test.each([
  [429, '{"error": {"message": "Quota exceeded"}}', "Quota exceeded"],
  [403, forbidden("forbidden", DENIED), `${DENIED}; check that your login has roles/compute.viewer`],
  [403, forbidden("rateLimitExceeded", RATE_LIMIT), RATE_LIMIT],
  [403, "<html>Blocked</html>", "127.0.0.1:9 answered with HTTP 403"],
  [503, "<html>Blocked</html>", "127.0.0.1:9 answered with HTTP 503"],
  [200, "<html>Blocked</html>", "127.0.0.1:9 answered with HTTP 200, but not with JSON"],
])("an answer with status %i and the body %s gives its reason", async (status, body, message) => {
  const fetched = jest
    .spyOn(globalThis, "fetch")
    .mockImplementation(async () => new Response(body, { status }));
  const read = computeApi([
    resource("pulumi:providers:gcp", "default", { computeCustomEndpoint: "http://127.0.0.1:9/" }),
  ]);
  const error = await read("projects/p").catch((failure: Error) => failure.message);
  fetched.mockRestore();
  expect(error).toBe(message);
});

test.each([
  [false, "no access token; run `gcloud auth login --update-adc`"],
  [true, "no access token; install gcloud, and run `gcloud auth login --update-adc`"],
])("without a token, it says to install gcloud only if that is missing (%s)", async (isMissing, message) => {
  jest.mocked(gcloudWith).mockRejectedValueOnce(Object.assign(new Error("failed"), { isMissing }));
  const read = computeApi([
    resource("pulumi:providers:gcp", "default", { computeCustomEndpoint: "http://127.0.0.1:9/" }),
  ]);
  await expect(read("projects/p")).rejects.toThrow(message);
});
