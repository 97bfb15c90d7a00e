import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { parseArgs, promisify } from "node:util";
import { ServerCredentials } from "@grpc/grpc-js";
import { netnsExists, writeResolverFiles } from "../commands/shared/netns.ts";
import { labDirectory } from "../commands/shared/paths.ts";
import { LAB_NETNS } from "../hosts/names.ts";
import { startBuckets } from "./buckets.ts";
import { createHttpsServer } from "./https.ts";
import { createKms } from "./kms.ts";
import { issueToken } from "./logins.ts";

// Serves what Pulumi's engine needs for `gs://` state and `gcpkms://` secrets, until its stdin is closed. The engine finds
// the servers through the hosts file of the lab's network namespace, which has no route out.
//
// usage: main.ts --bucket NAME… --key projects/…/cryptoKeys/KEY…
// Once it is ready, it prints the path of its certificate, for SSL_CERT_FILE.

const ADDRESSES = {
  "oauth2.googleapis.com": "127.0.0.2",
  "storage.googleapis.com": "127.0.0.3",
  "cloudkms.googleapis.com": "127.0.0.4",
} as const;

async function main(): Promise<void> {
  if (!netnsExists() || statSync("/proc/self/ns/net").ino !== statSync(`/run/netns/${LAB_NETNS}`).ino)
    throw new Error("the stand-ins for Google's hosts run only inside the lab's network namespace");
  const list = { type: "string", multiple: true } as const;
  const { bucket = [], key = [] } = parseArgs({ options: { bucket: list, key: list } }).values;
  const dir = labDirectory("state-backend");
  const [certFile, keyFile] = [join(dir, "google.pem"), join(dir, "google.key")];
  makeCertificate(certFile, keyFile);
  const pem = { cert: readFileSync(certFile), key: readFileSync(keyFile) };

  const storage = await startBuckets(join(dir, "buckets"), bucket);
  await once(createHttpsServer(pem, storage).listen(443, ADDRESSES["storage.googleapis.com"]), "listening");
  await once(createHttpsServer(pem, issueToken).listen(443, ADDRESSES["oauth2.googleapis.com"]), "listening");
  const kms = createKms(key);
  const tls = ServerCredentials.createSsl(null, [{ cert_chain: pem.cert, private_key: pem.key }]);
  await promisify(kms.bindAsync.bind(kms))(`${ADDRESSES["cloudkms.googleapis.com"]}:443`, tls);
  writeResolverFiles(ADDRESSES);

  process.stdin.resume().once("end", () => process.exit(0));
  console.log(certFile);
}

function makeCertificate(certFile: string, keyFile: string): void {
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", keyFile];
  const hosts = Object.keys(ADDRESSES).map((host) => `DNS:${host}`);
  const names = ["-subj", "/CN=etcd-lab", "-addext", `subjectAltName=${hosts.join()}`];
  execFileSync("openssl", ["req", "-x509", ...key, ...names, "-out", certFile], { stdio: "pipe" });
}

main().catch((error: Error) => {
  console.error(`lab: ${error.message}`);
  process.exit(1);
});
