import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import * as grpc from "@grpc/grpc-js";
import type { PropertyMap } from "../framework/index.ts";
import { pack, unpack } from "./msgpack.ts";
import { decodeMessage, encodeMessage, type Method, type Response } from "./protocol.ts";

/** Terraform's providers refuse to start without this. It is a public constant, not a secret. */
const MAGIC_COOKIE = "d602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2";
const START_LIMIT_MS = 60_000;
const ERROR_SEVERITY = 1;

/** A resource as Terraform sees it: snake_case names, and every attribute of the schema. Null means that it is absent. */
export type State = PropertyMap | null;

/** The fields of a request. Those of type {@link State} are encoded here. */
export interface Request {
  readonly prior?: State;
  readonly state?: State;
  readonly config?: State;
  readonly [field: string]: unknown;
}

export interface Answer {
  readonly state: State;
  /** The provider's private data about the resource, such as its timeouts. */
  readonly meta: string | undefined;
  /** The attribute paths that force a replacement. */
  readonly replaces: readonly (readonly string[])[];
  readonly errors: readonly string[];
  readonly warnings: readonly string[];
  readonly response: Response;
}

/** Calls a running provider. */
export type Call = (method: Method, request: Request) => Promise<Answer>;

/** Starts a Terraform provider, which ends with this process. @throws Error unless the network is closed. */
export async function startProvider(binary: string): Promise<Call> {
  requireNoRouteOut(readFileSync("/proc/net/route", "utf8"), readFileSync("/proc/net/ipv6_route", "utf8"));
  const socketDir = mkdtempSync(join(tmpdir(), "provider-"));
  const client = await connect(binary, socketDir).finally(() => rmSync(socketDir, { recursive: true }));
  return (method, { prior, state, config, ...request }) => {
    const values = Object.entries({ prior, state, config }).map(([name, value]) => [
      name,
      { msgpack: pack(value) },
    ]);
    return new Promise((resolve, reject) =>
      client.makeUnaryRequest(
        `/tfplugin5.Provider/${method}`,
        (message: object) => encodeMessage(`${method}Request`, message),
        (bytes) => decodeMessage<Response>(`${method}Response`, bytes),
        { ...request, ...Object.fromEntries(values) },
        (error, response) => (response ? resolve(answerOf(response)) : reject(error)),
      ),
    );
  };
}

/** Google's provider contacts Google whatever endpoints it is given, so it may run only where no packet can leave. */
export function requireNoRouteOut(ipv4Routes: string, ipv6Routes: string): void {
  const rows = (table: string): string[][] => table.split("\n").map((line) => line.trim().split(/\s+/));
  const hasIpv4Default = rows(ipv4Routes).some((row) => row[1] === "00000000" && row[7] === "00000000");
  const hasIpv6Default = rows(ipv6Routes).some((row) => row[1] === "00" && row[9] !== "lo");
  if (hasIpv4Default || hasIpv6Default)
    throw new Error(
      "this network has a default route, so the Terraform provider was not started; run it through lab/bin/lab",
    );
}

async function connect(binary: string, socketDir: string): Promise<grpc.Client> {
  const child = spawn("setpriv", ["--pdeathsig", "KILL", binary], {
    env: {
      PATH: process.env.PATH,
      // It must not find the user's Google credentials.
      HOME: "/nonexistent",
      TMPDIR: socketDir,
      // A closed port makes calls to Google fail at once. It would retry a failed DNS lookup for minutes.
      HTTPS_PROXY: "http://127.0.0.1:9",
      TF_PLUGIN_MAGIC_COOKIE: MAGIC_COOKIE,
      PLUGIN_PROTOCOL_VERSIONS: "5",
      TF_LOG_SDK: "off",
      TF_LOG_PROVIDER: "off",
    },
    // Its log has whole requests, including secrets.
    stdio: ["ignore", "pipe", "ignore"],
  });
  const handshake = await new Promise<string>((resolve, reject) => {
    createInterface({ input: child.stdout }).once("line", resolve);
    const giveUp = () => reject(new Error(`${binary} did not start within ${START_LIMIT_MS / 1000} s`));
    setTimeout(giveUp, START_LIMIT_MS).unref();
    child
      .once("error", reject)
      .once("exit", (code) => reject(new Error(`${binary} exited with code ${code}`)));
  });
  const client = new grpc.Client(`unix:${handshake.split("|")[3]}`, grpc.credentials.createInsecure(), {
    "grpc.max_receive_message_length": -1,
    // The socket's file is removed at once, so that a killed run leaves none behind. An idle connection must stay open.
    "grpc.client_idle_timeout_ms": 24 * 3_600_000,
  });
  await promisify(client.waitForReady.bind(client))(Date.now() + START_LIMIT_MS);
  return client;
}

function answerOf(response: Response): Answer {
  const { state, meta } = response.imported ?? response;
  const messages = (isError: boolean): string[] =>
    (response.diagnostics ?? [])
      .filter(({ severity }) => (severity === ERROR_SEVERITY) === isError)
      .map(({ summary, detail }) => (detail ? `${summary}: ${detail}` : summary));
  return {
    state: state?.msgpack ? (unpack(state.msgpack) as State) : null,
    meta,
    replaces: (response.replaces ?? []).map(({ steps }) =>
      steps.map(({ attribute, key, index }) => String(attribute ?? key ?? index)),
    ),
    errors: messages(true),
    warnings: messages(false),
    response,
  };
}
