/** The unit of a numeric setting, and the suffixes that may be typed after a number. */
export interface Unit {
  /** How many of the setting's units each suffix stands for. Suffixes are in lower case. */
  readonly suffixes: ReadonlyMap<string, number>;
  /** What to write instead of a value that cannot be read. */
  readonly fix: string;
}

function unit(fix: string, factors: Readonly<Record<string, number>>): Unit {
  const entries = Object.entries(factors).flatMap(([spellings, factor]) =>
    spellings.split(" ").map((suffix) => [suffix, factor] as const),
  );
  return { fix, suffixes: new Map(entries) };
}

/** As in Kubernetes, GB is decimal and GiB is binary. */
export const BYTES = unit("write a whole number of bytes, or a size such as 4GiB", {
  "m mb": 10 ** 6,
  "g gb": 10 ** 9,
  "mi mib": 2 ** 20,
  "gi gib": 2 ** 30,
});

/** Compute Engine says GB and TB for disks but means GiB and TiB, so both spellings are the same size. */
export const DISK_GB = unit("write a whole number of GB, or a size such as 1TB", {
  "g gb gi gib": 1,
  "t tb ti tib": 1024,
});

/** There is no `m`, which could mean minutes or months. */
export const HOURS = unit("write a whole number of hours, or a duration such as 90d", {
  "h hour hours": 1,
  "d day days": 24,
  "w week weeks": 7 * 24,
  "y year years": 365 * 24,
});

export const MINUTES = unit("write a whole number of minutes, or a duration such as 15m", {
  "m min mins minute minutes": 1,
  "h hour hours": 60,
});

export const MILLISECONDS = unit("write a whole number of milliseconds, or a duration such as 250ms", {
  "ms millisecond milliseconds": 1,
  "s sec second seconds": 1000,
});

/** Converts text such as `1.5 GiB`. Returns undefined unless the result is a whole number of the unit. */
export function parseQuantity(text: string, { suffixes }: Unit): number | undefined {
  const [, whole, fraction = "", suffix = ""] =
    /^(\d{1,9})(?:\.(\d{1,3}))? *([a-z]+)$/i.exec(text.trim()) ?? [];
  const factor = suffixes.get(suffix.toLowerCase());
  if (factor === undefined) return undefined;
  // Multiply before dividing: in floating point, 4.1 × 10^9 is not a whole number.
  const amount = (Number(`${whole}${fraction}`) * factor) / 10 ** fraction.length;
  return Number.isSafeInteger(amount) ? amount : undefined;
}
