type OfText<Result> = (text: string) => Result;

const results = new WeakMap<OfText<unknown>, Map<string, unknown>>();

/**
 * Wraps a slow function whose result depends only on its string argument, so that a test file runs it once for each
 * distinct string. Each caller gets its own copy of the result. An error is not remembered.
 */
export function remembered<Result>(compute: OfText<Result>): OfText<Result> {
  const known = results.get(compute) ?? new Map<string, unknown>();
  results.set(compute, known);
  return (text) => {
    if (!known.has(text)) known.set(text, compute(text));
    return structuredClone(known.get(text)) as Result;
  };
}
