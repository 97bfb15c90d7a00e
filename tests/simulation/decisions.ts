/** What a program can find out between two of its actions, by name. */
export type Facts<Situation> = Readonly<Record<string, (situation: Situation) => unknown>>;

/** The values of all facts at one moment. */
export type View = Readonly<Record<string, unknown>>;

/** A deterministic program: what it does depends only on the facts that it reads. */
export interface Replayable<Action, Situation> {
  readonly facts: Facts<Situation>;
  /**
   * Runs the program from its start, with one view after each action. Returns the action that follows the last view,
   * and the facts that it read from that view, in order.
   */
  replay(views: readonly View[]): Promise<{ readonly action: Action; readonly read: readonly string[] }>;
}

/** The program reads a fact, and continues according to its value. */
class Branch<Action, Situation> {
  readonly valueIn: (situation: Situation) => unknown;
  readonly cases = new Map<unknown, Branch<Action, Situation> | Decision<Action, Situation>>();
  constructor(valueIn: (situation: Situation) => unknown) {
    this.valueIn = valueIn;
  }
}

let count = 0;

/**
 * A point in a program, at which it has decided on its next action.
 *
 * The search has to continue from one point in many ways, but a running function cannot be copied. So the real program
 * is run again from its start whenever it meets something new, and what it read and did is kept in a decision tree.
 */
export class Decision<Action, Situation> {
  readonly action: Action;
  private readonly views: readonly View[];
  private readonly program: Replayable<Action, Situation>;
  readonly id = ++count;
  private readonly root = new Branch<Action, Situation>(() => undefined);

  private constructor(action: Action, views: readonly View[], program: Replayable<Action, Situation>) {
    this.action = action;
    this.views = views;
    this.program = program;
  }

  static async first<Action, Situation>(program: Replayable<Action, Situation>) {
    return new Decision((await program.replay([])).action, [], program);
  }

  /** The program's next decision, if its action has led to this situation. */
  next(situation: Situation): Decision<Action, Situation> | Promise<Decision<Action, Situation>> {
    let node: Branch<Action, Situation> | Decision<Action, Situation> | undefined = this.root;
    while (node instanceof Branch) node = node.cases.get(node.valueIn(situation));
    return node ?? this.learn(situation);
  }

  private async learn(situation: Situation): Promise<Decision<Action, Situation>> {
    const { facts } = this.program;
    const view = Object.fromEntries(
      Object.entries(facts).map(([name, valueIn]) => [name, valueIn(situation)]),
    );
    const views = [...this.views, view];
    const { action, read } = await this.program.replay(views);
    let branch = this.root;
    for (const name of read) {
      const valueIn = facts[name] as Branch<Action, Situation>["valueIn"];
      const next = cached(
        branch.cases,
        branch.valueIn(situation),
        () => new Branch<Action, Situation>(valueIn),
      );
      if (!(next instanceof Branch) || next.valueIn !== valueIn)
        throw new Error("the program is not deterministic");
      branch = next;
    }
    const decision = new Decision(action, views, this.program);
    branch.cases.set(branch.valueIn(situation), decision);
    return decision;
  }
}

/** Returns the value that is cached under this key, and creates it the first time. */
export function cached<Key, Value>(cache: Map<Key, Value>, key: Key, create: () => Value): Value {
  if (!cache.has(key)) cache.set(key, create());
  return cache.get(key) as Value;
}
