import { commandLine } from "../scripts/commandLine";
import { etcdctlCommand } from "./etcdctl";

/** What a person has asked for. */
export interface Request {
  /** @default the selected stack */
  readonly stack: string | undefined;
  readonly controller: string;
  readonly isInside: boolean;
  /** For the controller's shell; none is a login. */
  readonly command: string | undefined;
}

/** Reads the command line of `ssh` or `etcdctl`. Flags of our own come first; what follows is the controller's. */
export function parseRequest(tool: string, args: readonly string[]): Request {
  const isEtcdctl = tool === "etcdctl";
  const line = commandLine(tool, isEtcdctl ? "Runs etcdctl on a controller." : "Logs in to a controller.")
    .option("--inside", "dial the internal address: from the VPC, or over a VPN", false)
    .option("--on <controller>", "where `npm run etcdctl` runs", "controller-0")
    .arguments(isEtcdctl ? "<command> [argument...]" : "<controller> [command...]")
    .passThroughOptions()
    .parse(args, { from: "user" });
  const { inside: isInside, on } = line.opts();
  // `-s=dev`, as Pulumi takes it.
  const stack = line.opts().stack?.replace(/^=/, "");
  if (stack === "") throw new Error("--stack: got nothing; name a stack, or leave the flag out");
  if (isEtcdctl) return { stack, isInside, controller: on, command: etcdctlCommand(line.args) };
  const [controller = "", ...command] = line.args;
  return { stack, isInside, controller, command: command.length > 0 ? command.join(" ") : undefined };
}
