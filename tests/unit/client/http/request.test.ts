import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Duplex } from "node:stream";
import execa from "execa";
import { httpRequest } from "../../../../client/http/request";
import { compiled } from "../../compiled";
import { companyNetwork } from "./companyNetwork";

const network = companyNetwork();
const PASSWORD = "p@ss/word";
const proxyUrl = () => `http://me:${encodeURIComponent(PASSWORD)}@${network.proxyAddress()}`;
const TRUST_THE_CA =
  "if your company has its own CA, set NODE_EXTRA_CA_CERTS to a PEM file with its certificate";

afterEach(() => jest.restoreAllMocks());

describe("with HTTPS_PROXY and NODE_EXTRA_CA_CERTS", () => {
  const program = compiled(join(__dirname, "printAnswer.ts"));
  const caFile = join(dirname(program), "ca.pem");
  beforeAll(() => writeFileSync(caFile, network.ca));

  /** Returns the request as the API got it. */
  async function send(...args: string[]) {
    const env = { HTTPS_PROXY: proxyUrl(), NODE_EXTRA_CA_CERTS: caFile };
    const { stdout, stderr } = await execa(process.execPath, [program, ...args], { env, extendEnv: false });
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
