import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { FastifyInstance } from "fastify";
import { createApi } from "../../../api/server.ts";
import { type Resource, Store } from "../../../api/store.ts";
import type { HostBackend } from "../../../hosts/backend.ts";
import type { ApiEvent } from "../../../watch/record.ts";

export const REGION = "regions/us-west1";
export const ZONE = "zones/us-west1-c";
export const VM = `${ZONE}/instances/controller-0`;
export const IMAGE = "projects/debian-cloud/global/images/family/debian-12";

/** The lab's API with its own state file, and a fake backend that records its calls. */
export class LabApi {
  /** The calls to the backend, except for firewall calls, such as `start {"name":…}`. */
  hostCalls: string[] = [];
  /** What the API has reported to the watcher. */
  readonly stops: ApiEvent[] = [];
  /** The rules and hosts of the last applyFirewall call. */
  firewall: unknown;
  /** Backend calls that fail. */
  readonly broken = new Set<string>();
  /** The API's clock, in milliseconds. */
  clock = 0;
  /** The access token that calls carry. */
  token = "token";
  private readonly directory = mkdtempSync(join(tmpdir(), "lab-api-"));
  private app = this.start();

  /** What the API has stored so far. */
  get store(): Store {
    return new Store(join(this.directory, "state.json"));
  }

  /** Simulates a restart of the API, with the same state file. */
  async restart(): Promise<void> {
    await this.stop();
    this.app = this.start();
  }

  async close(): Promise<void> {
    await this.stop();
    rmSync(this.directory, { recursive: true });
  }

  /** A call below projects/p1 of the compute API; a path with a leading `/` is taken as it is. */
  async call(method: string, path: string, body?: Resource): Promise<{ status: number; body: Resource }> {
    const { server } = this.app;
    if (!server.listening) await this.app.listen({ host: "127.0.0.1", port: 0 });
    const url = path.startsWith("/") ? path : `/compute/v1/projects/p1/${path}`;
    const response = await fetch(`http://127.0.0.1:${(server.address() as { port: number }).port}${url}`, {
      method,
      headers: { authorization: `Bearer ${this.token}`, "content-type": "application/json" },
      ...(body ? { body: JSON.stringify(body) } : {}),
    });
    return { status: response.status, body: (await response.json()) as Resource };
  }

  /** Returns the response to a call that must succeed. For a mutation, that is its operation. */
  async must(method: string, path: string, body?: Resource): Promise<Resource> {
    const answer = await this.call(method, path, body);
    if (answer.status !== 200) throw new Error(`${method} ${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  }

  get(path: string): Promise<Resource> {
    return this.must("GET", path);
  }

  /** Returns the status and message of a call that is rejected. */
  async refusal(method: string, path: string, body?: Resource): Promise<string> {
    const { status, body: answer } = await this.call(method, path, body);
    return status === 200 ? "it was not refused" : `${status} ${(answer.error as Error).message}`;
  }

  /** Changes the simulated conditions. */
  async conditions(change: Resource): Promise<void> {
    await this.must("PATCH", "/lab/v1/conditions", change);
  }

  private start(): FastifyInstance {
    return createApi({
      store: this.store,
      backend: this.backend(),
      recordStop: (event) => this.stops.push(event),
      now: () => this.clock,
    });
  }

  private async stop(): Promise<void> {
    this.app.server.closeAllConnections();
    await this.app.close();
  }

  private backend(): HostBackend {
    const called =
      (call: string) =>
      async (...args: unknown[]) => {
        if (call === "applyFirewall") this.firewall = args;
        else this.hostCalls.push([call, ...args.map((arg) => JSON.stringify(arg))].join(" "));
        if (this.broken.has(call)) throw new Error(`${call} is broken`);
      };
    return new Proxy({} as HostBackend, { get: (_, call: string) => called(call) });
  }
}

export const SUBNETWORK = {
  name: "kubernetes",
  network: "projects/p1/global/networks/kthw",
  ipCidrRange: "10.240.0.0/24",
};
const ADDRESS = {
  name: "controller-0",
  addressType: "INTERNAL",
  address: "10.240.0.10",
  subnetwork: `projects/p1/${REGION}/subnetworks/kubernetes`,
};
export const DISK = { name: "data-0", type: `projects/p1/${ZONE}/diskTypes/pd-ssd`, sizeGb: "10" };

export const INSTANCE = {
  name: "controller-0",
  machineType: `projects/p1/${ZONE}/machineTypes/e2-standard-2`,
  canIpForward: true,
  tags: { items: ["controller"] },
  metadata: { items: [{ key: "enable-oslogin", value: "FALSE" }] },
  disks: [
    { boot: true, autoDelete: true, initializeParams: { sourceImage: IMAGE, diskSizeGb: "20" } },
    { source: `projects/p1/${ZONE}/disks/data-0`, deviceName: "etcd-data", mode: "READ_WRITE" },
  ],
  networkInterfaces: [
    {
      subnetwork: `projects/p1/${REGION}/subnetworks/kubernetes`,
      networkIP: "10.240.0.10",
      accessConfigs: [{ type: "ONE_TO_ONE_NAT" }],
    },
  ],
} satisfies Resource;

/** Creates the resources that {@link INSTANCE} depends on. */
export async function prepare(lab: LabApi): Promise<void> {
  await lab.must("POST", "global/networks", { name: "kthw", autoCreateSubnetworks: false });
  await lab.must("POST", `${REGION}/subnetworks`, SUBNETWORK);
  await lab.must("POST", `${REGION}/addresses`, ADDRESS);
  await lab.must("POST", `${ZONE}/disks`, DISK);
}
