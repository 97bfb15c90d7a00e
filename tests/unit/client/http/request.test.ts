import { once } from "node:events";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { execa } from "execa";
import { httpRequest } from "../../../../client/http/request.ts";
import { companyNetwork } from "./companyNetwork.ts";

const network = companyNetwork();
const PASSWORD = "p@ss/word";
const proxyUrl = () => `http://me:${encodeURIComponent(PASSWORD)}@${network.proxyAddress()}`;
const TRUST_THE_CA =
  "if your company has its own CA, set NODE_EXTRA_CA_CERTS to a PEM file with its certificate";

afterEach(() => jest.restoreAllMocks());

describe("with HTTPS_PROXY and NODE_EXTRA_CA_CERTS", () => {
  const program = join(import.meta.dirname, "printAnswer.ts");
  const folder = mkdtempDisposableSync(join(tmpdir(), "etcd-company-ca-"));
  const caFile = join(folder.path, "ca.pem");
  beforeAll(() => writeFileSync(caFile, network.ca));
  afterAll(() => folder.remove());

  /** Fails if the process does not end by itself. */
  function run(args: string[], more = {}) {
    const env = { HTTPS_PROXY: proxyUrl(), NODE_EXTRA_CA_CERTS: caFile, ...more };
    return execa(process.execPath, [program, ...args], { env, extendEnv: false, timeout: 20_000 });
  }

  /** Returns the request as the API got it. */
  async function send(...args: string[]) {
    const { stdout, stderr } = await run(args);
    expect({ stdout, stderr }).toEqual({ stdout: expect.stringContaining('"status":200'), stderr: "" });
    return JSON.parse(JSON.parse(stdout).text);
  }

  test("only the proxy gets the password, and only the API gets the token", async () => {
    const request = await send("https://api.test/v1/a?b=c", "value");
    expect(request).toMatchObject({
      method: "POST",
      url: "/v1/a?b=c",
      headers: { authorization: "Bearer secret-token", "content-type": "application/json" },
      body: '"value"',
    });
    expect(request.headers).not.toHaveProperty("proxy-authorization");
    expect(
      network.tunnels.map(({ url, headers }) => [url, headers["proxy-authorization"], headers.authorization]),
    ).toEqual([["api.test:443", `Basic ${btoa(`me:${PASSWORD}`)}`, undefined]]);
  });

  test("a redirect to another host, as GitHub sends for a release, is followed without the token", async () => {
    const request = await send("https://api.test/moved");
    expect(request).toMatchObject({ method: "GET", url: "/file" });
    expect(request.headers).not.toHaveProperty("authorization");
    expect(network.tunnels.map(({ url }) => url)).toEqual(["api.test:443", "downloads.test:443"]);
  });

  test("a redirect within the host keeps the token, but one that comes back from another host does not", async () => {
    const within = await send("https://api.test/to//file");
    expect(within).toMatchObject({ url: "/file", headers: { authorization: "Bearer secret-token" } });
    const back = await send("https://api.test/to/https://downloads.test/to/https://api.test/file");
    expect(back.url).toBe("/file");
    expect(back.headers).not.toHaveProperty("authorization");
  });

  test("a redirect to something other than HTTP is blamed on the host that sent it", async () => {
    expect((await run(["https://api.test/to/data:,forged"])).stdout).toBe(
      "could not reach api.test through the proxy in HTTPS_PROXY: the redirect is not to an HTTP URL",
    );
  });

  test.each(["token", "token:", ":token"])(
    "the credentials %j are sent to the proxy",
    async (credentials) => {
      await run(["https://api.test/"], { HTTPS_PROXY: `http://${credentials}@${network.proxyAddress()}` });
      const sent = credentials.includes(":") ? credentials : `${credentials}:`;
      expect(network.tunnels[0]?.headers["proxy-authorization"]).toBe(`Basic ${btoa(sent)}`);
    },
  );

  test("an https:// proxy works although it has no host name, and also offers HTTP/2", async () => {
    const { stdout } = await run(["https://api.test/"], {
      HTTPS_PROXY: `https://${network.tlsProxyAddress()}`,
    });
    expect(stdout).toContain('"status":200');
    expect(network.tunnels.map(({ url }) => url)).toEqual(["api.test:443"]);
  });

  test("if the proxy blocks the host that a redirect leads to, the error names that host", async () => {
    const openTunnel = network.answerConnect;
    network.answerConnect = (socket) =>
      network.tunnels.length === 1 ? openTunnel(socket) : socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
    expect((await run(["https://api.test/moved"])).stdout).toMatch(
      /^could not reach downloads\.test \(redirected from api\.test\) through the proxy in HTTPS_PROXY: .*403/,
    );
  });

  test("a redirect from a host that is reached directly goes through the proxy", async () => {
    expect(await send(`https://${network.apiAddress()}/moved`)).toMatchObject({ url: "/file" });
    expect(network.tunnels.map(({ url }) => url)).toEqual(["downloads.test:443"]);
  });

  test("a loop of redirects ends", async () => {
    expect((await run(["https://api.test/loop"])).stdout).toMatch(/^could not reach api\.test .*redirects/);
  });

  test.each([
    ["a server that never answers", "/silent", undefined],
    ["a server that stops in the middle of its answer", "/stalls", undefined],
    ["a tunnel that carries nothing", "/", (socket: Duplex) => void socket.write("HTTP/1.1 200 OK\r\n\r\n")],
  ])(
    "the process ends after the time limit for %s",
    async (_, path, answerConnect) => {
      if (answerConnect) network.answerConnect = answerConnect;
      expect((await run([`https://api.test${path}`], { LIMIT_MS: "1000" })).stdout).toBe(
        "could not reach api.test through the proxy in HTTPS_PROXY: no answer after 1 s",
      );
    },
    30_000,
  );

  test("a request to loopback does not go to the proxy", async () => {
    expect(await send(`https://${network.apiAddress()}/v1`)).toMatchObject({ url: "/v1" });
    expect(network.tunnels).toEqual([]);
  });
});

