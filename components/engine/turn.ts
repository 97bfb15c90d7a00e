import type * as pulumi from "@pulumi/pulumi";

/**
 * A `dependsOn` value that holds a resource back until `event` has happened, without recording a dependency. Recorded
 * dependencies must be the same in every run: a saved plan rejects others, and `--target` fails on them with
 * "Duplicate resource URN".
 */
export function waitingFor(event: Promise<unknown>): Promise<pulumi.Resource[]> {
  return event.then(() => []);
}

/** Holds resources back until the rollout says that it is their turn. */
export class Turn {
  private readonly start = Promise.withResolvers<void>();
  /** Lets the waiting resources be registered with Pulumi. */
  readonly begin: () => void = this.start.resolve;
  readonly begun = this.start.promise;
}
