import { cached } from "./decisions.ts";
import type { Tool, World } from "./world.ts";

const codes = new Map<unknown, number>();

/** A number for each value. Objects are compared by identity. */
export function codeOf(value: unknown): number {
  return codes.get(value) ?? cached(codes, value, () => codes.size);
}

/**
 * Returns a 53-bit hash of everything that a world's future depends on. As in other model checkers, a collision would
 * make the search skip a state. Among a million states, the chance that any two collide is about 1 in 18,000.
 */
export function keyOf(world: World): number {
  const hash = new Hash();
  hash.addFields(world);
  hash.add(codeOf(world.recorded));
  for (const controller of world.controllers) hash.addFields(controller);
  hash.addTool(world.up);
  hash.addTool(world.defrag);
  hash.add(codeOf(world.up?.command));
  hash.add(codeOf(world.up?.program));
  hash.add(world.up?.at.id ?? 0);
  return hash.value;
}

/** Two 32-bit multiplicative hashes with different odd multipliers. */
class Hash {
  private low = 1;
  private high = 1;

  add(code: number): void {
    const low = Math.imul(this.low ^ code, 0x9e3779b1);
    const high = Math.imul(this.high ^ code, 0x85ebca6b);
    this.low = low ^ (low >>> 15);
    this.high = high ^ (high >>> 13);
  }

  /** Adds the fields that are booleans, small integers or strings. */
  addFields<Fields extends object>(fields: Fields): void {
    for (const name in fields) {
      const value = fields[name];
      if (typeof value === "boolean") this.add(value ? 1 : 0);
      else if (typeof value === "number") this.add(value);
      else if (typeof value === "string") this.add(codeOf(value));
    }
  }

  addTool(tool: Tool | undefined): void {
    this.add(tool ? (tool.phase?.at.id ?? 0) : -1);
    if (tool) this.addFields(tool);
  }

  get value(): number {
    return (this.high >>> 11) * 2 ** 32 + (this.low >>> 0);
  }
}
