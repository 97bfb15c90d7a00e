import { printable } from "../printable.ts";

/** The login may have printed text without a newline before this line. */
const WARNING = /etcd-node: ([\w-]+): [\w-]+: WARNING at (\S+): (.*)/g;

/**
 * Returns the warnings that a phase wrote to stderr at or after `since`, each with its controller's name. Pulumi's state
 * keeps the stderr of a Command's last run, so without the time every later `up` would repeat a warning whose cause is
 * long fixed.
 */
export function warningsIn(stderr: string, since: Date): string[] {
  // A controller prints whole seconds.
  const sinceMs = since.getTime() - since.getMilliseconds();
  return [...stderr.matchAll(WARNING)]
    .filter(([, , time = ""]) => Date.parse(time) >= sinceMs)
    .map(([, controller, , text]) => printable(`${controller}: ${text}`));
}
