import { inHost } from "../../hosts/namespaces.ts";
import { knownHosts, openMachine } from "../../hosts/nspawnBackend.ts";
import { LabError } from "./labError.ts";
import { LAB_DIR } from "./paths.ts";

/**
 * The pid of a running host's init.
 *
 * @throws LabError if the host does not exist or is not running.
 */
export function requireRunning(host: string): number {
  const known = knownHosts(LAB_DIR);
  if (!known.includes(host)) {
    throw new LabError(`there is no host ${host}; the lab's hosts: ${known.join(", ") || "none yet"}`);
  }
  const leader = openMachine(LAB_DIR, host).leader();
  if (leader === undefined) throw new LabError(`${host} is not running`);
  return leader;
}

/** The command line that runs a program in a host without SSH, whatever state its network is in. */
export function insideHost(host: string, argv: readonly string[]): string[] {
  return inHost(requireRunning(host), argv);
}
