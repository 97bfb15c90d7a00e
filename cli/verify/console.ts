import { at } from "../../core/json.ts";
import type { StateResource } from "../../core/stackExport.ts";
import type { Finding } from "../health/finding.ts";
import type { ReadResource } from "./computeApi.ts";
import { apiPathOf } from "./computeKinds.ts";

const POLICY = "compute.disableInstanceDataAccessApis";

/**
 * Reads the console of one running VM, to learn whether a new VM could get its host key. Only the organisation policy
 * is a finding, because it binds every account. A missing permission may be this login's alone.
 *
 * @throws Error if no console could be read for any other reason.
 */
export async function consoleFindings(vms: readonly StateResource[], read: ReadResource): Promise<Finding[]> {
  for (const path of vms.map(apiPathOf).sort()) {
    if (at(await read(path), "status") !== "RUNNING") continue;
    try {
      if ((await read(`${path}/serialPort`)) !== undefined) return [];
    } catch (error) {
      if (!(error as Error).message.includes(POLICY)) throw error;
      return [
        {
          id: "console-forbidden",
          problem: "forbidden by an organisation policy, so a new VM cannot get its host key",
          advice: `ask for an exception to ${POLICY} for this project, and delete no VM until then: docs/operate/networks-and-ssh.md#host-keys`,
        },
      ];
    }
  }
  if (vms.length > 0) throw new Error("no VM is running");
  return [];
}
