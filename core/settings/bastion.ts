import { isObject } from "../json.ts";
import type { Settings } from "./index.ts";
import { parseJson, type ReportProblem, type Setting } from "./kinds.ts";
import { nothing } from "./losses.ts";
import { NOT_SHOWN } from "./problems.ts";

/** The jump host for `sshReach: bastion`; the deploy key must be authorised there for `user`. */
export interface BastionSetting {
  readonly host: string;
  readonly user: string;
  /** In authorized_keys format: `ssh-ed25519 AAAA…`. Never optional: host keys are always verified. */
  readonly hostKey: string;
  /** @default 22 */
  readonly port?: number;
}

const KEYS = ["host", "user", "hostKey", "port"];
// The host and the user end up in a shell command that the `ssh` command runs, so they must not contain special characters.
const HOST = [/^[a-z0-9]([-.:a-z0-9]{0,251}[a-z0-9])?$/i, "write a host name or an IP address"] as const;
const USER = [/^[a-z_][-.\w]{0,31}$/i, "write a user name of letters, digits, `_`, `.` and `-`"] as const;
const HOST_KEY = /^ssh-ed25519 [A-Za-z0-9+/=]{68}( .*)?$/;

/** The `bastion` setting. An empty map means that there is no bastion. */
export const BASTION: Setting<Partial<BastionSetting>> = {
  default: {},
  description:
    "The jump host for `sshReach: bastion`, as a map with host, user, hostKey and an optional port.",
  effect: "phases",
  takesAway: nothing,
  fix: "write a map with host, user, hostKey and port",
  read: parseJson,
  is: (value): value is Partial<BastionSetting> => isObject(value),
  check: checkBastion,
};

function checkBastion(bastion: Partial<BastionSetting>, report: ReportProblem, { sshReach }: Settings): void {
  const isGiven = Object.keys(bastion).length > 0;
  if (sshReach !== "bastion") {
    if (isGiven) report(bastion, `it is used with sshReach "bastion" only; remove it or change sshReach`);
    return;
  }
  if (!isGiven) {
    report(undefined, `sshReach "bastion" needs a map with host, user and hostKey`);
    return;
  }
  const { hostKey, port = 22 } = bastion;
  for (const [key, [pattern, fix]] of [
    ["host", HOST],
    ["user", USER],
  ] as const) {
    const given = bastion[key];
    if (typeof given !== "string" || !pattern.test(given)) report(given, fix, key);
  }
  if (typeof hostKey !== "string" || !HOST_KEY.test(hostKey))
    report(hostKey, "write the bastion's public key, `ssh-ed25519 AAAA…`", "hostKey");
  if (!Number.isInteger(port) || port < 1 || port > 65535)
    report(port, "write a port from 1 to 65535", "port");
  for (const key of Object.keys(bastion).filter((name) => !KEYS.includes(name)))
    report(NOT_SHOWN, `use ${KEYS.join(", ")}`, key);
}
