import type { Target } from "../../core/toolCommand.ts";
import { parseUrn } from "../../core/urn.ts";
import { pulumi } from "../pulumi.ts";

export interface StackName {
  readonly stack: string;
  /** The Pulumi project. Undefined means the one in the target's directory. */
  readonly project: string | undefined;
}

/** A state without resources does not name its stack, so the name then comes from the user or from Pulumi. */
export function identifyStack(stackUrn: string | undefined, target: Target): StackName {
  if (stackUrn) return parseUrn(stackUrn);
  const name = target.stack || process.env.PULUMI_STACK || pulumi(target, ["stack", "--show-name"]).trim();
  // The name is STACK, ORGANISATION/STACK or ORGANISATION/PROJECT/STACK.
  const parts = name.split("/");
  return { stack: parts.at(-1) ?? name, project: parts.length === 3 ? parts[1] : undefined };
}
