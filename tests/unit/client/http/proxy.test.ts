import { proxyFor } from "../../../../client/http/proxy.ts";

const API = "https://compute.googleapis.com/compute/v1/";
const HTTPS_PROXY = "http://proxy.test:3128";

afterEach(() => jest.restoreAllMocks());

function proxyWith(env: NodeJS.ProcessEnv, url = API) {
  jest.replaceProperty(process, "env", env);
  return proxyFor(new URL(url));
}

test.each([
  [{ HTTPS_PROXY }, "HTTPS_PROXY"],
  [{ HTTPS_PROXY, https_proxy: "" }, "HTTPS_PROXY"],
  [{ HTTPS_PROXY: "proxy.test:3128" }, "HTTPS_PROXY"],
  [{ HTTPS_PROXY: "http://other.test", https_proxy: HTTPS_PROXY }, "https_proxy"],
])("with %j, the proxy is that in %s", (env, variable) => {
  expect(proxyWith(env)).toEqual({ variable, url: HTTPS_PROXY });
});

test.each([
  {},
  { HTTPS_PROXY: "" },
  { HTTP_PROXY: HTTPS_PROXY },
  { HTTPS_PROXY: "socks5://proxy.test:1080" },
])("with %j, the connection is direct", (env) => expect(proxyWith(env)).toBeUndefined());

test.each([
  "https://127.0.0.1:8700/",
  "https://127.1.2.3/",
  "https://[::1]/",
  "https://localhost/",
  "http://mirror.test/",
])("%s is reached directly", (url) => expect(proxyWith({ HTTPS_PROXY }, url)).toBeUndefined());

test.each([
  "*",
  "compute.googleapis.com",
  "googleapis.com",
  ".googleapis.com",
  "*.googleapis.com",
  "googleapis.com:443",
  "10.0.0.0/8, GoogleAPIs.com,",
])("NO_PROXY=%s exempts the API, in either spelling of the variable", (list) => {
  expect(proxyWith({ HTTPS_PROXY, NO_PROXY: list })).toBeUndefined();
  expect(proxyWith({ HTTPS_PROXY, no_proxy: list })).toBeUndefined();
});

test.each(["apis.com", "iam.googleapis.com", "googleapis.com:8443", "localhost,,127.0.0.1,"])(
  "NO_PROXY=%s does not exempt the API",
  (NO_PROXY) => expect(proxyWith({ HTTPS_PROXY, NO_PROXY })).toBeDefined(),
);

test.each(["se#cret", "12/cret", "12?cret", "se%cret", "secret@:x/"])(
  "a URL with the password %s is refused without being quoted",
  (password) => {
    expect(() => proxyWith({ HTTPS_PROXY: `http://me:${password}@proxy.test:3128` })).toThrow(
      /^HTTPS_PROXY is not a valid URL; (?!.*(cret|12))/,
    );
  },
);
