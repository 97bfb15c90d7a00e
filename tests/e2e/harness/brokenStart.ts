import type { Lab } from "./lab.ts";

// This must sort after the program's own drop-in, which resets ExecStartPre.
const DROP_IN = "/etc/systemd/system/etcd.service.d/zz-broken.conf";

/**
 * Makes future starts of etcd fail on a host. A running etcd is not affected.
 *
 * @param condition a shell command. A start fails only while it succeeds.
 */
export async function breakStart(lab: Lab, host: string, condition = "true"): Promise<void> {
  const script = `mkdir -p "$(dirname ${DROP_IN})" && echo "$0" >${DROP_IN} && systemctl daemon-reload`;
  await lab.onHost(host, "sh", "-c", script, `[Service]\nExecStartPre=/bin/sh -c '! ${condition}'`);
}

/** Undoes {@link breakStart}. systemd starts etcd at its next retry. */
export async function repairStart(lab: Lab, host: string): Promise<void> {
  await lab.onHost(host, "sh", "-c", `rm ${DROP_IN} && systemctl daemon-reload`);
}
