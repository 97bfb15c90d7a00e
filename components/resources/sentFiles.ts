import { programFiles, readRemote } from "../../client/remoteFiles.ts";
import type { SentFiles } from "../../core/controller/nodeBundle.ts";

/**
 * Returns every file that is sent to a node, except secrets. remote/phases/install.py decides where each is
 * installed.
 *
 * @param flags extra lines for the systemd unit's drop-in file.
 */
export function sentFiles(etcdEnv: string, flags = ""): SentFiles {
  const others = ["start-guard.sh", "etcd.service"];
  return {
    ...programFiles(),
    ...Object.fromEntries(others.map((file) => [file, readRemote(file)])),
    "comeBack.conf": readRemote("comeBack.conf") + flags,
    "etcd.env": etcdEnv,
  };
}
