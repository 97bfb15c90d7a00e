import type { Duplex } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "ssh2";
import type { Connection, Endpoint } from "./connection.ts";
import { type Handshake, prepareHandshake } from "./handshake.ts";
import { connectTcp } from "./tcp.ts";

/** The waits of the official plugin's retry loop: 10 retries take about 11 s, 60 about 4.4 minutes. */
const BACKOFF = { firstMs: 100, factor: 1.5, maxMs: 5_000 };

/**
 * Connects with the official plugin's retries. Every failure counts, including authentication and host key failures,
 * and it retries `dialErrorLimit` times.
 */
export async function dial(connection: Connection, signal: AbortSignal): Promise<Client> {
  const handshake = await prepareHandshake(connection);
  if (!connection.proxy) return dialEndpoint(connection, handshake, signal);
  try {
    return await dialThrough(connection.proxy, connection, handshake, signal);
  } catch (error) {
    throw new Error(`proxy: ${(error as Error).message}`);
  }
}

function dialEndpoint(endpoint: Endpoint, handshake: Handshake, signal: AbortSignal): Promise<Client> {
  return retry(endpoint.dialErrorLimit, signal, async () => handshake(await connectTcp(endpoint)));
}

async function dialThrough(
  proxy: Endpoint,
  target: Endpoint,
  handshake: Handshake,
  signal: AbortSignal,
): Promise<Client> {
  const outer = await dialEndpoint(proxy, await prepareHandshake(proxy), signal);
  try {
    const stream = await retry(target.dialErrorLimit, signal, () => forward(outer, target));
    // The official plugin retries the handshake on the failed stream, which is closed by then.
    let used = false;
    return await retry(target.dialErrorLimit, signal, () => {
      if (used) throw new Error("ssh: handshake failed: EOF");
      used = true;
      return handshake(stream);
    });
  } catch (error) {
    outer.end();
    throw error;
  }
}

async function retry<T>(limit: number, signal: AbortSignal, attempt: () => T | Promise<T>): Promise<T> {
  let wait = BACKOFF.firstMs;
  for (let failed = 0; ; failed++) {
    try {
      return await attempt();
    } catch (error) {
      if (limit >= 0 && failed >= limit) {
        throw new Error(`after ${failed} failed attempts: ${(error as Error).message}`);
      }
    }
    await sleep(wait, undefined, { signal }).catch(() => {
      throw new Error("context canceled");
    });
    wait = Math.min(wait * BACKOFF.factor, BACKOFF.maxMs);
  }
}

function forward(outer: Client, { host, port }: Endpoint): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    outer.forwardOut("127.0.0.1", 0, host, Math.trunc(port), (error, channel) => {
      const reason = error?.message.replace(/^\(SSH\) Channel open failure: /, "");
      if (error) reject(new Error(`ssh: rejected: connect failed (${reason})`));
      else resolve(channel);
    });
  });
}
