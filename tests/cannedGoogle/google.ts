import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { Call } from "./apis/call.ts";
import { COMPUTE_ROUTES } from "./apis/compute.ts";
import { IDENTITY_POOL_ROUTES } from "./apis/identityPools.ts";
import { KMS_ROUTES } from "./apis/kms.ts";
import { MONITORING_ROUTES } from "./apis/monitoring.ts";
import { PROJECT_ROUTES } from "./apis/projects.ts";
import { STORAGE_ROUTES } from "./apis/storage.ts";
import { Cloud, type Json, Refusal } from "./cloud.ts";
import { EtcdReleases } from "./etcdReleases.ts";

const ROUTES = [
  ...PROJECT_ROUTES,
  ...STORAGE_ROUTES,
  ...KMS_ROUTES,
  ...COMPUTE_ROUTES,
  ...IDENTITY_POOL_ROUTES,
  ...MONITORING_ROUTES,
];
const READS = /^GET |:(get|test|encrypt)\w*$|\/testIamPermissions$/;

/** Google's REST APIs on a loopback port, in the format of their references. An access token is an email address. */
export class CannedGoogle extends Cloud {
  /** Requests that have no canned answer. The product might report them as `not checked`, so a test must look here. */
  readonly unanswered: string[] = [];
  /** The only other site that the proxy reaches. */
  readonly etcdReleases = new EtcdReleases();
  private readonly server = createServer(async (request, response) => {
    const [status, type, text] = await this.respond(request);
    response.writeHead(status, { "Content-Type": type }).end(text);
  }).on("connect", (request, socket) => {
    // This server is also the proxy of gcloud and the tool, so that no request can leave the machine.
    if (this.etcdReleases.accept(request.url, socket)) return;
    this.unanswered.push(`CONNECT ${request.url}`);
    socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
  });

  async start(): Promise<this> {
    await once(this.server.listen(0, "127.0.0.1"), "listening");
    return this;
  }

  stop(): void {
    this.server.close().closeAllConnections();
  }

  get url(): string {
    return `http://127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  /** gcloud's `api_endpoint_overrides`. */
  get endpoints(): Record<string, string> {
    const apis = [
      "cloudbilling",
      "cloudkms",
      "cloudresourcemanager",
      "compute",
      "iam",
      "monitoring",
      "serviceusage",
      "storage",
    ];
    return Object.fromEntries(
      apis.map((api) => [api, `${this.url}/${api}/${/compute|storage/.test(api) ? "v1/" : ""}`]),
    );
  }

  /** Answers a request such as `GET /storage/v1/b?project=P`. @throws Refusal */
  call(account: string, request: string, body: Json = {}): Json {
    const [method, target = ""] = request.split(" ");
    const url = new URL(target, this.url);
    const line = `${method} ${decodeURIComponent(url.pathname)}`;
    try {
      const [pattern, answer] = ROUTES.find(([each]) => each.test(line)) ?? [];
      if (!pattern || !answer) throw new Error("no route");
      const result = answer(new Call(this, account, url, body), ...(pattern.exec(line) ?? []).slice(1));
      if (!READS.test(line)) this.changes.push(line);
      return structuredClone(result) as Json;
    } catch (error) {
      if (error instanceof Refusal) throw error;
      this.unanswered.push(`${line}: ${(error as Error).message}`);
      throw new Refusal(400, `no canned answer for ${line}`);
    }
  }

  private async respond(request: IncomingMessage): Promise<[status: number, type: string, text: string]> {
    const { method, url = "", headers } = request;
    const text = Buffer.concat(await request.toArray()).toString();
    const account = headers.authorization?.replace("Bearer ", "") ?? "";
    if (url === "/token") {
      const token = { access_token: new URLSearchParams(text).get("refresh_token"), expires_in: 3600 };
      return [200, "application/json", JSON.stringify(token)];
    }
    if (url.startsWith("/batch/")) return [200, "multipart/mixed; boundary=part", this.batch(account, text)];
    const [status, body] = this.reply(
      account,
      `${method} ${url}`,
      text.startsWith("{") ? JSON.parse(text) : {},
    );
    return [status, "application/json", body];
  }

  private reply(account: string, request: string, body: Json): [status: number, text: string] {
    try {
      const result = this.call(account, request, body);
      return [200, typeof result === "string" ? result : JSON.stringify(result)];
    } catch (error) {
      const { code, message, status } = error as Refusal;
      return [code, JSON.stringify({ error: { code, message, status, errors: [{ message }] } })];
    }
  }

  /** gcloud sends the calls for several zones as one multipart request. */
  private batch(account: string, text: string): string {
    const parts = [...text.matchAll(/Content-ID: <([^>]+)>.*?^(GET \S+)/gms)].map(([, id, request = ""]) => {
      const [status, body] = this.reply(account, request, {});
      const reply = `HTTP/1.1 ${status} OK\r\nContent-Type: application/json\r\n\r\n${body}`;
      return `--part\r\nContent-Type: application/http\r\nContent-ID: <response-${id}>\r\n\r\n${reply}\r\n`;
    });
    return `${parts.join("")}--part--\r\n`;
  }
}
