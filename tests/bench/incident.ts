import { join } from "node:path";
import { execa } from "execa";
import { engineEnvironment } from "../../lab/commands/shared/engine.ts";
import { inNetns } from "../../lab/commands/shared/netns.ts";
import { ROOT } from "../../lab/commands/shared/paths.ts";
import { stackConfig } from "../../lab/commands/shared/stackConfig.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { PROD_ETCD_VERSION } from "../stacks/index.ts";
import { withPlainSsh } from "./byHand.ts";
import { compared, timed } from "./lab.ts";

const HOST = "controller-0";
const ROUNDS = 5;

/** The commands that people wait for in an incident, through IAP, against one plain `ssh` through the same tunnel. */
export async function benchIncident(): Promise<string> {
  const lab = new Lab(undefined, process.env.ETCD_LAB_DIR);
  await lab.must("build", "etcd", PROD_ETCD_VERSION);
  const lines: string[] = [];
  for (const controllerCount of ["3", "7"]) {
    await lab.mustUp({ etcdVersion: PROD_ETCD_VERSION, sshReach: "iap", controllerCount });
    const settings = ["--config-file", stackConfig("etcd-on-gce", "lab").file];
    const sshMs = await withPlainSsh(lab, [HOST], (ssh) => medianMs(() => ssh(HOST, "true")), {
      outside: true,
    });
    for (const [command, ...args] of [
      ["status", ...settings],
      ["verify", ...settings],
      ["etcdctl", "member", "list"],
    ] as const) {
      const ms = await medianMs(() => runTool(command, "--stack", "lab", ...args));
      lines.push(compared(`${command} with ${controllerCount} members`, ms, "ssh", sshMs));
    }
  }
  return lines.join("\n");
}

/** `lab tool` would add the start of the lab's own command, and that of its wrapper around Pulumi. */
function runTool(...args: string[]): PromiseLike<unknown> {
  const [program = "", ...words] = inNetns([process.execPath, join(ROOT, "cli/bin.js"), ...args]);
  return execa(program, words, { cwd: ROOT, env: engineEnvironment(), extendEnv: false, stdin: "ignore" });
}

async function medianMs(work: () => PromiseLike<unknown>): Promise<number> {
  const times: number[] = [];
  for (let round = 0; round < ROUNDS; round++) times.push(await timed(work));
  return times.sort((a, b) => a - b)[Math.floor(ROUNDS / 2)] ?? Number.NaN;
}
