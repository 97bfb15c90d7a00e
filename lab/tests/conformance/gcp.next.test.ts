import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Provider } from "./harness/provider.ts";
import { type ApiRequest, labApp, RecordedApi } from "./harness/recordedApi.ts";
import type { WireMap } from "./harness/wire.ts";

/**
 * The requests that the official plugin 9.35.0 sent for each of the program's lookups, and for an address with labels.
 */
interface Recording {
  readonly token?: string;
  readonly args?: WireMap;
  readonly type?: string;
  readonly inputs?: WireMap;
  readonly requests: ApiRequest[];
}

const recordings = readFileSync(join(import.meta.dirname, "cases/gcp-next.jsonl"), "utf8")
  .trim()
  .split("\n")
  .map((line) => JSON.parse(line) as Recording);

const api = new RecordedApi(labApp());
let gcp: Provider;
beforeAll(async () => {
  await api.start();
  gcp = Provider.start("gcp", {
    project: "p",
    accessToken: "/dev/null/none",
    // The recordings were made without it.
    addPulumiAttributionLabel: "false",
    computeCustomEndpoint: `${api.url}/compute/v1/`,
    iamBetaCustomEndpoint: `${api.url}/iam/v1/`,
  });
});
afterAll(() => api.stop());

test.each(
  recordings.map((recording) => [JSON.stringify(recording.args ?? recording.inputs), recording] as const),
)("%s", async (_, { token, args = {}, type = "", inputs = {}, requests }) => {
  if (token) await gcp.invoke(token, args);
  else await gcp.make(type, inputs);
  expect(api.take()).toEqual(requests);
});

test("lookups return what is needed to check a new VM: the image's size, and whether the account is usable", async () => {
  const image = await gcp.invoke("gcp:compute/getImage:getImage", {
    family: "debian-12",
    project: "debian-cloud",
  });
  expect(image.diskSizeGb).toBe(10);
  await gcp.make("gcp:serviceaccount/account:Account", { accountId: "controllers", displayName: "" });
  const account = (accountId: string) =>
    gcp.invoke("gcp:serviceaccount/getAccount:getAccount", { accountId });
  expect((await account("controllers@p.iam.gserviceaccount.com")).disabled).toBe(false);
  const missing = "nosuch@p.iam.gserviceaccount.com";
  await expect(account(`projects/p/serviceAccounts/${missing}`)).rejects.toThrow(
    /nosuch@p\.iam\.gserviceaccount\.com not found$/m,
  );
  // Unless the lookup names the project, IAM does not reveal that an account is missing.
  for (const name of ["nosuch", missing])
    await expect(account(name)).rejects.toThrow(/Error 403: Permission 'iam\.serviceAccounts\.get' denied/);
});

test("a lookup fails if it has no result, or names something that does not exist", async () => {
  const image = "gcp:compute/getImage:getImage";
  await expect(gcp.invoke(image, { name: "a", nosuchProperty: "x" })).rejects.toThrow("nosuchProperty");
  await expect(gcp.invoke(image, { name: "nosuch", project: "debian-cloud" })).rejects.toThrow(
    /error retrieving image information: googleapi: .*404/,
  );
  await expect(
    gcp.invoke("gcp:compute/getInstance:getInstance", { name: "nosuch", zone: "us-west1-a" }),
  ).rejects.toThrow(/instances\/nosuch not found$/m);
});
