// Records the answers behind the screens in a lab of its own, and checks that following `verify` ends each fault.
// See docs/develop/testing.md#the-screens-of-status-and-verify.

import { join } from "node:path";
import { execa } from "execa";
import type { StatusReport } from "../../cli/status/report.ts";
import type { VerifyReport } from "../../cli/verify/report.ts";
import { Backups } from "../e2e/harness/backups.ts";
import { controllers } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { bootAsProduction } from "../e2e/harness/production.ts";
import { mustType } from "../e2e/harness/typePage.ts";
import { ANSWERS_DIR, BASE } from "./recording.ts";
import { STATES, STATES_OF_FIVE, UNREPAIRED, type Visit } from "./states.ts";

const ALL = Object.keys({ ...STATES, ...STATES_OF_FIVE });

function visitOf(name: string, lab: Lab, backups: Backups): Visit {
  let report: VerifyReport | undefined;
  const type = async (block: string) => {
    console.log(`$ ${block.trim()}`);
    await mustType(lab.dir, [block]);
  };
  const status = async (): Promise<StatusReport> =>
    JSON.parse((await lab.run("tool", "status", "--format=json")).stdout);
  return {
    lab,
    status,
    backups,
    type,
    async record(programs) {
      const script = [join(import.meta.dirname, "verifyAndRecord.ts"), name, ...(programs ? [programs] : [])];
      const { stdout } = await lab.inNetwork([process.execPath, ...script], {
        env: { ETCD_LAB_DIR: lab.dir },
      });
      report = JSON.parse(stdout) as VerifyReport;
      console.log(`verify: ${report.findings.map(({ id }) => id).join(", ") || "no findings"}`);
    },
    async followVerify() {
      const command = report?.findings.find((finding) => finding.command && !finding.isOnHold)?.command;
      if (!command) throw new Error("verify has printed no command");
      await type(command);
    },
    async followStatus() {
      const { nextCommand } = await status();
      if (!nextCommand) throw new Error("status has printed no command");
      await type(nextCommand);
    },
  };
}

async function main(names: readonly string[]): Promise<void> {
  const unknown = names.filter((name) => !ALL.includes(name));
  if (unknown.length > 0)
    throw new Error(`unknown state ${unknown.join(", ")}; choose from ${ALL.join(", ")}`);
  if (names.includes(BASE))
    throw new Error(`the other recordings build on ${BASE}; give no name to record all`);
  await recordOn(3, STATES, names);
  await recordOn(5, STATES_OF_FIVE, names);
}

async function recordOn(count: number, states: typeof STATES, names: readonly string[]): Promise<void> {
  const chosen = Object.entries(states).filter(([name]) => names.length === 0 || names.includes(name));
  if (chosen.length === 0) return;
  const hosts = controllers(count);
  const lab = new Lab();
  const backups = new Backups(lab);
  try {
    await bootAsProduction(lab, backups);
    await lab.mustUp({ controllerCount: String(count) });
    for (const [name, visit] of chosen) {
      console.log(`\n${name}`);
      await visit(visitOf(name, lab, backups));
      if (name === UNREPAIRED) break;
      for (const host of hosts) await untilWell(lab, host);
      // The hourly backup follows the real clock, so it can fail during an outage.
      await backups.retryFailed(hosts);
      await lab.must("verify");
      console.log("The cluster is healthy, and verify passes.");
    }
  } finally {
    await lab.down();
    await execa("biome", ["format", "--write", ANSWERS_DIR], { preferLocal: true });
  }
}

main(process.argv.slice(2)).catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
