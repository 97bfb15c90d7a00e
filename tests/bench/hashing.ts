// Measures how long `verify`'s hash delays a member's writes: `node tests/bench/hashing.ts [VERSION] [GB,GB,…]`.

import { randomBytes } from "node:crypto";
import { loadavg } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { issue, makeRoot } from "../companyPki.ts";
import { type LocalEtcd, withLocalEtcd } from "../soak/harness/localEtcd.ts";

const [etcdVersion = "3.6.18", sizesGb = "1"] = process.argv.slice(2);
const VALUE_BYTES = 4000;
const ROUNDS = 9;
/** The most that etcd allows in one transaction. */
const PUTS_PER_TXN = 128;

async function post(etcd: LocalEtcd, path: string, body: object = {}): Promise<string> {
  const { status, text } = await etcd.call(`/v3/${path}`, body);
  if (status !== 200) throw new Error(`${path} failed: ${text}`);
  return text;
}

async function fillTo(etcd: LocalEtcd, bytes: number): Promise<void> {
  const value = randomBytes(VALUE_BYTES).toString("base64");
  const put = () => ({ requestPut: { key: randomBytes(48).toString("base64"), value } });
  const transaction = () => post(etcd, "kv/txn", { success: Array.from({ length: PUTS_PER_TXN }, put) });
  while (Number(JSON.parse(await post(etcd, "maintenance/status")).dbSizeInUse) < bytes)
    await Promise.all(Array.from({ length: 8 }, transaction));
}

/** Writes one key after another until the work is done, and returns the milliseconds that the slowest write took. */
async function slowestWriteDuring(etcd: LocalEtcd, work: Promise<unknown>): Promise<number> {
  let [slowest, isDone] = [0, false];
  const write = async () => {
    while (!isDone) {
      const began = performance.now();
      await post(etcd, "kv/put", { key: btoa("probe"), value: "" });
      slowest = Math.max(slowest, performance.now() - began);
    }
  };
  await Promise.all([write(), work.finally(() => (isDone = true))]);
  return Math.round(slowest);
}

async function measure(etcd: LocalEtcd, work: () => Promise<unknown>): Promise<string> {
  const times = [];
  for (let round = 0; round < ROUNDS; round++) times.push(await slowestWriteDuring(etcd, work()));
  times.sort((a, b) => a - b);
  return `median ${times[Math.floor(ROUNDS / 2)]} ms, worst ${times.at(-1)} ms`;
}

const root = makeRoot();
void withLocalEtcd({ etcdVersion, quotaBackendBytes: 2 ** 32 }, { root, ca: issue(root) }, async (etcd) => {
  for (const size of sizesGb.split(",").map(Number)) {
    await fillTo(etcd, size * 1e9);
    const without = await measure(etcd, () => sleep(500));
    const during = await measure(etcd, () => post(etcd, "maintenance/hashkv"));
    console.log(
      `etcd ${etcdVersion}, ${size} GB, load average ${loadavg()[0]}. Slowest write in each round:`,
    );
    console.log(`  without hashing: ${without}\n  while hashing:   ${during}`);
  }
});
