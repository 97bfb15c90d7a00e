import { printable } from "../../core/printable";
import { type HttpsProxy, proxyFor } from "./proxy";

export interface HttpOptions {
  /** The time limit for the whole request, including the answer's body. */
  readonly limitMs: number;
  readonly accessToken?: string;
  /** A value to post as JSON. Without it, the method is GET. */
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
export class RequestError extends Error {}

/** Node.js's codes for a certificate whose issuer it does not trust. */
const UNKNOWN_ISSUER = /SELF_SIGNED|UNABLE_TO_GET_ISSUER|UNABLE_TO_VERIFY_LEAF/;
/** The codes with which a direct connection fails in a network that only lets a proxy out. */
const NO_ROUTE = /ENOTFOUND|EAI_AGAIN|UNREACH|ECONNREFUSED|ECONNRESET|ETIMEDOUT|CONNECT_TIMEOUT/;

/**
 * Sends one request, through the proxy in `HTTPS_PROXY` if that applies. Use this instead of `fetch`, which ignores the
 * proxy, and reports every failure as "fetch failed".
 *
 * @returns the server's answer, whatever its status.
 * @throws RequestError that names the host, the cause and the fix.
 */
export async function httpRequest(url: URL, options: HttpOptions): Promise<HttpAnswer> {
  const { limitMs, accessToken, json, ignoresProxy } = options;
  const init = {
    ...(json === undefined ? {} : { method: "POST", body: JSON.stringify(json) }),
    headers: {
      ...(accessToken ? { Authorization: `Bearer ${accessToken}` } : {}),
      ...(json === undefined ? {} : { "Content-Type": "application/json" }),
    },
    signal: AbortSignal.timeout(limitMs),
  };
  let proxy: HttpsProxy | undefined;
  try {
    proxy = ignoresProxy ? undefined : proxyFor(url);
    const response = await (proxy ? tunnel().fetchThrough(proxy.url, url.href, init) : fetch(url.href, init));
    return { host: url.host, ok: response.ok, status: response.status, text: await response.text() };
  } catch (error) {
    const { message, code = "" } = init.signal.aborted
      ? { message: `no answer after ${limitMs / 1000} s`, code: "ETIMEDOUT" }
      : rootCause(error as Error);
    const route = proxy ? ` through the proxy in ${proxy.variable}` : "";
    // `fetch` quotes a header that it finds invalid.
    const cause = message.replace(/Bearer .*/s, "Bearer …").trim();
    throw new RequestError(
      printable(`could not reach ${url.host}${route}: ${cause}${fixFor(String(code), message, proxy)}`),
    );
  }
}

/** undici is slow to load, and only a machine with a proxy needs it. */
function tunnel(): typeof import("./tunnel") {
  return require("./tunnel");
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
