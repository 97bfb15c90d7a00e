import { setTimeout as sleep } from "node:timers/promises";
import type { JsonObject } from "./fields.ts";
import { baseName } from "./links.ts";

/** The official plugin's interval for polling an operation. */
const POLL_MS = 10_000;
/** The time limit for a request or an operation. */
export const TIMEOUT_MS = 20 * 60_000;

type Query = Readonly<Record<string, string>>;

/** A request that changes something, with the official plugin's error messages for it. */
export interface Mutation {
  readonly method?: "POST" | "PATCH" | "PUT" | "DELETE";
  readonly path: string;
  readonly body?: JsonObject;
  readonly query?: Query;
  /** The prefix for an API error, such as `Error updating tags`. Without it, only the API's message is shown. */
  readonly refused?: string;
  /** Describes an operation that fails after it was accepted, such as `tags to update`. */
  readonly activity: string;
}

/** A JSON client for one endpoint. */
export class Api {
  private readonly endpoint: string;
  private readonly accessToken: string | (() => Promise<string>);

  /**
   * @param endpoint ends in a slash
   * @param accessToken a token, or a function that fetches one for each request
   */
  constructor(endpoint: string, accessToken: string | (() => Promise<string>)) {
    this.endpoint = endpoint;
    this.accessToken = accessToken;
  }

  get(path: string, query: Query = {}): Promise<JsonObject> {
    return this.send("GET", path, undefined, query);
  }

  /** Returns the resource, or undefined if it does not exist. */
  async find(path: string, query: Query = {}): Promise<JsonObject | undefined> {
    return this.get(path, query).catch(ignoreNotFound);
  }

  /** @throws ApiError with Google's message if the API rejects the request. */
  async send(method: string, path: string, body?: JsonObject, query: Query = {}): Promise<JsonObject> {
    const parameters = new URLSearchParams({ alt: "json", ...query });
    const url = `${this.endpoint}${path}${path.includes("?") ? "&" : "?"}${parameters}`;
    const token = typeof this.accessToken === "string" ? this.accessToken : await this.accessToken();
    const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
    const answer = await fetch(url, {
      method,
      headers,
      signal: AbortSignal.timeout(TIMEOUT_MS),
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    }).catch((error: Error) => {
      throw new Error(
        `${method} ${url}: ${error.cause instanceof Error ? error.cause.message : error.message}`,
      );
    });
    const text = await answer.text();
    if (!answer.ok) throw new ApiError(answer.status, text);
    return (text === "" ? {} : JSON.parse(text)) as JsonObject;
  }

  /** Sends a change and waits for its operation to finish. @throws Error if either fails. */
  async change({ method = "POST", path, body, query, refused, activity }: Mutation): Promise<void> {
    let operation = await this.send(method, path, body, query).catch(refused ? prefix(refused) : rethrow);
    const at = operationPath(path, operation);
    const isOverAtOnce = operation.status === "DONE";
    const end = Date.now() + TIMEOUT_MS;
    for (let first = true; operation.status !== "DONE"; first = false) {
      if (Date.now() > end) throw new Error(`Error waiting for ${activity}: timeout while waiting for ${at}`);
      if (!first) await sleep(POLL_MS);
      operation = await this.get(at);
    }
    const { errors = [] } = (operation.error ?? {}) as { errors?: { message?: string; code?: string }[] };
    if (errors.length === 0) return;
    const words = errors.map(({ message, code }) => `${message ?? code}\n`).join("");
    throw new Error(`${isOverAtOnce ? "" : `Error waiting for ${activity}: `}${words}`);
  }
}

/** An API error, formatted as Google's Go client prints it. */
export class ApiError extends Error {
  readonly status: number;

  constructor(status: number, body: string) {
    super(wordsOf(status, body));
    this.status = status;
  }
}

function wordsOf(status: number, body: string): string {
  const { error } = JSON.parse(body) as {
    error: { message: string; errors: { message: string; reason: string }[] };
  };
  const head = `googleapi: Error ${status}: ${error.message}`;
  const [first, ...others] = error.errors;
  if (first && others.length === 0) return `${head}, ${first.reason}`;
  const details = error.errors.map(({ reason, message }) => `Reason: ${reason}, Message: ${message}\n`);
  return `${head}\nMore details:\n${details.join("")}`;
}

function operationPath(path: string, { name, zone, region }: JsonObject): string {
  const where = zone ? `zones/${baseName(zone)}` : region ? `regions/${baseName(region)}` : "global";
  return `projects/${path.split("/")[1]}/${where}/operations/${String(name)}`;
}

/** A `catch` handler that adds context to the error message. */
export function prefix(what: string): (error: Error) => never {
  return (error) => {
    throw new Error(`${what}: ${error.message}`, { cause: error });
  };
}

/** A `catch` handler that ignores "not found". */
export function ignoreNotFound(error: Error): undefined {
  const isGone = [error, error.cause].some((one) => one instanceof ApiError && one.status === 404);
  if (!isGone) throw error;
}

function rethrow(error: Error): never {
  throw error;
}
