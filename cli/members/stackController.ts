import { type ControllerClient, SshController } from "../../client/controller.ts";
import { ControllerError } from "../../client/errors.ts";
import type { StateResource } from "../../core/stackExport.ts";
import type { Route } from "../../core/toolCommand.ts";
import { clusterIn } from "../clusterState.ts";
import { accessOf } from "../ssh/access.ts";

/** A controller as the commands see it. Tests use fakes. */
export interface StackController extends ControllerClient {
  /** Empty if the stack's state has no VM for it. */
  readonly zone: string;
}

/** Returns a client for each of the stack's controllers, including those whose VM a refresh has removed from the state. */
export function controllersIn(state: readonly StateResource[], route: Route = {}): StackController[] {
  const { controllers, version } = clusterIn(state);
  const members = controllers.map(({ name, ip }) => `${name}=https://${ip}:2380`).join(",");
  return controllers.map(({ name, vm }) => {
    const client = new SshController({ name, version, members }, () => {
      if (!vm) throw new ControllerError("no-vm", "its VM is not in the stack's state");
      return accessOf(state, name, route);
    });
    return Object.assign(client, { zone: String(vm?.outputs.zone ?? "") });
  });
}
