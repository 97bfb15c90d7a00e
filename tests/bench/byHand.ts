import { accessOf } from "../../cli/ssh/access.ts";
import { withSsh } from "../../client/ssh/client.ts";
import { shellQuote } from "../../core/controller/shell.ts";
import { readStackExport } from "../../core/stackExport.ts";
import type { Route } from "../../core/toolCommand.ts";
import { engineEnvironment } from "../../lab/commands/shared/engine.ts";
import type { Lab } from "../e2e/harness/lab.ts";

/** Runs a shell script on a controller, and returns its output. */
export type Ssh = (host: string, script: string) => Promise<string>;

/**
 * Gives `use` plain ssh to these controllers. The keys are loaded beforehand, as in an operator's own agent, so that a
 * baseline contains no start of our tool or of Pulumi.
 */
export async function withPlainSsh<T>(
  lab: Lab,
  hosts: readonly string[],
  use: (ssh: Ssh) => Promise<T>,
  route: Route = { inside: true },
): Promise<T> {
  const state = readStackExport(await lab.plainState());
  // A tunnel needs the lab's gcloud.
  const env = engineEnvironment();
  const commandLines = new Map<string, readonly string[]>();

  const ssh: Ssh = async (host, script) => {
    const argv = commandLines.get(host);
    if (!argv) throw new Error(`no key is loaded for ${host}`);
    return (await lab.inNetwork([...argv, shellQuote(script)], { input: "", env })).stdout;
  };
  const loadKeys = ([host, ...others]: readonly string[]): Promise<T> =>
    host === undefined
      ? use(ssh)
      : withSsh(accessOf(state, host, route), ["bash", "-ec"], (argv) => {
          commandLines.set(host, argv);
          return loadKeys(others);
        });
  return loadKeys(hosts);
}
