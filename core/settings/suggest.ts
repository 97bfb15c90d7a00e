const MAX_TYPOS = 3;

/** Returns the known names that a mistyped name most likely stands for, or none if nothing is close. */
export function closestNames(typed: string, known: readonly string[]): string[] {
  const wanted = normalize(typed);
  if (known.every((name) => wanted.length > name.length + MAX_TYPOS)) return [];
  const distances = known.map((name) => editDistance(wanted, normalize(name)));
  const best = Math.min(...distances);
  if (best <= Math.min(MAX_TYPOS, wanted.length / 3))
    return known.filter((_, index) => distances[index] === best);
  // People also type only part of a name, such as `quota`.
  return wanted.length < 4 ? [] : known.filter((name) => normalize(name).includes(wanted));
}

function normalize(name: string): string {
  return name.toLowerCase().replace(/[-_.]/g, "");
}

/** The Levenshtein distance: how many characters must be inserted, deleted or replaced. */
function editDistance(from: string, to: string): number {
  let previous = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (let row = 0; row < from.length; row++) {
    const current = [row + 1];
    for (let column = 0; column < to.length; column++) {
      const replace = (previous[column] ?? 0) + (from[row] === to[column] ? 0 : 1);
      current.push(Math.min(replace, (previous[column + 1] ?? 0) + 1, (current[column] ?? 0) + 1));
    }
    previous = current;
  }
  return previous[to.length] ?? 0;
}
