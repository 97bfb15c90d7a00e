import * as pulumi from "@pulumi/pulumi";
import * as state from "@pulumi/pulumi/runtime/state.js";
import { ENDED_EARLY } from "../../core/plan/messages.ts";
import { ERROR_ALREADY_REPORTED } from "./endRun.ts";
import { currentMocks } from "./mockRun.ts";

const NAMES_TO_SHOW = 5;

const CAUSES = {
  caught:
    "The constructor of EtcdCluster threw an error, and the program caught it. Let that error end the program.",
  exited: "The program called process.exit(0). Remove the call, and let the program end by itself.",
  stalled:
    "Most likely an input never resolves, or resources wait for each other. Controllers are handed to Pulumi one at a " +
    "time, so a controller's resources must not depend on another controller's. Check the cluster's arguments, " +
    "dependsOn and transformations.",
};

const clusters: Registration[] = [];

/**
 * Makes the run count as failed from now until all of this cluster's resources are registered.
 *
 * Pulumi deletes whatever a successful program has not registered, and the cluster holds its resources back until it is
 * their turn. Without this rule, a program that merely ran out of work would delete the cluster.
 */
export function failUntilRegistered(cluster: string): Registration {
  const registration = new Registration(cluster);
  // Without an engine nothing can be deleted, and the process is a test runner.
  if (!pulumi.runtime.getMonitor() || currentMocks()) return registration;
  if (clusters.length === 0) {
    process.prependListener("beforeExit", () => exitIfUnfinished("stalled"));
    process.prependListener("exit", () => exitIfUnfinished("exited"));
  }
  clusters.push(registration);
  return registration;
}

/** Tracks which of a cluster's resources the engine has yet to answer for. */
export class Registration {
  private readonly cluster: string;
  private readonly pending = new Map<pulumi.Resource, string>();
  private isConstructed = false;
  private currentTurns: () => readonly string[] = () => [];

  constructor(cluster: string) {
    this.cluster = cluster;
  }

  /** A transformation that changes nothing. Children inherit it, so it sees every resource, even one created later. */
  readonly track: pulumi.ResourceTransformation = ({ resource, name }) => {
    this.pending.set(resource, name);
    // The resource has no `urn` until its constructor returns. Unlike other outputs, the URN resolves even in a
    // preview, and for a resource that the engine skips.
    queueMicrotask(() => pulumi.output(resource.urn).apply(() => this.pending.delete(resource)));
    return undefined;
  };

  /** @param currentTurns lists the controllers that the rollout is waiting for, if the run ends early. */
  constructed(currentTurns: () => readonly string[]): void {
    this.isConstructed = true;
    this.currentTurns = currentTurns;
  }

  /** The resources that have been declared, and that the engine has yet to answer for. */
  get pendingResources(): pulumi.Resource[] {
    return [...this.pending.keys()];
  }

  get isFinished(): boolean {
    return this.isConstructed && this.pending.size === 0;
  }

  explain(cause: string): string {
    const turns = this.currentTurns();
    const names = [...new Set(this.pending.values())];
    const more = names.length > NAMES_TO_SHOW ? ` and ${names.length - NAMES_TO_SHOW} more` : "";
    return [
      `${ENDED_EARLY} ${this.cluster} were registered. ` +
        "The run fails, so that Pulumi does not delete them.",
      ...(turns.length > 0 ? [`The rollout stopped at ${turns.join(", ")}.`] : []),
      ...(names.length > 0 ? [`Not registered: ${names.slice(0, NAMES_TO_SHOW).join(", ")}${more}.`] : []),
      this.isConstructed ? cause : CAUSES.caught,
      "See docs/operate/library.md#a-run-that-ends-early",
    ].join(" ");
  }
}

/** Exits at once, because a later listener could still report success. The SDK's does, and so can the program's own. */
function exitIfUnfinished(cause: "stalled" | "exited"): void {
  const unfinished = clusters.filter(({ isFinished }) => !isFinished);
  if (unfinished.length === 0) return;
  if (Number(process.exitCode ?? 0) !== 0) process.exit(process.exitCode);
  // After process.exit(0), an error that was logged may not have reached the engine.
  if (cause === "stalled" && hasReportedError()) process.exit(ERROR_ALREADY_REPORTED);
  // Pulumi's log is asynchronous, and its queue may be waiting for one of the resources that never got registered.
  for (const cluster of unfinished) console.error(cluster.explain(CAUSES[cause]));
  // With this exit code the engine adds an error of its own, which marks a preview's JSON as failed.
  process.exit(1);
}

/** Whether the program has logged an error, or the engine has hung up after one of its own. */
function hasReportedError(): boolean {
  // The function is missing from the SDK's type declarations.
  const store = (state as unknown as { getStore(): { terminated?: boolean } }).getStore();
  return pulumi.log.hasErrors() || store.terminated === true;
}
