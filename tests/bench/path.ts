import { createInterface } from "node:readline";
import { z } from "zod";
import { lab, seconds, UP } from "./lab.ts";

const Step = z.object({ metadata: z.object({ urn: z.string() }) });
const Event = z.object({ resourcePreEvent: Step.optional(), resOutputsEvent: Step.optional() });
const Export = z.object({
  deployment: z.object({
    resources: z.array(
      z.object({ urn: z.string(), custom: z.boolean(), dependencies: z.array(z.string()).default([]) }),
    ),
  }),
});

/** A first `up` with Google's usual latencies, against the longest chain in its own resource graph. */
export async function benchPath(): Promise<string> {
  const begun = new Map<string, number>();
  const took = new Map<string, number>();
  const began = Date.now();
  const up = lab("pulumi", ...UP, "--json");
  if (up.stdout) {
    createInterface({ input: up.stdout }).on("line", (line) => {
      if (!line.startsWith("{")) return;
      const { resourcePreEvent: begins, resOutputsEvent: ends } = Event.parse(JSON.parse(line));
      if (begins) begun.set(begins.metadata.urn, Date.now());
      if (ends) took.set(ends.metadata.urn, Date.now() - (begun.get(ends.metadata.urn) ?? Date.now()));
    });
  }
  await up;
  const upMs = Date.now() - began;
  const { stdout } = await lab("pulumi", "stack", "export");
  // Leave out components: their duration is only that of their children.
  const made = Export.parse(JSON.parse(stdout)).deployment.resources.filter(({ custom }) => custom);
  const urns = made.map(({ urn }) => urn);
  const links = made.map(({ urn, dependencies }) => ({
    name: urn,
    after: [...dependencies, ...turnsBefore(urn, urns)],
    ms: took.get(urn) ?? 0,
  }));
  const chain = longestChain(withHostKeyWaits(links, begun));
  const total = lengthOf(chain);
  const startupMs = Math.min(...chain.flatMap(({ name }) => begun.get(name) ?? [])) - began;
  return [
    ...chain.filter(({ ms }) => ms > 0).map(({ name, ms }) => `${name.split("::").at(-1)}: ${seconds(ms)}`),
    `before the chain began: ${seconds(startupMs)}; between its steps and after it: ${seconds(upMs - total - startupMs)}`,
    `the longest chain: ${seconds(total)}; the up: ${seconds(upMs)}, ratio ${(upMs / total).toFixed(2)}`,
  ].join("\n");
}

/** What a `converge` waits for without a recorded dependency: every bootstrap, and the converge of each earlier member. */
function turnsBefore(urn: string, urns: readonly string[]): string[] {
  if (!urn.endsWith("-converge")) return [];
  return urns.filter((other) => other.endsWith("-bootstrap") || (other.endsWith("-converge") && other < urn));
}

/**
 * Adds the wait for each VM to boot and get its host key, which is no resource's step. It is counted from when the last
 * dependency of the member's `install` has finished until `install` begins.
 *
 * @param begun when each step began, in milliseconds.
 */
export function withHostKeyWaits(links: readonly Link[], begun: ReadonlyMap<string, number>): Link[] {
  return links.flatMap((link) => {
    if (!link.name.endsWith("-install")) return link;
    const before = links.filter(({ name }) => link.after.includes(name));
    const ready = Math.max(...before.map(({ name, ms }) => (begun.get(name) ?? 0) + ms));
    const name = link.name.replace(/install$/, "host-key-wait");
    return [
      { name, after: link.after, ms: (begun.get(link.name) ?? ready) - ready },
      { ...link, after: [name] },
    ];
  });
}

/** One thing that an `up` does. */
export interface Link {
  readonly name: string;
  /** The steps that must finish before this one starts. */
  readonly after: readonly string[];
  readonly ms: number;
}

/** The critical path, in order: no `up` can be faster than this. */
export function longestChain(links: readonly Link[]): readonly Link[] {
  const byName = new Map(links.map((link) => [link.name, link]));
  const known = new Map<Link, readonly Link[]>();
  const chainTo = (link: Link): readonly Link[] => {
    const before = link.after.flatMap((name) => byName.get(name) ?? []);
    const chain = known.get(link) ?? [...longest(before.map(chainTo)), link];
    known.set(link, chain);
    return chain;
  };
  return longest(links.map(chainTo));
}

function longest(chains: readonly (readonly Link[])[]): readonly Link[] {
  return chains.reduce((most, chain) => (lengthOf(chain) > lengthOf(most) ? chain : most), []);
}

function lengthOf(chain: readonly Link[]): number {
  return chain.reduce((sum, { ms }) => sum + ms, 0);
}
