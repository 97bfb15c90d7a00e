import { conditionsOf } from "./conditions/conditions.ts";
import { refuseByPolicy } from "./conditions/policies.ts";
import { ApiError, notImplemented } from "./errors.ts";
import type { Context, Target } from "./kind.ts";
import { selfLink } from "./paths.ts";
import type { Resource } from "./store.ts";

/** Google keeps the newest megabyte of each port. */
const KEPT_CHARS = 1_048_576;

/** Answers `instances.getSerialPortOutput`: https://cloud.google.com/compute/docs/troubleshooting/viewing-serial-port-output */
export class SerialPorts {
  private readonly context: Context;
  /** What each VM's console had at the earlier requests, by instance ID. A late console shows one of these. */
  private readonly history = new Map<unknown, { readonly at: number; readonly text: string }[]>();

  constructor(context: Context) {
    this.context = context;
  }

  output(vm: Resource, at: Target, port = "1"): Resource {
    const { store, backend } = this.context;
    const { isRefused, isEmpty, lateMs, followedBy = "" } = conditionsOf(store).console;
    if (port !== "1") throw notImplemented(`serial port ${port}`);
    if (isRefused) {
      const message = `Required 'compute.instances.getSerialPortOutput' permission for '${at.path}'`;
      throw new ApiError(403, "forbidden", message);
    }
    refuseByPolicy({ collection: "instances", type: "getSerialPortOutput", at, body: {} }, store);
    if (vm.status !== "RUNNING")
      throw new ApiError(400, "resourceNotReady", `The resource '${at.path}' is not ready`);
    const written = isEmpty ? "" : backend.consoleOutput(String(vm.name)) + followedBy;
    const shown = lateMs ? this.asItWas(vm.id, written, lateMs) : written;
    return {
      kind: "compute#serialPortOutput",
      contents: shown.slice(-KEPT_CHARS),
      selfLink: selfLink(`${at.path}/serialPortOutput`),
    };
  }

  private asItWas(id: unknown, text: string, agoMs: number): string {
    const history = [...(this.history.get(id) ?? []), { at: Date.now(), text }];
    this.history.set(id, history);
    return history.findLast(({ at }) => at <= Date.now() - agoMs)?.text ?? "";
  }
}
