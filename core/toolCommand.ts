import { shellQuote } from "./controller/shell.ts";

/** The name of the package and of its command-line tool. */
export const TOOL = "etcd-on-gce";

/** Which cluster a command works on. All commands share these flags, except for `--config-file`. */
export interface Target {
  /** @default the selected stack */
  readonly stack?: string | undefined;
  /** The Pulumi project's directory. @default the current directory */
  readonly cwd?: string | undefined;
  /** The name of the `EtcdCluster`, for a stack that has several. */
  readonly cluster?: string | undefined;
  /** Pulumi's `--config-file`, which replaces the stack's file. */
  readonly configFile?: string | undefined;
  /** The command that sources the stack's env file, if the user's shell lacks what `pulumi` needs from it. */
  readonly sourceCommand?: string | undefined;
}

/** The suggested commands that take `--config-file`. Without it, they would use another file's settings and key. */
const TAKES_CONFIG_FILE = { tool: ["preview", "status", "verify"], pulumi: ["preview", "refresh", "up"] };

/** Where this machine is. If neither is set, a command connects the way Pulumi does. */
export interface Route {
  /** Internal addresses can be reached from here, without a tunnel or a bastion. */
  readonly inside?: boolean | undefined;
  /** They cannot, even if Pulumi uses them. */
  readonly outside?: boolean | undefined;
}

/**
 * A command line for a message. It works as typed in a fork and in a project that has installed the package.
 *
 * `--no` stops npx from downloading a package of this name from the registry. The target's flags go right after the
 * command's name: npx keeps flags that come before it, and `ssh` and `etcdctl` pass later ones on to the controller.
 *
 * @param words the command and its arguments, as they would be typed in a shell: `ssh controller-0 uptime`.
 * @param target its route is kept, because the suggested command has to reach the controllers from the same machine.
 */
export function toolCommand(words: string, target: Target & Route = {}): string {
  const [name = "", ...rest] = words.split(" ");
  const route = target.inside ? ["--inside"] : target.outside ? ["--outside"] : [];
  const file = TAKES_CONFIG_FILE.tool.includes(name) ? configFileFlag(target) : [];
  const flags = [...flagsOf(target, ["cwd", "stack", "cluster"]), ...file, ...route];
  return ["npx --no", TOOL, name, ...flags, ...rest].join(" ");
}

/** A Pulumi command line for a message, such as `pulumi up --refresh --stack prod`. */
export function pulumiCommand(words: string, target: Target = {}): string {
  const [name = ""] = words.split(" ");
  const file = TAKES_CONFIG_FILE.pulumi.includes(name) ? configFileFlag(target) : [];
  const source = target.sourceCommand ? [target.sourceCommand, "&&"] : [];
  return [...source, "pulumi", words, ...flagsOf(target, ["cwd", "stack"]), ...file].join(" ");
}

function configFileFlag({ configFile }: Target): string[] {
  return configFile ? ["--config-file", shellQuote(configFile)] : [];
}

function flagsOf(target: Target, flags: readonly ("cwd" | "stack" | "cluster")[]): string[] {
  return flags.flatMap((flag) => {
    const value = target[flag];
    return value === undefined ? [] : [`--${flag}`, shellQuote(value)];
  });
}
