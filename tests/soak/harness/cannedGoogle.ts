import { appendFileSync, readFileSync } from "node:fs";
import { createServer } from "node:http";

// Usage: cannedGoogle.ts PORT CONDITIONS_FILE LOG_FILE. Answers the calls that gcloud makes for `init`, in the format of
// Google's REST references, and remembers what was created. It logs every call that changes something.

/** How the project is restricted. The test can rewrite the file between runs. */
export interface Conditions {
  readonly hasNoBilling?: boolean;
  readonly deniedPermissions?: readonly string[];
  readonly enforced?: readonly string[];
  readonly ssdLimitGb?: number;
  readonly foreignBucket?: string;
}

type Json = Record<string, unknown>;
type Reply = readonly [status: number, body: unknown];

const [port, conditionsFile = "", logFile = ""] = process.argv.slice(2);
const enabled = new Set(["storage.googleapis.com"]);
const stored = new Map<string, Json>();
const ZONES = ["b", "c", "d"].map((letter) => `europe-west1-${letter}`);

const refusal = (code: number, status: string, message: string): Reply => [
  code,
  { error: { code, status, message } },
];
const below = (path: string) =>
  [...stored].filter(([key]) => key.replace(/\/[^/]+$/, "") === path).map(([, one]) => one);

function save(path: string, resource: Json): Reply {
  appendFileSync(logFile, `${JSON.stringify({ path, resource })}\n`);
  stored.set(path, resource);
  return [200, resource];
}

function create(path: string, resource: Json): Reply {
  return stored.has(path) ? refusal(409, "ALREADY_EXISTS", `${path} already exists.`) : save(path, resource);
}

function answer(method: string, { pathname, searchParams }: URL, body: Json): Reply {
  const conditions: Conditions = JSON.parse(readFileSync(conditionsFile, "utf8"));
  const path = decodeURIComponent(pathname);
  const api = path.split("/")[1];
  if (path === "/token") return [200, { access_token: "canned", expires_in: 3600, token_type: "Bearer" }];
  if ((api === "compute" || api === "cloudkms") && !enabled.has(`${api}.googleapis.com`))
    return refusal(
      403,
      "PERMISSION_DENIED",
      `${api} API has not been used in project 123456789012 before or it is disabled.`,
    );
  if (path.endsWith(":testIamPermissions"))
    return [
      200,
      {
        permissions: (body.permissions as string[]).filter(
          (one) => !conditions.deniedPermissions?.includes(one),
        ),
      },
    ];
  if (path.endsWith(":getEffectiveOrgPolicy")) {
    const enforced = conditions.enforced?.some((name) => body.constraint === `constraints/${name}`);
    return [200, { constraint: body.constraint, ...(enforced ? { booleanPolicy: { enforced } } : {}) }];
  }
  if (path === "/cloudresourcemanager/v1/projects/etcd-lab") {
    const parent = { type: "organization", id: "987654321" };
    return [200, { projectId: "etcd-lab", projectNumber: "123456789012", lifecycleState: "ACTIVE", parent }];
  }
  if (api === "cloudresourcemanager")
    return refusal(403, "PERMISSION_DENIED", "The caller does not have permission");
  if (path.endsWith("/billingInfo"))
    return [200, { projectId: "etcd-lab", billingEnabled: !conditions.hasNoBilling }];
  if (path.endsWith("/services"))
    return [
      200,
      {
        services: [...enabled].map((name) => ({
          name: `projects/123456789012/services/${name}`,
          config: { name },
          state: "ENABLED",
        })),
      },
    ];
  if (path.endsWith("/services:batchEnable")) {
    for (const name of body.serviceIds as string[]) enabled.add(name);
    save(path, body);
    return [200, { name: "operations/noop.DONE_OPERATION", done: true }];
  }
  if (api === "compute") return compute(path, conditions);
  if (api === "storage") return storage(method, path, body, conditions);
  if (api === "cloudkms") return kms(method, path.replace("/cloudkms/v1/", ""), searchParams, body);
  return refusal(501, "UNIMPLEMENTED", `no canned answer for ${method} ${path}`);
}

