import { setTimeout as sleep } from "node:timers/promises";
import { printable } from "../../core/printable.ts";
import { type HttpsProxy, proxyFor } from "./proxy.ts";

export interface HttpOptions {
  /** The time limit for the whole request, including redirects, retries and the answer's body. */
  readonly limitMs: number;
  readonly accessToken?: string;
  /** The method of a request that changes something, and so is never repeated. Any other request must only read. */
  readonly method?: "POST" | "PATCH" | "DELETE";
  /** A value to send as JSON. Without a method, it is posted. */
  readonly json?: unknown;
  /** Set under Pulumi's mocks, where a unit test may have replaced the global `fetch` and must get every request. */
  readonly ignoresProxy?: boolean;
}

export interface HttpAnswer {
  readonly host: string;
  readonly ok: boolean;
  readonly status: number;
  readonly text: string;
}

/** A request got no usable answer. The message says why, and is one line that is safe to print. */
export class RequestError extends Error {
  /** Node.js's code for the cause, if it has one. */
  readonly code: string;

  constructor(message: string, code = "") {
    super(message);
    this.code = code;
  }
}

/** Node.js's codes for a certificate whose issuer it does not trust. */
const UNKNOWN_ISSUER = /SELF_SIGNED|UNABLE_TO_GET_ISSUER|UNABLE_TO_VERIFY_LEAF/;
/** The codes with which a direct connection fails in a network that only lets a proxy out. */
const NO_ROUTE = /ENOTFOUND|EAI_AGAIN|UNREACH|ECONNREFUSED|ECONNRESET|ETIMEDOUT|CONNECT_TIMEOUT/;

/** What Google asks its clients to retry: a rate limit, and a failure on its own side. */
const TRANSIENT_STATUSES = [429, 500, 502, 503, 504];
/** The codes with which a request fails when the server has just closed the connection, or an HTTP/2 stream. */
const DROPPED = /ECONNRESET|UND_ERR_SOCKET|UND_ERR_INFO|ERR_HTTP2_(SESSION|STREAM)_ERROR/;
const RETRY_PAUSES_MS = [250, 1000];

const REDIRECT_STATUSES = [301, 302, 303, 307, 308];
const MAX_REDIRECTS = 10;

/**
 * Sends a request, through the proxy in `HTTPS_PROXY` if that applies, and retries it briefly after a failure that may
 * pass. Use this instead of `fetch`, which ignores the proxy, and reports every failure as "fetch failed".
 *
 * @returns the server's last answer, whatever its status.
 * @throws RequestError that names the host, the cause and the fix.
 */
export async function httpRequest(url: URL, options: HttpOptions): Promise<HttpAnswer> {
  const signal = AbortSignal.timeout(options.limitMs);
  const deadline = performance.now() + options.limitMs;
  let attempt = followRedirects(url, options, signal);
  for (const pauseMs of options.method ? [] : RETRY_PAUSES_MS) {
    const isTransient = await attempt.then(
      ({ status }) => TRANSIENT_STATUSES.includes(status),
      ({ code }: RequestError) => DROPPED.test(code),
    );
    if (!isTransient || performance.now() + pauseMs >= deadline) break;
    await sleep(pauseMs);
    attempt = followRedirects(url, options, signal);
  }
  return attempt;
}

/** `fetch` could follow them, but each host needs its own choice of proxy, and an error has to name the one that failed. */
async function followRedirects(first: URL, options: HttpOptions, signal: AbortSignal): Promise<HttpAnswer> {
  const { limitMs, method, json, ignoresProxy } = options;
  let { accessToken } = options;
  let url = first;
  let proxy: HttpsProxy | undefined;
  try {
    for (let redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      const init = {
        ...(json === undefined ? {} : { method: "POST", body: JSON.stringify(json) }),
        ...(method && { method }),
        headers: {
          ...(accessToken ? { Authorization: `Bearer ${accessToken}` } : {}),
          ...(json === undefined ? {} : { "Content-Type": "application/json" }),
        },
        redirect: "manual" as const,
        signal,
      };
      proxy = ignoresProxy ? undefined : proxyFor(url);
      const { location, ...answer } = await (proxy
        ? (await tunnel()).fetchThrough(proxy.url, url.href, init, readResponse)
        : fetch(url.href, init).then(readResponse));
      if (!location || method || json !== undefined) return { host: url.host, ...answer };
      const next = new URL(location, url);
      // `fetch` would also read a `data:` URL.
      if (!/^https?:$/.test(next.protocol)) throw new Error("the redirect is not to an HTTP URL");
      // Another host must neither get the token nor, by redirecting back, choose what is read with it.
      if (next.origin !== url.origin) accessToken = undefined;
      url = next;
    }
    throw new Error("too many redirects");
  } catch (error) {
    const { message, code = "" } = signal.aborted
      ? { message: `no answer after ${limitMs / 1000} s`, code: "ETIMEDOUT" }
      : rootCause(error as Error);
    const host = url.host === first.host ? url.host : `${url.host} (redirected from ${first.host})`;
    const route = proxy ? ` through the proxy in ${proxy.variable}` : "";
    // `fetch` quotes a header that it finds invalid.
    const cause = message.replace(/Bearer .*/s, "Bearer …").trim();
    throw new RequestError(
      printable(`could not reach ${host}${route}: ${cause}${fixFor(String(code), message, proxy)}`),
      String(code),
    );
  }
}

async function readResponse(
  response: Pick<Response, "ok" | "status" | "text"> & { readonly headers: Pick<Headers, "get"> },
): Promise<Omit<HttpAnswer, "host"> & { readonly location: string | null }> {
  const { ok, status } = response;
  const location = REDIRECT_STATUSES.includes(status) ? response.headers.get("location") : null;
  return { ok, status, location, text: await response.text() };
}

/** undici is slow to load, and only a machine with a proxy needs it. */
function tunnel(): Promise<typeof import("./tunnel.ts")> {
  return import("./tunnel.ts");
}

/** A host with several addresses has an error for each of them. */
function rootCause(error: Error): NodeJS.ErrnoException {
  const inner = error.cause ?? (error as Partial<AggregateError>).errors?.[0];
  return inner ? rootCause(inner as Error) : error;
}

function fixFor(code: string, message: string, proxy: HttpsProxy | undefined): string {
  if (UNKNOWN_ISSUER.test(code))
    return "; if your company has its own CA, set NODE_EXTRA_CA_CERTS to a PEM file with its certificate";
  if (proxy) return message.includes("(407)") ? `; check the user and password in ${proxy.variable}` : "";
  return NO_ROUTE.test(code)
    ? "; if this machine needs an HTTP proxy, set HTTPS_PROXY and check NO_PROXY"
    : "";
}
