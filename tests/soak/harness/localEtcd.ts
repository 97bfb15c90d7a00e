import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:https";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { SecureContextOptions } from "node:tls";
import { execa } from "execa";
import { renderAdvisedFlags } from "../../../core/controller/advisedFlags.ts";
import { renderEtcdEnv } from "../../../core/controller/etcdEnv.ts";
import { resolveSettings, type SettingsArgs } from "../../../core/settings/index.ts";
import { readToolchain } from "../../../lab/commands/shared/toolchain.ts";
import { issue, type KeyPair, LEAF_EXTENSIONS } from "../../companyPki.ts";
import { REQUIRED } from "../../unit/core/settings/parsed.ts";

/** A running member. */
export interface LocalEtcd {
  /** What it has logged so far. */
  log(): string;
  /** Sends a GET, or a POST if there is a body, to the client port. Rejects if the TLS handshake fails. */
  call(path: string, body?: object, tls?: SecureContextOptions): Promise<{ status: number; text: string }>;
}

/**
 * Runs `use` against a single real etcd on the loopback address, started with the environment that the program renders
 * for these settings. Like a controller, it trusts only the intermediate CA.
 */
export async function withLocalEtcd(
  args: SettingsArgs,
  { root, ca }: { readonly root: KeyPair; readonly ca: KeyPair },
  use: (etcd: LocalEtcd) => Promise<void>,
): Promise<void> {
  const { settings } = resolveSettings({ ...REQUIRED, etcdSha256: "0".repeat(64), ...args });
  const dir = mkdtempSync(join(tmpdir(), "local-etcd-"));
  const release = `etcd-v${settings.etcdVersion}-linux-amd64`;
  const tarball = join(readToolchain().mirrorDir, `v${settings.etcdVersion}`, `${release}.tar.gz`);
  await execa("tar", ["-xzf", tarball, "-C", dir, "--strip-components=1", `${release}/etcd`]);
  const keyType = settings.certKeyAlgorithm === "RSA" ? "RSA-2048" : "P-256";
  const leaf = issue(ca, { name: "etcd-member", keyType, extensions: LEAF_EXTENSIONS });
  for (const [name, pem] of Object.entries({ ca: ca.cert, ...leaf })) writeFileSync(join(dir, name), pem);

  const [client, peer, metrics] = await freePorts(3);
  const [clientUrl, peerUrl] = [`https://127.0.0.1:${client}`, `https://127.0.0.1:${peer}`];
  const tlsFlags = ["cert-file=cert", "key-file=key", "trusted-ca-file=ca", "client-cert-auth"];
  const flags = [
    ...tlsFlags.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]),
    ...[`--listen-client-urls=${clientUrl}`, `--advertise-client-urls=${clientUrl}`],
    ...[`--listen-peer-urls=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`],
    `--initial-cluster=default=${peerUrl}`,
  ];
  // As in systemd, the environment file overrides the drop-in.
  const lines =
    renderAdvisedFlags(settings.etcdVersion).replace(/^Environment=/gm, "") + renderEtcdEnv(settings);
  const env = Object.fromEntries(
    [...lines.matchAll(/^(\w+)=(.*)$/gm)].map(([, name, value]) => [name, value]),
  );
  env.ETCD_LISTEN_METRICS_URLS = `http://127.0.0.1:${metrics}`;
  const child = execa("./etcd", flags, { cwd: dir, env, extendEnv: false, reject: false });
  let log = "";
  child.stderr?.on("data", (chunk: Buffer) => {
    log += chunk.toString();
  });
  const etcd: LocalEtcd = {
    log: () => log,
    call: (path, body, tls) => send(clientUrl + path, body, { ...leaf, ca: [root.cert, ca.cert], ...tls }),
  };
  try {
    await untilHealthy(etcd, () => child.nodeChildProcess.exitCode !== null);
    await use(etcd);
  } finally {
    child.kill("SIGKILL");
    await child;
    rmSync(dir, { recursive: true });
  }
}

async function untilHealthy(etcd: LocalEtcd, hasExited: () => boolean): Promise<void> {
  for (let attempt = 0; attempt < 600 && !hasExited(); attempt++) {
    const answer = await etcd.call("/v3/kv/range", { key: btoa("health") }).catch(() => undefined);
    if (answer?.status === 200) return;
    await sleep(100);
  }
  throw new Error(`etcd did not become healthy:\n${etcd.log()}`);
}

function send(
  url: string,
  body: object | undefined,
  tls: SecureContextOptions,
): ReturnType<LocalEtcd["call"]> {
  return new Promise((resolve, reject) => {
    const options = {
      ...tls,
      method: body ? "POST" : "GET",
      agent: false,
      signal: AbortSignal.timeout(30_000),
    };
    request(url, options, (response) => {
      response
        .toArray()
        .then((chunks) => resolve({ status: response.statusCode ?? 0, text: chunks.join("") }), reject);
    })
      .on("error", reject)
      .end(body && JSON.stringify(body));
  });
}

async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer());
  await Promise.all(
    servers.map((server) => new Promise<void>((done) => server.listen(0, "127.0.0.1", done))),
  );
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => new Promise((done) => server.close(done))));
  return ports;
}
