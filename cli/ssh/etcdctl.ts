import { parseArgs } from "node:util";
import { shellQuote } from "../../core/controller/shell.ts";

const SEARCH_PATH = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

const LOCAL_ENDPOINT = "--endpoints=https://127.0.0.1:2379";

const CERTIFICATES = [
  "--cacert=/etc/etcd/ca.pem",
  "--cert=/etc/etcd/kubernetes.pem",
  "--key=/etc/etcd/kubernetes-key.pem",
];

const WITH_VALUE = { type: "string" } as const;

/** etcdctl's global flags that take a value. The word after one of them is neither a flag nor a command. */
const GLOBAL_FLAGS = {
  "auth-jwt-token": WITH_VALUE,
  cacert: WITH_VALUE,
  cert: WITH_VALUE,
  "command-timeout": WITH_VALUE,
  "dial-timeout": WITH_VALUE,
  "discovery-srv": { ...WITH_VALUE, short: "d" },
  "discovery-srv-name": WITH_VALUE,
  endpoints: WITH_VALUE,
  "keepalive-time": WITH_VALUE,
  "keepalive-timeout": WITH_VALUE,
  key: WITH_VALUE,
  "max-recv-bytes": WITH_VALUE,
  "max-request-bytes": WITH_VALUE,
  password: WITH_VALUE,
  user: WITH_VALUE,
  "write-out": { ...WITH_VALUE, short: "w" },
} as const;

const COMMANDS_WITHOUT_INPUT = [
  "alarm",
  "compaction",
  "defrag",
  "del",
  "endpoint",
  "get",
  "lease",
  "member",
  "move-leader",
  "role",
  "snapshot",
];

/**
 * Runs its arguments, and ends their process group once the process whose ID is in `$0` has exited. The loop stops by
 * itself when the command ends first.
 */
const WHILE_PROCESS_LIVES =
  'while sleep 1 && kill -0 $$; do kill -0 "$0" || kill 0; done >/dev/null 2>&1 & exec "$@"';

/** The shell command that runs etcdctl on a controller, with the flags of Kubernetes The Hard Way's verification. */
export function etcdctlCommand(words: readonly string[]): string {
  return `sudo ${withoutSudo(words)}`;
}

/**
 * Like {@link etcdctlCommand}, but etcdctl ends with the SSH connection, whose sshd is the login shell's parent. Without
 * a terminal, sshd sends the command no signal, so `lock` would keep its lock after Ctrl-C. A terminal would mix stderr
 * into stdout, and change binary values.
 */
export function interruptibleEtcdctlCommand(words: readonly string[]): string {
  return `sudo sh -c ${shellQuote(WHILE_PROCESS_LIVES)} "$PPID" ${withoutSudo(words)}`;
}

function withoutSudo(words: readonly string[]): string {
  // A repeated --endpoints adds to the list, so ours would make `defrag` stall a member that the user did not name. For
  // the other flags, etcdctl uses the last value.
  const flags = "endpoints" in parse(words).values ? CERTIFICATES : [LOCAL_ENDPOINT, ...CERTIFICATES];
  // sudo may pass on /etc/environment. A proxy from there would get the calls to the other members, and etcdctl exits if
  // one of its flags is also set as a variable. So etcdctl starts with an empty environment.
  return ["env", "-i", SEARCH_PATH, "etcdctl", ...flags, ...words].map(shellQuote).join(" ");
}

/** The file to which etcdctl saves a snapshot if it succeeds with these arguments. */
export function snapshotFileIn(words: readonly string[]): string | undefined {
  const { values, positionals } = parse(words);
  const [command, subcommand, file] = positionals;
  return command === "snapshot" && subcommand === "save" && !values.help && !values.h ? file : undefined;
}

/** The flag in these arguments that names a server, if there is one. */
export function endpointFlagIn(words: readonly string[]): string | undefined {
  return ["endpoints", "discovery-srv"].find((flag) => flag in parse(words).values);
}

/** Whether the tool's `--backup` is among etcdctl's arguments. After `--`, it may also be a value or another program's flag. */
export function hasBackupFlag(words: readonly string[]): boolean {
  return words.some((word, index) => {
    const [flag, value = words[index + 1]] = word.split("=");
    if (flag !== "--backup") return false;
    return !words.slice(0, index).includes("--") || /^(latest$|gs:|$)/.test(value ?? "none");
  });
}

/** False only if etcdctl is known to read no input with these arguments. */
export function mayReadStdin(words: readonly string[]): boolean {
  const { values, positionals } = parse(words);
  const [command = "", ...operands] = positionals;
  const asksForPassword = typeof values.user === "string" && !values.user.includes(":") && !values.password;
  if (asksForPassword || words.some((word) => /\/(stdin|fd\/0)$/.test(word))) return true;
  return command === "put" ? operands.length < 2 : !COMMANDS_WITHOUT_INPUT.includes(command);
}

function parse(words: readonly string[]): { values: Record<string, unknown>; positionals: string[] } {
  // The ID after `put --lease` must not be taken for the key's value.
  return parseArgs({ args: [...words], options: { ...GLOBAL_FLAGS, lease: WITH_VALUE }, strict: false });
}
