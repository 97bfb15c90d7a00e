import { execFileSync } from "node:child_process";
import { join } from "node:path";

/**
 * Installs what earlier releases and users' CommonJS programs need, unless it is there already, and returns its
 * node_modules. Pulumi's SDK looks for ts-node beside its own files, so pass this to it as NODE_PATH.
 */
export function testPackages(): string {
  const step = join(import.meta.dirname, "../lab/toolchain/steps/node.sh");
  execFileSync(step, ["make", "tests"], { stdio: "pipe" });
  return join(import.meta.dirname, "packages/node_modules");
}
