import { createHash } from "node:crypto";
import { createServer, type Server } from "node:https";
import type { Duplex } from "node:stream";
import { issue, type KeyPair } from "../companyPki.ts";

const [GITHUB, ASSETS] = ["github.com", "release-assets.githubusercontent.com"];
const DOWNLOAD = /^\/etcd-io\/etcd\/releases\/download\/v([^/]+)\/SHA256SUMS$/;
const PLATFORMS = ["darwin-amd64.zip", "linux-amd64.tar.gz", "linux-arm64.tar.gz", "linux-s390x.tar.gz"];

let keyPair: KeyPair | undefined;

/** A self-signed certificate for both hosts. It is made only once, because that takes two runs of openssl. */
export function releasesKeyPair(): KeyPair {
  keyPair ??= issue(undefined, { name: GITHUB, extensions: [`subjectAltName=DNS:${GITHUB},DNS:${ASSETS}`] });
  return keyPair;
}

/** A line of `SHA256SUMS`. The hash is made up, and differs for each file. */
export function checksumLine(version: string, platform = "linux-amd64.tar.gz"): string {
  const file = `etcd-v${version}-${platform}`;
  return `${createHash("sha256").update(file).digest("hex")}  ${file}`;
}

/** The `SHA256SUMS` of etcd's releases on GitHub, which redirects each download to another host. */
export class EtcdReleases {
  /** The versions whose file was asked for. */
  readonly requested: string[] = [];
  /** The text of a version's file, or undefined if there is no such release. */
  checksumsOf = (version: string): string | undefined =>
    PLATFORMS.map((platform) => `${checksumLine(version, platform)}\n`).join("");

  private readonly server: Server = createServer(releasesKeyPair(), ({ headers, url = "" }, response) => {
    if (headers.host === ASSETS) return response.end(this.checksumsOf(url.slice(1)));
    const [, version = ""] = DOWNLOAD.exec(url) ?? [];
    this.requested.push(version);
    if (!version || this.checksumsOf(version) === undefined) return response.writeHead(404).end("Not Found");
    return response.writeHead(302, { Location: `https://${ASSETS}/${version}` }).end();
  });

  /** Answers a proxy's CONNECT request in place of the real host. Returns false if it is for another host. */
  accept(target: string | undefined, socket: Duplex): boolean {
    if (target !== `${GITHUB}:443` && target !== `${ASSETS}:443`) return false;
    socket.write("HTTP/1.1 200 Connection established\r\n\r\n");
    this.server.emit("connection", socket);
    return true;
  }
}
