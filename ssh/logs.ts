import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { withSsh } from "../components/ssh/client";
import { shellQuote } from "../core/node/shell";
import { readStackExport } from "../core/stackExport";
import { commandLine, err, out, runTool } from "../scripts/commandLine";
import { accessOf, controllersOf } from "./access";
import { exportStack } from "./exportStack";
import { Journals, withoutKeys } from "./journals";

const ABOUT = "What etcd and the phases of `pulumi up` say on all controllers, in the order of time (UTC).";

/** Whoever is later than that is told out of order. */
const BEHIND_S = 3;
const WHOSE = "_SYSTEMD_UNIT=etcd.service + UNIT=etcd.service + SYSLOG_IDENTIFIER=etcd-node";

/** @returns 0, or 1 when a controller could not be asked. */
async function main(args: readonly string[]): Promise<number> {
  const values = commandLine("logs", ABOUT)
    .option("--since <time>", 'as journalctl has it, such as "2026-01-31 12:00"', "1 hour ago")
    .option("-f, --follow", `goes on until Ctrl-C, ${BEHIND_S} seconds behind`)
    .option("--inside", "dial the internal addresses: from the VPC, or over a VPN", false)
    .parse(args, { from: "user" })
    .opts();
  const exported = exportStack(values.stack);
  const state = readStackExport(exported);
  const hideKeys = withoutKeys(exported);
  const journals = new Journals();
  const tell = (until?: string) => {
    for (const text of journals.take(until)) out(`${hideKeys(text)}\n`);
  };
  const read = async (...flags: string[]): Promise<number> => {
    const command = `sudo journalctl --quiet --no-pager --utc --output=short-iso-precise ${flags.map(shellQuote).join(" ")} ${WHOSE}`;
    const asked = controllersOf(state).map(async (controller) => {
      const add = (line: string) => journals.add(controller, line);
      const status = await withSsh(accessOf(state, controller, values.inside), [command], (argv) =>
        run(argv, add),
      );
      if (status === 0) return 0;
      err(`etcd logs: ${controller} could not be asked\n`);
      return 1;
    });
    return Math.max(...(await Promise.all(asked)));
  };
  if (!values.follow) {
    const status = await read(`--since=${values.since}`);
    tell();
    return status;
  }
  const now = Math.floor(Date.now() / 1000) - BEHIND_S;
  await read(`--since=${values.since}`, `--until=@${now}`);
  tell();
  const timer = setInterval(() => tell(new Date(Date.now() - BEHIND_S * 1000).toISOString()), 500);
  const status = await read("--follow", "--no-tail", `--since=@${now}`);
  clearInterval(timer);
  return status;
}

function run([program = "", ...words]: readonly string[], take: (line: string) => void): Promise<number> {
  const child = spawn(program, words, { stdio: ["ignore", "pipe", "inherit"] });
  createInterface({ input: child.stdout }).on("line", take);
  return once(child, "close").then(([code]) => code ?? 0);
}

// ssh gets Ctrl-C as well; the keys go after it.
process.on("SIGINT", () => undefined);
void runTool("logs", 2, main);
