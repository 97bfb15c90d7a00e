import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { conditionsOf } from "./api/conditions/conditions.ts";
import { enforceFirewall } from "./api/firewalls.ts";
import { notePowerOff, runningHosts } from "./api/hostSpec.ts";
import { bootMs } from "./api/latency.ts";
import { createApi } from "./api/server.ts";
import { Store } from "./api/store.ts";
import { baseImageDir } from "./hosts/baseImage.ts";
import { GATEWAY, METADATA_IP } from "./hosts/names.ts";
import { createLabNetwork } from "./hosts/network.ts";
import { NspawnBackend } from "./hosts/nspawnBackend.ts";
import { createMetadataServer } from "./metadata/server.ts";
import { createMirror } from "./mirror/server.ts";
import { createStorage, makeCertificate } from "./storage/server.ts";
import { type ApiEvent, recordEvent } from "./watch/record.ts";

const API_PORT = 8700;
const MIRROR_PORT = 8701;
const METADATA_PORT = 80;
const STORAGE_PORT = 443;

/**
 * The lab's only daemon. It runs the API, the metadata server, the mirror and the hosts, inside the lab's namespace.
 */
async function main(): Promise<void> {
  // The daemon creates each host's root directory and some of its files, which the host's other users must be able to read.
  process.umask(0o022);
  const labDir = needed("ETCD_LAB_DIR");
  const cacheDir = process.env.ETCD_LAB_CACHE ?? join(homedir(), ".cache", "etcd-on-gce");
  mkdirSync(labDir, { recursive: true, mode: 0o700 });
  makeCertificate(labDir);
  await createLabNetwork();
  const store = new Store(join(labDir, "api-state.json"));
  const backend = new NspawnBackend({
    labDir,
    baseImageDir,
    bootMs: () => bootMs(conditionsOf(store)),
    poweredOff: (name) => notePowerOff(name, store),
  });
  const context = { store, backend, recordStop: (event: ApiEvent) => recordEvent(labDir, event) };
  const servers = [
    createApi(context),
    createMetadataServer(store),
    createMirror({ etcd: join(cacheDir, "mirror"), kubernetes: join(cacheDir, "kubernetes") }),
  ] as const;
  const [api, metadata, mirror] = servers;
  await metadata.listen({ host: METADATA_IP, port: METADATA_PORT });
  await mirror.listen({ host: "0.0.0.0", port: MIRROR_PORT });
  // Built by `lab build storage`.
  const storage = join(cacheDir, "storage/fake-gcs-server");
  if (existsSync(storage)) createStorage(labDir, storage, API_PORT).listen(STORAGE_PORT, GATEWAY);
  await enforceFirewall(context);
  // Start the hosts that should be running: this machine may have rebooted, or they were killed while the daemon was
  // down.
  for (const host of runningHosts(store)) await backend.start(host);
  await api.listen({ host: "0.0.0.0", port: API_PORT });
  const ready = join(labDir, "daemon.ready");
  writeFileSync(ready, `${process.pid}\n`);
  for (const signal of ["SIGINT", "SIGTERM"] as const) {
    process.once(signal, () => {
      rmSync(ready, { force: true });
      void Promise.all(servers.map((server) => server.close())).finally(() => process.exit(0));
      // The guest agents' long polls would keep the servers from closing.
      setTimeout(() => process.exit(0), 2_000).unref();
    });
  }
}

function needed(name: string): string {
  const value = process.env[name];
  if (!value) throw new Error(`${name} is not set; start the lab with lab/bin/lab`);
  return value;
}

main().catch((error: Error) => {
  console.error(`lab: ${error.message}`);
  process.exit(1);
});
