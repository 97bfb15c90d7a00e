// Records the answers behind the screens in a lab of its own, and checks that following `verify` ends each fault.
// See docs/develop/testing.md#the-screens-of-status-and-verify.

import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { StatusReport } from "../../cli/status/report.ts";
import type { VerifyReport } from "../../cli/verify/report.ts";
import { Backups } from "../e2e/harness/backups.ts";
import { controllers } from "../e2e/harness/cluster.ts";
import { untilWell } from "../e2e/harness/faults.ts";
import { Lab } from "../e2e/harness/lab.ts";
import { bootAsProduction } from "../e2e/harness/production.ts";
import { mustType } from "../e2e/harness/typePage.ts";
import { cleanStart } from "./cleanStart.ts";
import { BASE } from "./recording.ts";
import { STATES, STATES_OF_FIVE, UNREPAIRED, type Visit } from "./states.ts";
import { formatAnswers, readRaw, store } from "./store.ts";

const ALL = Object.keys({ ...STATES, ...STATES_OF_FIVE });

function visitOf(name: string, lab: Lab, backups: Backups, rawDir: string): Visit {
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
      const script = [
        join(import.meta.dirname, "verifyAndRecord.ts"),
        join(rawDir, `${name}.json`),
        ...(programs ? [programs] : []),
      ];
      const { stdout } = await lab.inNetwork([process.execPath, ...script], {
        env: { ETCD_LAB_DIR: lab.dir },
      });
      report = JSON.parse(stdout) as VerifyReport;
      console.log(`verify: ${report.findings.map(({ id }) => id).join(", ") || "no findings"}`);
      return readRaw(rawDir, name);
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
  if (names.includes(BASE) && (names[0] !== BASE || ALL.some((name) => !names.includes(name))))
    throw new Error(`the other recordings build on ${BASE}; give no name to record all`);
  const rawDir = mkdtempSync(join(tmpdir(), "etcd-screens-"));
  console.log(`The raw recordings are kept in ${rawDir}.`);
  const failed: string[] = [];
  for (const [count, states] of [
    [3, STATES],
    [5, STATES_OF_FIVE],
  ] as const) {
    const left = names.filter((name) => name in states);
    while (left.length > 0) failed.push(...(await recordOnNewCluster(count, states, left, rawDir)));
  }
  if (failed.length > 0) throw new Error(`these states have failed: ${failed.join(" ")}`);
}

/** Takes states from `left` until one leaves the cluster broken. Returns its name if that was not intended. */
async function recordOnNewCluster(
  count: number,
  states: typeof STATES,
  left: string[],
  rawDir: string,
): Promise<string[]> {
  const hosts = controllers(count);
  const lab = new Lab();
  const backups = new Backups(lab);
  try {
    await bootAsProduction(lab, backups);
    await lab.mustUp({ controllerCount: String(count) });
    for (let name = left.shift(); name; name = left.shift()) {
      console.log(`\n${name}`);
      try {
        await cleanStart(lab, backups, hosts);
        await states[name]?.(visitOf(name, lab, backups, rawDir));
        await store(name, readRaw(rawDir, name));
        if (name === UNREPAIRED) break;
        for (const host of hosts) await untilWell(lab, host);
        // The hourly backup follows the real clock, so it can fail during an outage.
        await backups.retryFailed(hosts);
        await lab.must("verify");
        console.log("The cluster is healthy, and verify passes.");
      } catch (error) {
        console.error(`${name} has failed: ${(error as Error).message}`);
        if (name === BASE) throw error;
        return [name];
      }
    }
    return [];
  } finally {
    await lab.down();
    await formatAnswers();
  }
}

main(process.argv.length > 2 ? process.argv.slice(2) : ALL).catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
