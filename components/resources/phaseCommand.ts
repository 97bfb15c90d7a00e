import { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";
import { settled } from "../engine/settled.ts";
import type { Connection } from "./connection.ts";

/** The inputs of a phase's Command. */
export interface CommandInputs {
  readonly connection: pulumi.Input<Connection>;
  readonly create: pulumi.Input<string>;
  readonly update?: pulumi.Input<string>;
  readonly stdin?: pulumi.Input<string>;
  readonly logging: "stderr" | "none";
}

/**
 * What happened to a Command in an `up`.
 *
 * - `left-out`: `--target` or `--exclude` skipped it, so its script did not run.
 * - `failed`: its stdout is unknown, because it has failed under `--continue-on-error`. With newer versions of Pulumi, a
 *   Command that `--target` or `--exclude` has kept from being created looks the same.
 */
export type Outcome = "applied" | "left-out" | "failed";

/** A remote Command without a `delete` script, so destroying the stack never removes a member from the cluster. */
export class PhaseCommand extends remote.Command {
  private readonly inputs: CommandInputs;

  constructor(name: string, inputs: CommandInputs, options: pulumi.CustomResourceOptions) {
    super(
      name,
      // The previous output would be sent in environment variables, which sshd rejects.
      { ...inputs, addPreviousOutputInEnv: false },
      // Otherwise a `--replace` that fails would keep the old success, and the next plain `up` would find nothing to do.
      { ...options, deleteBeforeReplace: true },
    );
    this.inputs = inputs;
  }

  /** Tells what this `up` did with the Command. */
  async outcome(): Promise<Outcome> {
    const { isKnown, value } = await settled([this.stdout, this.update, this.inputs.update]);
    if (!isKnown) return "failed";
    const [stdout, recorded, declared] = value;
    return stdout !== undefined && recorded === declared ? "applied" : "left-out";
  }
}
