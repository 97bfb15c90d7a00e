import { execFileSync, spawn } from "node:child_process";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { request as ask, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer, type Server } from "node:https";
import { join } from "node:path";
import { MONITORING_HOST } from "../monitoring/routes.ts";
import { accountOf } from "./token.ts";

const HOST = "storage.googleapis.com";
const WRITE_SCOPES = /\/auth\/(devstorage\.(read_write|full_control)|cloud-platform)$/;
const READ_SCOPE = /\/auth\/devstorage\.read_only$/;
const NEEDS: Readonly<Record<string, [permission: string, role: string]>> = {
  GET: ["get", "objectViewer"],
  POST: ["create", "objectCreator"],
};
/** The port of fake-gcs-server, which does not check tokens. */
const PORT = 8702;

/** The certificate that the hosts trust. It is created when the lab first starts. */
export const certificateFile = (labDir: string) => join(labDir, "storage.pem");

/** Creates the key and certificate for the lab's Cloud Storage and Cloud Monitoring. */
export function makeCertificate(labDir: string): void {
  if (existsSync(certificateFile(labDir))) return;
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
  const names = [
    "-subj",
    `/CN=${HOST}`,
    "-addext",
    `subjectAltName=DNS:${HOST},DNS:${MONITORING_HOST}`,
    "-days",
    "3650",
  ];
  const files = ["-keyout", join(labDir, "storage.key"), "-out", certificateFile(labDir)];
  execFileSync("openssl", ["req", "-x509", ...key, ...names, ...files], { stdio: "pipe" });
}

/**
 * Cloud Storage: fake-gcs-server, with one folder in `buckets` for each bucket. This proxy adds Google's host name, TLS
 * and token checks. Cloud Monitoring shares its address, so it passes those requests on to the API.
 */
export function createStorage(labDir: string, program: string, apiPort: number): Server {
  const buckets = join(labDir, "buckets");
  mkdirSync(buckets, { recursive: true });
  const flags = ["-scheme=http", "-host=127.0.0.1", `-port=${PORT}`, `-filesystem-root=${buckets}`];
  const fake = spawn(program, flags, { stdio: "ignore" });
  process.once("exit", () => fake.kill());
  const pem = { cert: readFileSync(certificateFile(labDir)), key: readFileSync(join(labDir, "storage.key")) };
  return createServer(pem, (request, response) => {
    if (request.headers.host !== MONITORING_HOST) return answer(labDir, request, response);
    request.url = `/monitoring${request.url}`;
    forward(request, response, apiPort);
  });
}

function answer(labDir: string, request: IncomingMessage, response: ServerResponse): void {
  const account = accountOf(request.headers.authorization?.replace(/^Bearer /, "") ?? "");
  const [, bucket = ""] = /\/b\/([\w.-]+)\/o\b/.exec(request.url ?? "") ?? [];
  const [permission, role] = NEEDS[request.method ?? ""] ?? ["delete", "objectAdmin"];
  const file = join(labDir, `${bucket}.roles`);
  const roles = existsSync(file) ? readFileSync(file, "utf8").split("\n") : [];
  const isAllowedBy = (scope: string) =>
    WRITE_SCOPES.test(scope) || (request.method === "GET" && READ_SCOPE.test(scope));
  if (!account) refuse(response, 401, "Invalid Credentials");
  else if (!account.scopes.some(isAllowedBy))
    refuse(response, 403, "Request had insufficient authentication scopes.");
  else if (!existsSync(join(labDir, "buckets", bucket)))
    refuse(response, 404, "The specified bucket does not exist.");
  else if (overwrites(labDir, bucket, request))
    refuse(
      response,
      403,
      `${account.email} does not have storage.objects.delete access to the Google Cloud Storage object.`,
    );
  else if (roles.includes(`${account.email} ${role}`)) forward(request, response);
  else
    refuse(
      response,
      403,
      `${account.email} does not have storage.objects.${permission} access to the Google Cloud Storage object.`,
    );
}

/** Replacing an object needs permission to delete it, which neither of the lab's roles has. */
function overwrites(labDir: string, bucket: string, { method, url }: IncomingMessage): boolean {
  const query = new URL(url ?? "", `https://${HOST}`).searchParams;
  const name = query.get("name");
  if (method !== "POST" || !name || query.get("ifGenerationMatch") === "0") return false;
  return existsSync(join(labDir, "buckets", bucket, name));
}

/** Passes a request on to the server on this port. */
export function forward(request: IncomingMessage, response: ServerResponse, port = PORT): void {
  const { method, url: path, headers } = request;
  const forwarded = ask({ port, host: "127.0.0.1", method, path, headers }, (answered) => {
    response.writeHead(answered.statusCode ?? 502, answered.headers);
    answered.pipe(response);
  });
  forwarded.on("error", () => refuse(response, 503, "Service Unavailable"));
  request.pipe(forwarded);
}

/** Answers with an error in the format of Google's JSON API. */
export function refuse(response: ServerResponse, code: number, message: string): void {
  response.writeHead(code, { "Content-Type": "application/json" });
  response.end(JSON.stringify({ error: { code, message } }));
}
