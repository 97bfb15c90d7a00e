import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { RELEASES } from "../hosts/baseImage.ts";
import type { Command } from "./command.ts";
import { foreground } from "./shared/foreground.ts";
import { UsageError } from "./shared/labError.ts";
import { mirrorSums } from "./shared/mirrorSums.ts";
import { ROOT } from "./shared/paths.ts";

/** Builds the optional parts that setup leaves out. */
export const build: Command = {
  name: "build",
  usage: "etcd VERSION | kube-apiserver | storage | workload | image debian-13",
  summary:
    "build another etcd release, kube-apiserver, Cloud Storage (used from the next boot), the tests' clients or Debian 13",
  async run([what, version, ...more]) {
    if (what === "etcd" && version && more.length === 0) return buildEtcd(version);
    if (what === "kube-apiserver" && !version) return buildKubeApiserver();
    if (what === "storage" && !version) return makeUnlessReady("storage.sh");
    if (what === "workload" && !version) return makeUnlessReady("workload.sh");
    if (what === "image" && version && more.length === 0) return buildImage(version);
    throw new UsageError("name the part to build");
  },
};

async function buildEtcd(version: string): Promise<number> {
  const status = await makeUnlessReady("etcd.sh", version);
  if (status === 0) console.log(`etcd ${version} is in the mirror: sha256 ${mirrorSums().get(version)}`);
  return status;
}

async function buildKubeApiserver(): Promise<number> {
  const status = await makeUnlessReady("kubernetes.sh", "kube-apiserver");
  if (status !== 0) return status;
  const binary = execFileSync(step("kubernetes.sh"), ["path", "kube-apiserver"], { encoding: "utf8" }).trim();
  const sha256 = readFileSync(`${binary}.sha256`, "utf8").trim();
  const release = /\/v([\d.]+)\/bin\/linux\//.exec(binary)?.[1];
  console.log(`kube-apiserver ${release} is in the mirror: sha256 ${sha256}`);
  return 0;
}

async function buildImage(family: string): Promise<number> {
  if (!Object.hasOwn(RELEASES, family))
    throw new UsageError(`image: got ${family}; use one of ${Object.keys(RELEASES).join(", ")}`);
  const status = await makeUnlessReady("image.sh", family);
  if (status === 0) console.log(`the ${family} image is ready`);
  return status;
}

async function makeUnlessReady(script: string, ...args: string[]): Promise<number> {
  if ((await foreground([step(script), "ready", ...args])) === 0) return 0;
  return foreground([step(script), "make", ...args]);
}

function step(script: string): string {
  return join(ROOT, "lab/toolchain/steps", script);
}
