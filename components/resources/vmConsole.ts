import { getInstanceSerialPort } from "@pulumi/gcp/compute/getInstanceSerialPort.js";
import type * as pulumi from "@pulumi/pulumi";
import { controllerText } from "../../client/errors.ts";
import { consoleLines } from "../../core/controller/startupScript.ts";
import type { Controller } from "../../core/etcd/topology.ts";

export const CONSOLE_GUIDE = "docs/operate/networks-and-ssh.md#host-keys";

/** What Google has answered when it was asked for a VM's console. */
export interface ConsoleReading {
  readonly lines: readonly string[];
  /** Says what was read, or why nothing was. It is safe to print. */
  readonly description: string;
  /** False if the call failed, which says nothing about the VM. */
  readonly isRead: boolean;
  /** Asking again cannot help until someone has changed a role or a policy. */
  readonly isRefused: boolean;
}

/** Reads the output of a VM's first serial port. */
export async function readConsole(
  { name, zone }: Pick<Controller, "name" | "zone">,
  parent: pulumi.Resource,
): Promise<ConsoleReading> {
  try {
    const { contents = "" } = await getInstanceSerialPort({ instance: name, zone, port: 1 }, { parent });
    const lines = consoleLines(contents);
    const last = lines.findLast(Boolean);
    const description = last
      ? `its console has ${lines.length} lines, and the last is ${JSON.stringify(controllerText(last.slice(0, 200)))}`
      : "its console is empty";
    return { lines, description, isRead: true, isRefused: false };
  } catch (error) {
    const message = controllerText((error as Error).message.replace(/\s+/g, " ").trim());
    // Google answers 403 for a rate limit too.
    const isRefused = /Error (403|412)\b/.test(message) && !/rateLimitExceeded/i.test(message);
    return { lines: [], description: `its console could not be read: ${message}`, isRead: false, isRefused };
  }
}

/** The error for a console that Google refuses to show. */
export function consoleRefusal({ description }: ConsoleReading): string {
  return (
    `CONSOLE_REFUSED: ${description}\n` +
    "A VM gets a host key only if Pulumi can read its console. That needs the permission " +
    "compute.instances.getSerialPortOutput, which roles/compute.admin has, and the organisation policy " +
    "compute.disableInstanceDataAccessApis must not be enforced. " +
    "If you cannot change that, and want to delete a new cluster, see docs/operate/troubleshooting.md#the-first-run-cannot-succeed"
  );
}
