import { createHash, randomInt } from "node:crypto";

/** Chooses which part of a large matrix of cases a soak suite runs. The same seed gives the same cases. */
export class Sample {
  private readonly seed: string;
  private readonly isWholeMatrix: boolean;
  constructor(seed: string, isWholeMatrix = false) {
    this.seed = seed;
    this.isWholeMatrix = isWholeMatrix;
  }

  /** Takes the choice that `npm run test:soak` was given, and prints the command that repeats it. */
  static forSuite(suite: string): Sample {
    const seed = process.env.SOAK_SEED || String(randomInt(1_000_000));
    const isWholeMatrix = Boolean(process.env.SOAK_WHOLE_MATRIX);
    const flag = isWholeMatrix ? "--whole-matrix" : `--sample ${seed}`;
    process.stderr.write(`To repeat these cases: npm run test:soak -- --rerun ${flag} ${suite}\n`);
    return new Sample(seed, isWholeMatrix);
  }

  /**
   * Returns `count` of the items, in their original order.
   *
   * @param name gives each choice its own random order.
   * @param round consecutive rounds with the same name take every item once before they repeat one.
   */
  take<T>(name: string, items: readonly T[], count: number, round = 0): readonly T[] {
    if (this.isWholeMatrix) return items;
    const rank = (index: number) => createHash("sha256").update(`${this.seed} ${name} ${index}`).digest();
    const shuffled = [...items.keys()].sort((a, b) => rank(a).compare(rank(b)));
    const chosen = Array.from({ length: count }, (_, i) => shuffled[(round * count + i) % items.length]);
    return items.filter((_, index) => chosen.includes(index));
  }
}
