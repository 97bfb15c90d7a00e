import { once } from "node:events";
import { createServer as createHttpServer, type IncomingMessage } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { type AddressInfo, connect, type Server } from "node:net";
import type { Duplex } from "node:stream";
import { text } from "node:stream/consumers";
import { issue, makeRoot } from "../../../companyPki.ts";

const portOf = (server: Server) => (server.address() as AddressInfo).port;

/**
 * An API whose certificate comes from a company's CA, and a proxy with and without TLS. All are on loopback, and the
 * proxy connects every tunnel to that API, whatever host is asked for. Call this where `beforeAll` may be called.
 */
export function companyNetwork() {
  const ca = makeRoot();
  const extensions = ["subjectAltName = DNS:api.test, DNS:downloads.test, IP:127.0.0.1"];
  const certificate = issue(ca, { name: "api.test", extensions });
  const api = createTlsServer(certificate, async (request, response) => {
    const { method, url, headers } = request;
    if (url === "/moved") response.writeHead(302, { Location: "https://downloads.test/file" }).end();
    else if (url?.startsWith("/to/")) response.writeHead(302, { Location: url.slice("/to/".length) }).end();
    else if (url === "/loop") response.writeHead(302, { Location: "/loop" }).end();
    else if (url === "/stalls") response.writeHead(200).write("the first part");
    else if (url !== "/silent")
      response.end(JSON.stringify({ method, url, headers, body: await text(request) }));
  });
  const openTunnel = (socket: Duplex) => {
    socket.write("HTTP/1.1 200 Connection established\r\n\r\n");
    const upstream = connect(portOf(api), "127.0.0.1").on("error", () => undefined);
    socket.on("close", () => upstream.destroy());
    socket.pipe(upstream).pipe(socket);
  };
  const onConnect = (request: IncomingMessage, socket: Duplex) => {
    network.tunnels.push(request);
    network.answerConnect(socket.on("error", () => undefined));
  };
  const proxy = createHttpServer().on("connect", onConnect);
  // It offers HTTP/2, but opens tunnels only over HTTP/1.1.
  const tlsProxy = createTlsServer({ ...certificate, ALPNProtocols: ["h2", "http/1.1"] }).on(
    "connect",
    onConnect,
  );
  const servers = [api, proxy, tlsProxy];
  const network = {
    ca: ca.cert,
    /** The CONNECT requests that the proxy has got in this test. */
    tunnels: [] as IncomingMessage[],
    answerConnect: openTunnel,
    apiAddress: () => `127.0.0.1:${portOf(api)}`,
    proxyAddress: () => `127.0.0.1:${portOf(proxy)}`,
    tlsProxyAddress: () => `127.0.0.1:${portOf(tlsProxy)}`,
  };

  beforeAll(() => Promise.all(servers.map((server) => once(server.listen(0, "127.0.0.1"), "listening"))));
  afterEach(() => {
    for (const { socket } of network.tunnels.splice(0)) socket.destroy();
    network.answerConnect = openTunnel;
  });
  afterAll(() => {
    for (const server of servers) server.close().closeAllConnections();
  });
  return network;
}