function compute(path: string, { ssdLimitGb = 500 }: Conditions): Reply {
  const link = `http://127.0.0.1:${port}/compute/v1/projects/etcd-lab`;
  const quotas = (limits: object) =>
    Object.entries(limits).map(([metric, limit]) => ({ metric, limit, usage: 0 }));
  const zone = /zones\/([^/]+)\/machineTypes$/.exec(path)?.[1];
  if (zone)
    return [
      200,
      {
        items: [
          { name: "e2-medium", zone, guestCpus: 2, selfLink: `${link}/zones/${zone}/machineTypes/e2-medium` },
        ],
      },
    ];
  if (path.endsWith("/regions")) {
    const region = {
      name: "europe-west1",
      selfLink: `${link}/regions/europe-west1`,
      zones: ZONES.map((one) => `${link}/zones/${one}`),
    };
    const limits = { CPUS: 24, SSD_TOTAL_GB: ssdLimitGb, INSTANCES: 24, INTERNAL_ADDRESSES: 200 };
    return [200, { items: [{ ...region, quotas: quotas(limits) }] }];
  }
  const limits = { CPUS_ALL_REGIONS: 32, NETWORKS: 5, SUBNETWORKS: 100, FIREWALLS: 100, ROUTERS: 10 };
  return path.endsWith("/etcd-lab")
    ? [200, { name: "etcd-lab", quotas: quotas(limits) }]
    : refusal(501, "UNIMPLEMENTED", path);
}

function storage(method: string, path: string, body: Json, { foreignBucket }: Conditions): Reply {
  if (path === "/storage/v1/b")
    return method === "GET" ? [200, { items: below(path) }] : create(`${path}/${body.name}`, body);
  if (path.endsWith(`/${foreignBucket}`))
    return refusal(
      403,
      "PERMISSION_DENIED",
      "you@example.com does not have storage.buckets.get access to the Google Cloud Storage bucket.",
    );
  if (!stored.has(path.replace(/\/iam$/, "")))
    return refusal(404, "NOT_FOUND", "The specified bucket does not exist.");
  if (method === "GET") return [200, stored.get(path) ?? { bindings: [], etag: "CAE=" }];
  return save(path, { ...stored.get(path), ...body });
}

function kms(method: string, path: string, query: URLSearchParams, body: Json): Reply {
  const [resource = "", verb] = path.split(":");
  if (verb === "getIamPolicy") return [200, stored.get(`${resource}/iam`) ?? { etag: "ACAB" }];
  if (verb === "setIamPolicy") return save(`${resource}/iam`, body.policy as Json);
  if (method === "GET") return [200, { [path.split("/").at(-1) ?? ""]: below(path) }];
  const name = `${path}/${query.get("keyRingId") ?? query.get("cryptoKeyId")}`;
  return create(name, {
    ...body,
    name,
    ...(query.has("cryptoKeyId") ? { primary: { state: "ENABLED" } } : {}),
  });
}

/** gcloud sends the calls for several zones as one multipart request. */
function batch(text: string): string {
  const parts = [...text.matchAll(/Content-ID: <([^>]+)>.*?^GET (\S+)/gms)].map(([, id, target = ""]) => {
    const [status, body] = answer("GET", new URL(target, "http://127.0.0.1"), {});
    const reply = `HTTP/1.1 ${status} OK\r\nContent-Type: application/json\r\n\r\n${JSON.stringify(body)}`;
    return `--part\r\nContent-Type: application/http\r\nContent-ID: <response-${id}>\r\n\r\n${reply}\r\n`;
  });
  return `${parts.join("")}--part--\r\n`;
}

createServer(async (request, response) => {
  const text = Buffer.concat(await request.toArray()).toString();
  const url = new URL(request.url ?? "", "http://127.0.0.1");
  if (url.pathname.startsWith("/batch/")) {
    response.writeHead(200, { "Content-Type": "multipart/mixed; boundary=part" }).end(batch(text));
    return;
  }
  const [status, body] = answer(request.method ?? "", url, text.startsWith("{") ? JSON.parse(text) : {});
  response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
}).listen(Number(port), "127.0.0.1", () => console.log("listening"));
