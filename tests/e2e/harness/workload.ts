import { mkdtempSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readToolchain } from "../../../lab/commands/shared/toolchain.ts";
import type { Lab } from "./lab.ts";
import type { TextProcess } from "./textProcess.ts";

/** Options for a run; see `tests/workload/main.go`. */
export interface WorkloadOptions {
  /** The number of client processes, half of which write. @default 6 */
  readonly clients?: number;
  /** @default 4 */
  readonly keys?: number;
  /** Operations per second, across all clients. @default 60 */
  readonly rate?: number;
  /** The time limit in seconds. @default 600 */
  readonly seconds?: number;
}

/** The summary that a run prints when it ends. */
export interface Summary {
  readonly puts: number;
  readonly cas: number;
  readonly gets: number;
  readonly acknowledgedWrites: number;
  readonly unknownWrites: number;
  readonly failedReads: number;
  /** Longest time without any acknowledged write. */
  readonly longestWriteGapMs: number;
  /** When that gap began, in RFC 3339 format. */
  readonly longestWriteGapAt: string;
  readonly firstRevision: number;
  readonly lastRevision: number;
  readonly revisionWentBack: boolean;
  /** Cluster IDs that were seen, in hex. */
  readonly clusters: readonly string[];
  readonly durationMs: number;
}

/** One rule that the history breaks. */
export interface Violation {
  readonly rule: "linearizable" | "revision" | "modRevision" | "cluster";
  readonly key: string;
  readonly text: string;
  readonly operations: readonly Record<string, unknown>[];
}

/** The checker's verdict on a history. */
export interface Verdict {
  readonly holds: boolean;
  readonly operations: number;
  readonly keys: number;
  readonly unknownWrites: number;
  /** Writes with an unknown outcome whose value was read later. */
  readonly unknownEffective: number;
  readonly cluster: string;
  readonly firstRevision: number;
  readonly lastRevision: number;
  readonly violations: readonly Violation[];
  /** Keys for which the checker timed out. */
  readonly undecided: readonly string[];
}

const CHECK_TIMEOUT_S = 60;

/**
 * Runs clients that read and write while a test changes the cluster, and checks their history. The clients run at the
 * operator's address in the lab's network, 10.240.0.1.
 *
 * Like an API server outside the controllers, that address can reach port 2379 only if `apiServerSourceRanges` includes
 * it. Call `lab.set({ "apiServerSourceRanges[0]": "10.240.0.1/32" })` before an `up`.
 */
export class Workload {
  private readonly lab: Lab;
  private readonly dir: string;
  private readonly process: TextProcess;
  private constructor(lab: Lab, dir: string, process: TextProcess) {
    this.lab = lab;
    this.dir = dir;
    this.process = process;
  }

  /**
   * Starts the clients with the stack's outputs, and returns once the cluster answers them.
   *
   * @throws Error with the reason if it does not.
   */
  static async start(lab: Lab, options: WorkloadOptions = {}): Promise<Workload> {
    const dir = mkdtempSync(join(lab.dir, "workload-"));
    const outputs = await lab.outputs();
    writeCredentials(dir, outputs);
    const flags = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
    const argv = [
      `--endpoints=${endpointsOf(outputs)}`,
      ...credentialFlags(dir),
      `--history=${historyFile(dir)}`,
      ...flags,
    ];
    const child = lab.inNetwork([readToolchain().workload, "run", ...argv], { reject: false, stdin: "pipe" });
    const workload = new Workload(lab, dir, child);
    await workload.running();
    return workload;
  }

  /** Gives the clients the stack's current certificates. They reconnect within a second or two. */
  async refreshCredentials(): Promise<void> {
    writeCredentials(this.dir, await this.lab.outputs());
  }

  /** Stops the clients. @throws Error with their output if they failed. */
  async stop(): Promise<Summary> {
    this.process.stdin?.end();
    const { exitCode, stdout, stderr } = await this.process;
    if (exitCode !== 0) throw new Error(`the workload exited with code ${exitCode}:\n${stderr}`);
    return JSON.parse(stdout) as Summary;
  }

  /**
   * Reads every key once more from every current member, checks the history of the stopped run, and returns the
   * verdict, whether it passed or failed.
   *
   * @throws Error if a member does not respond.
   */
  async check(): Promise<Verdict> {
    const outputs = await this.lab.outputs();
    writeCredentials(this.dir, outputs);
    const flags = [`--timeout=${CHECK_TIMEOUT_S}s`, `--final-endpoints=${endpointsOf(outputs)}`];
    const argv = ["check", historyFile(this.dir), ...flags, ...credentialFlags(this.dir)];
    const { stdout, stderr } = await this.lab.inNetwork([readToolchain().workload, ...argv], {
      reject: false,
      stdin: "ignore",
      timeout: (CHECK_TIMEOUT_S + 60) * 1000,
    });
    if (stdout === "") throw new Error(`no verdict: ${stderr}`);
    return JSON.parse(stdout) as Verdict;
  }

  /**
   * Returns the latency of each write that began between two times in a stopped run. An unanswered write counts as
   * infinite.
   */
  writeTimesMs(fromMs: number, toMs: number): number[] {
    const lines = readFileSync(historyFile(this.dir), "utf8").trim().split("\n");
    return lines
      .map((line) => JSON.parse(line) as { kind: string; callNs: number; returnNs?: number })
      .filter(
        ({ kind, callNs }) => ["put", "cas"].includes(kind) && callNs >= fromMs * 1e6 && callNs < toMs * 1e6,
      )
      .map(({ callNs, returnNs = Number.POSITIVE_INFINITY }) => (returnNs - callNs) / 1e6);
  }

  private async running(): Promise<void> {
    let text = "";
    const started = new Promise<void>((resolve) => {
      this.process.stderr?.on("data", (chunk: Buffer) => {
        text += chunk.toString();
        if (/^running$/m.test(text)) resolve();
      });
    });
    const ended = this.process.then(() => {
      throw new Error(`the workload did not start:\n${text}`);
    });
    // Once the workload is running, stop() handles its exit.
    ended.catch(() => {});
    await Promise.race([started, ended]);
  }
}

function endpointsOf(outputs: Record<string, unknown>): string {
  return (outputs.endpoints as string[]).join(",");
}

function historyFile(dir: string): string {
  return join(dir, "history.jsonl");
}

const FILES = {
  cacert: ["ca.pem", "caCertPem"],
  cert: ["client.pem", "kubernetesCertPem"],
  key: ["client-key.pem", "kubernetesKeyPem"],
} as const;

function credentialFlags(dir: string): string[] {
  return Object.entries(FILES).map(([flag, [file]]) => `--${flag}=${join(dir, file)}`);
}

function writeCredentials(dir: string, outputs: Record<string, unknown>): void {
  for (const [file, output] of Object.values(FILES)) {
    const path = join(dir, file);
    writeFileSync(`${path}.new`, String(outputs[output]), { mode: 0o600 });
    renameSync(`${path}.new`, path);
  }
}
