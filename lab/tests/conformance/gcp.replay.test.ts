import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type ApiRequest, labApp, RecordedApi } from "./harness/recordedApi.ts";

/*
 * Replays the requests of the official plugin 9.35.0 against the lab's API, in order. This checks that the lab works
 * with that plugin, without needing it.
 */
type Json = Record<string, unknown>;

/** The fields that the plugin reads back. If one is missing, the next `up` finds a difference or the plugin crashes. */
const READ: Readonly<Record<string, string>> = {
  addresses: "address addressType networkTier purpose subnetwork",
  disks: "sizeGb type zone physicalBlockSizeBytes labelFingerprint",
  firewalls: "direction priority disabled logConfig.enable network",
  instances:
    "status cpuPlatform labelFingerprint metadata.fingerprint tags.fingerprint scheduling.provisioningModel " +
    "disks.0.source disks.1.deviceName networkInterfaces.0.fingerprint networkInterfaces.0.stackType",
  networks: "autoCreateSubnetworks mtu networkFirewallPolicyEnforcementOrder routingConfig.routingMode",
  routers: "network encryptedInterconnectRouter",
  serviceAccounts: "email uniqueId projectId",
  subnetworks: "gatewayAddress fingerprint purpose stackType privateIpGoogleAccess region",
};

const steps = readFileSync(join(import.meta.dirname, "cases/gcp-requests.jsonl"), "utf8")
  .split(/^\{"step":"(.*)"\}\n/m)
  .slice(1);
const titled = steps.flatMap((title, index) => (index % 2 ? [] : [[title, steps[index + 1] ?? ""] as const]));

const api = new RecordedApi(labApp());
beforeAll(() => api.start());
afterAll(() => api.stop());

async function send({ method, path, request }: ApiRequest): Promise<{ status: number; answer: Json }> {
  const headers = { authorization: "Bearer lab", "content-type": "application/json" };
  const body = request === undefined ? {} : { body: JSON.stringify(request) };
  const response = await fetch(api.url + path, { method, headers, ...body });
  return { status: response.status, answer: (await response.json()) as Json };
}

/** The request with the current fingerprint in place of the recorded one. */
async function withCurrentFingerprint(recorded: ApiRequest): Promise<ApiRequest> {
  if (!recorded.path.endsWith("/setLabels")) return recorded;
  const { answer } = await send({ method: "GET", path: recorded.path.replace("/setLabels", "") });
  const request = { ...(recorded.request as Json), labelFingerprint: answer.labelFingerprint };
  return { ...recorded, request };
}

test.each(titled)("%s", async (_, lines) => {
  for (const line of lines.trim().split("\n")) {
    const recorded = JSON.parse(line) as ApiRequest;
    // Skip what the lab did not support when this was recorded.
    if (recorded.status === 501 || recorded.status === 404) continue;
    const { status, answer } = await send(await withCurrentFingerprint(recorded));
    const [, kind = ""] = /\/(\w+)\/[^/]+$/.exec(recorded.path.replace(/\?.*/, "")) ?? [];
    const read = recorded.method === "GET" ? (READ[kind]?.split(" ") ?? []) : [];
    const missing = read.filter(
      (field) =>
        field.split(".").reduce<unknown>((inner, key) => (inner as Json | undefined)?.[key], answer) ===
        undefined,
    );
    expect([line, status, missing, answer.error]).toEqual([
      line,
      recorded.status ?? 200,
      [],
      recorded.status ? expect.anything() : undefined,
    ]);
  }
});