describe("the error", () => {
  function failureOf(url: string, options = {}, HTTPS_PROXY = proxyUrl()) {
    jest.replaceProperty(process, "env", { HTTPS_PROXY });
    return httpRequest(new URL(url), { limitMs: 300_000, ...options }).catch(({ message }: Error) => message);
  }
  const THROUGH_PROXY = "could not reach api.test through the proxy in HTTPS_PROXY";
  const refuse = (status: string) => (socket: Duplex) => socket.end(`HTTP/1.1 ${status}\r\n\r\n`);

  test("for an unknown CA names NODE_EXTRA_CA_CERTS, with a proxy and without", async () => {
    const reason = `unable to verify the first certificate.*; ${TRUST_THE_CA}$`;
    expect(await failureOf("https://api.test/")).toMatch(new RegExp(`^${THROUGH_PROXY}: ${reason}`));
    expect(await failureOf(`https://${network.apiAddress()}/`)).toMatch(
      new RegExp(`^could not reach ${network.apiAddress()}: ${reason}`),
    );
  });

  test.each<[string, (socket: Duplex) => void, string]>([
    [
      "rejects the password",
      refuse("407 Proxy Authentication Required"),
      "Proxy response (407) !== 200 when HTTP Tunneling; check the user and password in HTTPS_PROXY",
    ],
    ["blocks the host", refuse("403 Forbidden"), "Proxy response (403) !== 200 when HTTP Tunneling"],
    ["hangs up", (socket) => socket.end(), "the proxy closed the connection"],
  ])("for a proxy that %s says so after one attempt", async (_, answerConnect, reason) => {
    network.answerConnect = answerConnect;
    expect(await failureOf("https://api.test/")).toBe(`${THROUGH_PROXY}: ${reason}`);
    expect(network.tunnels).toHaveLength(1);
  });

  test("for a proxy that is down has its address, but not its password", async () => {
    expect(await failureOf("https://api.test/", {}, "http://me:secret@127.0.0.1:2")).toBe(
      `${THROUGH_PROXY}: connect ECONNREFUSED 127.0.0.1:2`,
    );
  });

  test("for a proxy that stays silent names the time limit, and the connection is closed", async () => {
    const limit = new AbortController();
    jest.spyOn(AbortSignal, "timeout").mockReturnValue(limit.signal);
    let closed: Promise<unknown> | undefined;
    network.answerConnect = (socket) => {
      closed = once(socket.resume(), "end");
      limit.abort();
    };
    expect(await failureOf("https://api.test/", { limitMs: 5_000 })).toBe(
      `${THROUGH_PROXY}: no answer after 5 s`,
    );
    await closed;
  });

  test("for a direct connection that fails names HTTPS_PROXY, and the cause for the host's first address", async () => {
    const refused = Object.assign(new Error("connect ECONNREFUSED 192.0.2.1:443"), { code: "ECONNREFUSED" });
    const cause = new AggregateError([refused, new Error("connect ENETUNREACH 2001:db8::1:443")]);
    jest.spyOn(globalThis, "fetch").mockRejectedValue(new TypeError("fetch failed", { cause }));
    expect(await failureOf("https://api.test/", {}, "")).toBe(
      "could not reach api.test: connect ECONNREFUSED 192.0.2.1:443; if this machine needs an HTTP proxy, set HTTPS_PROXY and check NO_PROXY",
    );
  });

  test("for a token that is not a valid header does not quote the token", async () => {
    const message = await failureOf("https://api.test/", { accessToken: "A wrapper's greeting\nsecret" });
    expect(message).toContain("Bearer");
    expect(message).not.toContain("secret");
  });
});

describe("a failure that may pass", () => {
  const reset = (code = "ECONNRESET") =>
    new TypeError("fetch failed", { cause: { code, message: `read ${code}` } });
  // What `fetch` reports for a GOAWAY with an error, for a stream's reset with INTERNAL_ERROR, and for one with CANCEL.
  const overHttp2 = ["ERR_HTTP2_SESSION_ERROR", "ERR_HTTP2_STREAM_ERROR", "UND_ERR_INFO"].map((code) =>
    reset(code),
  );

  /** Answers with each outcome in turn, and then with status 200. */
  function serverWith(...outcomes: (number | Error)[]) {
    jest.replaceProperty(process, "env", {});
    return jest.spyOn(globalThis, "fetch").mockImplementation(async () => {
      const outcome = outcomes.shift() ?? 200;
      if (typeof outcome !== "number") throw outcome;
      return new Response("{}", { status: outcome });
    });
  }
  const statusOf = async (options = {}) =>
    (await httpRequest(new URL("https://api.test/"), { limitMs: 300_000, ...options })).status;

  test.each([429, 500, 502, 503, 504, reset(), ...overHttp2])("is retried: %s", async (outcome) => {
    serverWith(outcome);
    expect(await statusOf({ json: { permissions: [] } })).toBe(200);
  });

  test("is reported after three attempts", async () => {
    const fetched = serverWith(503, 503, 429);
    expect(await statusOf()).toBe(429);
    expect(fetched).toHaveBeenCalledTimes(3);
  });

  test("is reported as it is if no time is left for another attempt", async () => {
    serverWith(503);
    expect(await statusOf({ limitMs: 100 })).toBe(503);
  });

  test.each([400, 401, 403, 404])("is not what status %i means", async (status) => {
    serverWith(status);
    expect(await statusOf()).toBe(status);
  });
});
