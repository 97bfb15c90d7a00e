import {
  type buildConnector,
  type Dispatcher,
  errors,
  fetch,
  Pool,
  ProxyAgent,
  type RequestInit,
  type Response,
} from "undici";

/** The connections to a proxy. */
class ProxyPool extends Pool {
  /** If a proxy hangs up without an answer, undici reconnects without pause or limit, unless the error is of another type. */
  override connect(options: Dispatcher.ConnectOptions): Promise<Dispatcher.ConnectData> {
    return super.connect(options).catch((error: Error) => {
      throw error instanceof errors.SocketError ? new Error("the proxy closed the connection") : error;
    });
  }
}

/** Like `fetch`, through a proxy. It uses undici's own `fetch`, because that of Node.js 26 rejects this version's agent. */
export function fetchThrough(
  proxyUrl: string,
  url: string,
  init: RequestInit & { readonly signal: AbortSignal },
): Promise<Response> {
  const dispatcher = new ProxyAgent({
    uri: proxyUrl,
    clientFactory: (origin, options) => new ProxyPool(origin, options),
    // The agent serves one request, so its connection is not kept for another.
    pipelining: 0,
    // Otherwise a connection that never gets an answer would keep the process alive.
    proxyTls: { signal: init.signal } as buildConnector.BuildOptions,
  });
  return fetch(url, { ...init, dispatcher });
}
