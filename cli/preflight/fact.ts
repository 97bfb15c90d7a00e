/** The result of one look-up, as plain data: a value, the knowledge that there is none, or the reason why nobody can tell. */
export type Fact<T> =
  | { readonly state: "known"; readonly value: T }
  | {
      readonly state: "absent";
      readonly value?: undefined;
      readonly reason: string;
      readonly advice?: undefined;
    }
  | Unreadable;

export interface Unreadable {
  readonly state: "unreadable";
  readonly value?: undefined;
  readonly reason: string;
  /** What to do before trying again, if the look-up knows. */
  readonly advice?: string;
}

/** Facts of one kind, by the name of what they describe. */
export type ByName<T> = Readonly<Record<string, Fact<T>>>;

export function known<T>(value: T): Fact<T> {
  return { state: "known", value };
}

export function absent(reason = "it does not exist"): Fact<never> {
  return { state: "absent", reason };
}

export function unreadable(reason: string): Unreadable {
  return { state: "unreadable", reason };
}

/**
 * Turns a look-up into a fact, so that one refused call does not hide the other facts. Undefined stands for absence.
 *
 * @param provesAbsence whether an error's message means that the thing does not exist.
 */
export function factOf<T>(
  lookUp: Promise<T | undefined>,
  provesAbsence: (message: string) => boolean = () => false,
): Promise<Fact<T>> {
  return lookUp.then(
    (value) => (value === undefined ? absent() : known(value)),
    ({ message }: Error) => (provesAbsence(message) ? absent(message) : unreadable(message)),
  );
}

/** Looks up each name once, and all of them together. */
export async function factsOf<T>(
  names: Iterable<string>,
  lookUp: (name: string) => Promise<Fact<T>>,
): Promise<ByName<T>> {
  return Object.fromEntries(
    await Promise.all([...new Set(names)].map(async (name) => [name, await lookUp(name)])),
  );
}

/** Returns a fact that is only read when it is needed. @throws Error if it was not, because a guess could do harm. */
export function observed<T>(fact: T | undefined, what: string): T {
  if (fact === undefined)
    throw new Error(`${what} was not looked up. This is a bug in etcd-on-gce; please report it`);
  return fact;
}
