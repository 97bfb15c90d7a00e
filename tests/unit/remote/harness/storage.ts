import { execFileSync } from "node:child_process";
import type { RunOptions, RunResult, TestNode } from "./node.ts";

/** What the metadata server gives the VM's account. */
export const TOKEN = "ya29.secret-token";

const HOST = "storage.googleapis.com";

/** Lets the node trust the fake of Cloud Storage, find it by its name and have a token for it. */
export function addStorage(node: TestNode): void {
  node.write("/fake/storage/.keep", "");
  const certificate = [
    ...["-subj", `/CN=${HOST}`, "-addext", `subjectAltName=DNS:${HOST}`, "-days", "2"],
    ...["-keyout", node.at("/fake/storage/server.key"), "-out", node.at("/fake/storage/server.pem")],
  ];
  const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
  execFileSync("openssl", ["req", "-x509", ...key, ...certificate], { stdio: "pipe" });
  node.write("/etc/ssl/certs/ca-certificates.crt", node.read("/fake/storage/server.pem"));
  node.write("/etc/hosts", `127.0.0.1 ${HOST}\n`);
  node.write("/etc/nsswitch.conf", "hosts: files\n");
  node.write("/fake/metadata/token", JSON.stringify({ access_token: TOKEN, expires_in: 3599 }));
  node.write("/fake/metadata/email", "etcd-controller@p.iam.gserviceaccount.com");
}

/** Runs a command on the node while Cloud Storage can be reached. */
export function runWithStorage(
  node: TestNode,
  command: readonly string[],
  options: RunOptions = {},
): RunResult {
  return node.run(["/usr/bin/python3", "/fake/cloud_storage.py", ...command], {
    listening: [node.ip],
    ...options,
  });
}
