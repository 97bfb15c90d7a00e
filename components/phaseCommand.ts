import { remote } from "@pulumi/command";
import type * as pulumi from "@pulumi/pulumi";
import type { Connection } from "./connection";
import { settled } from "./turn";

/** What a phase's Command is given. */
export interface CommandInputs {
  readonly connection: pulumi.Input<Connection>;
  readonly create: pulumi.Input<string>;
  readonly update?: pulumi.Input<string>;
  readonly stdin?: pulumi.Input<string>;
  readonly logging: "stderr" | "none";
}

/** What became of a Command in an `up`. `--target` and `--exclude` leave Commands out. */
export type Outcome = "applied" | "left-out" | "failed";

/** A remote Command without a `delete`: destroying the stack takes no member out of the membership. */
export class PhaseCommand extends remote.Command {
  constructor(
    name: string,
    private readonly inputs: CommandInputs,
    options: pulumi.CustomResourceOptions,
  ) {
    super(
      name,
      // The old outputs would travel as environment variables, which sshd refuses.
      { ...inputs, addPreviousOutputInEnv: false },
      // Otherwise a `--replace` that fails would keep the old success, and the next plain `up` would find nothing to do.
      { ...options, deleteBeforeReplace: true },
    );
  }

  /** A Command that was left out returns its old script, and one that failed under `--continue-on-error` no stdout. */
  async outcome(): Promise<Outcome> {
    const { isKnown, value } = await settled([this.stdout, this.update, this.inputs.update]);
    if (!isKnown) return "failed";
    const [stdout, recorded, declared] = value;
    return stdout !== undefined && recorded === declared ? "applied" : "left-out";
  }
}
