import {
  buildConnector,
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
  /** If a proxy hangs up without an answer, undici's own message does not say that it was the proxy. */
  override connect(options: Dispatcher.ConnectOptions): Promise<Dispatcher.ConnectData> {
    return super.connect(options).catch((error: Error) => {
      throw error instanceof errors.SocketError ? new Error("the proxy closed the connection") : error;
    });
  }
}

/**
 * Like `fetch`, through a proxy, and for one request only. It uses undici's own `fetch`, because that of Node.js
 * may reject the agent of another version.
 *
 * @param read gets the response while the connection is still open.
 */
export async function fetchThrough<T>(
  proxyUrl: string,
  url: string,
  init: RequestInit & { readonly signal: AbortSignal },
  read: (response: Response) => Promise<T>,
): Promise<T> {
  const dispatcher = new ProxyAgent({
    uri: proxyUrl,
    ...credentialsIn(new URL(proxyUrl)),
    clientFactory: (origin) => new ProxyPool(origin, { connect: connectorToProxy(init.signal) }),
  });
  try {
    return await read(await fetch(url, { ...init, dispatcher }));
  } finally {
    // After an aborted request, undici opens another tunnel, which keeps the process alive until the proxy drops it.
    await dispatcher.destroy();
  }
}

function connectorToProxy(signal: AbortSignal): buildConnector.connector {
  // Without the signal, a connection to a proxy that never answers would keep the process alive. And if an https:// proxy
  // agrees to HTTP/2, undici reconnects again and again without asking for a tunnel.
  const connect = buildConnector({ signal, allowH2: false } as buildConnector.BuildOptions);
  // ProxyAgent passes even an IP address as the TLS server name, which Node.js refuses. The connector derives a valid one.
  return ({ servername: _, ...options }, callback) => connect(options, callback);
}

/** undici ignores the URL's credentials if they have no user name, but some proxies take a token as the password. */
function credentialsIn({ username, password }: URL): { readonly token?: string } {
  if (!username && !password) return {};
  return { token: `Basic ${Buffer.from(decodeURIComponent(`${username}:${password}`)).toString("base64")}` };
}
