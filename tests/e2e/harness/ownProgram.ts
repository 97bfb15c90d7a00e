import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Lab } from "./lab.ts";

const ROOT = join(import.meta.dirname, "../../..");
const SHARED = ["client", "components", "core", "remote", "node_modules", "package.json", "Pulumi.lab.yaml"];
let count = 0;

/**
 * Writes a program that creates the cluster with another name or other resource options, as a user's own program would.
 *
 * @param options TypeScript for the component's resource options.
 * @param preamble TypeScript that runs before the cluster is created, and may use `pulumi`.
 * @returns the flags that make `lab pulumi` run it on the lab's stack.
 */
export function ownProgram(lab: Lab, options: string, name = "etcd", preamble = ""): string[] {
  return programWith(
    lab,
    `import * as pulumi from "@pulumi/pulumi";
import { EtcdCluster, stackSettings } from "./components/index.ts";
${preamble}
export default new EtcdCluster(${JSON.stringify(name)}, stackSettings(), ${options}).outputs();
`,
  );
}

/** Writes a program with this index.ts, and returns the flags that make `lab pulumi` run it on the lab's stack. */
export function programWith(lab: Lab, index: string): string[] {
  const dir = join(lab.dir, `own-program-${count++}`);
  mkdirSync(dir);
  for (const path of SHARED) symlinkSync(join(ROOT, path), join(dir, path));
  writeFileSync(join(dir, "Pulumi.yaml"), readFileSync(join(ROOT, "Pulumi.yaml")));
  writeFileSync(join(dir, "index.ts"), index);
  return ["-C", dir];
}

/** TypeScript for a transform that gives every VM this machine type. */
export function setMachineType(machineType: string): string {
  return `({ type, props, opts }) =>
    type === "gcp:compute/instance:Instance" ? { props: { ...props, machineType: "${machineType}" }, opts } : undefined`;
}

/** Resource options with that transform. */
export function machineTypeTransform(machineType: string, option: "transforms" | "transformations"): string {
  return `{ ${option}: [${setMachineType(machineType)}] }`;
}
