import type { ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import type { Access } from "../../client/ssh/access.ts";
import { runSsh, withKeepalive } from "../../client/ssh/client.ts";
import { etcdctlCommand } from "../ssh/etcdctl.ts";

export const WRITER_PREFIX = "/w/";
const RECONNECT_MS = 3_000;
const FIRST_WRITE_LIMIT_MS = 180_000;

/** A write that etcd has acknowledged, and when this machine heard of it. */
export interface Write {
  readonly key: string;
  readonly atMs: number;
}

/**
 * Writes a new key every second through each member, and records which writes were acknowledged.
 *
 * The client port is closed to this machine, so the loops run on the controllers, over SSH. A loop is started again
 * whenever its connection ends, because the selftest stops and deletes VMs.
 */
export class Writer {
  private readonly log: (text: string) => void;
  readonly writes: Write[] = [];
  private readonly stopping = new AbortController();
  private loops: Promise<void>[] = [];
  private connections = 0;

  constructor(log: (text: string) => void) {
    this.log = log;
  }

  start(controllers: readonly Access[]): void {
    this.loops = controllers.map((access) => this.keepWriting(access));
  }

  async stop(): Promise<void> {
    this.stopping.abort();
    await Promise.all(this.loops);
  }

  /** Waits for the next acknowledged write. @throws Error if there is none within three minutes. */
  async nextWrite(signal: AbortSignal): Promise<void> {
    const [count, deadline] = [this.writes.length, Date.now() + FIRST_WRITE_LIMIT_MS];
    while (this.writes.length === count) {
      if (Date.now() > deadline) throw new Error("no member has acknowledged a write for 3 minutes");
      await sleep(200, undefined, { signal });
    }
  }

  private async keepWriting(access: Access): Promise<void> {
    const { signal } = this.stopping;
    while (!signal.aborted) {
      const prefix = `${WRITER_PREFIX}${this.connections++}/`;
      await runSsh(withKeepalive(access), [loopScript(prefix)], ["ignore", "pipe", "pipe"], (ssh) =>
        this.listen(ssh, prefix),
      ).catch((error: Error) => this.log(`writer: ${error.message}\n`));
      await sleep(RECONNECT_MS, undefined, { signal }).catch(() => undefined);
    }
  }

  private listen(ssh: ChildProcess, prefix: string): void {
    const { signal } = this.stopping;
    const stop = () => ssh.kill();
    if (signal.aborted) stop();
    signal.addEventListener("abort", stop);
    ssh.stderr?.on("data", (text: Buffer) => this.log(`writer: ${text}`));
    createInterface({ input: ssh.stdout as Readable }).on("line", (line) => {
      if (/^\d+$/.test(line)) this.writes.push({ key: prefix + line, atMs: Date.now() });
    });
    ssh.once("exit", () => {
      signal.removeEventListener("abort", stop);
      // The IAP tunnel can hold stderr open long after ssh has exited.
      for (const pipe of [ssh.stdout, ssh.stderr]) pipe?.destroy();
    });
  }
}

/** Prints the number of each acknowledged write. It prints something either way, and so ends with its connection. */
function loopScript(prefix: string): string {
  const put = `${etcdctlCommand(["--dial-timeout=2s", "--command-timeout=3s", "put"])} ${prefix}$n x`;
  return `n=0; while n=$((n + 1)); do if ${put} >/dev/null 2>&1; then echo $n; else echo failed; fi || exit; sleep 1; done`;
}

/** How many writes were acknowledged in a period, and the longest time without one. */
export function writesBetween(
  writes: readonly Write[],
  fromMs: number,
  toMs: number,
): { count: number; longestPauseMs: number } {
  const times = writes.map(({ atMs }) => atMs).filter((atMs) => atMs >= fromMs && atMs <= toMs);
  const pauses = [...times, toMs].map((atMs, index) => atMs - (times[index - 1] ?? fromMs));
  return { count: times.length, longestPauseMs: Math.max(...pauses) };
}
