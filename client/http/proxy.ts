/** A proxy that the environment names. Its URL can contain a password, so a message may only name the variable. */
export interface HttpsProxy {
  readonly variable: string;
  readonly url: string;
}

const LOOPBACK = /^(127(\.\d+){3}|\[::1\]|(.+\.)?localhost)$/;

/**
 * Returns the proxy for a URL, or undefined for a direct connection. It reads the variables that gcloud and Pulumi's
 * plugins read. undici's `EnvHttpProxyAgent` would print a warning, send loopback traffic to the proxy, and miss the
 * subdomains of a name in `NO_PROXY`.
 *
 * @throws Error if the variable does not hold a URL.
 */
export function proxyFor(target: URL): HttpsProxy | undefined {
  const { env } = process;
  const variable = env.https_proxy ? "https_proxy" : "HTTPS_PROXY";
  const value = env[variable]?.trim();
  if (!value || target.protocol !== "https:" || LOOPBACK.test(target.hostname)) return undefined;
  if (isListed(target, env.no_proxy || env.NO_PROXY || "")) return undefined;
  const url = value.includes("://") ? value : `http://${value}`;
  // Only HTTP proxies are supported, and a direct connection may work.
  if (!/^https?:/i.test(url)) return undefined;
  // With `/`, `?` or `#` in the password, the credentials would be taken for the host, and appear in an error.
  if (!URL.canParse(url) || /:\/\/.*[/?#\\].*@|%(?![\da-f]{2})/i.test(url))
    throw new Error(
      `${variable} is not a valid URL; write http://HOST:PORT or http://USER:PASSWORD@HOST:PORT, and percent-encode special characters in the password`,
    );
  return { variable, url };
}

/** An entry is `*`, or a host or domain with an optional port. A domain may begin with `.` or `*.`. */
function isListed({ hostname, port }: URL, noProxy: string): boolean {
  const names = [`.${hostname}`, `.${hostname}:${port || 443}`];
  return noProxy
    .toLowerCase()
    .split(/[\s,]+/)
    .some((entry) => entry === "*" || names.some((name) => name.endsWith(entry.replace(/^(\*?\.)?/, "."))));
}
