import type { Transcript } from "./transcript.ts";
import type { Failure } from "./walkSteps.ts";

/** The path of a controller's VM or boot disk in the compute API. */
export function pathOf(collection: "instances" | "disks", member: number): string {
  return `zones/us-west1-${"abc"[member % 3]}/${collection}/controller-${member}`;
}

/** The command that causes a failure, and the one that ends it. Where there is none, `up` has to repair the member. */
function commandsOf({ kind, member }: Failure): [begin: string[], end?: string[]] {
  const host = `controller-${member}`;
  switch (kind) {
    case "etcd stopped":
      return [
        ["ssh", host, "sudo systemctl stop etcd"],
        ["ssh", host, "sudo systemctl start --no-block etcd"],
      ];
    case "frozen":
      return [
        ["freeze", host],
        ["thaw", host],
      ];
    case "partitioned":
      return [
        ["partition", host, "peer"],
        ["heal", host],
      ];
    case "power cut":
      return [["power-off", host]];
    case "VM stopped":
      return [["api", "POST", `${pathOf("instances", member)}/stop`]];
    case "VM deleted":
      return [["api", "DELETE", pathOf("instances", member)]];
    case "wiped":
      return [["wipe", host]];
  }
}

/** Runs `work` while a member has a failure. Either command may fail, because an `up` may have left the VM stopped. */
export async function withFailure(
  transcript: Transcript,
  failure: Failure | undefined,
  work: () => Promise<unknown>,
): Promise<void> {
  const [begin, end] = failure ? commandsOf(failure) : [];
  if (begin) await transcript.run(...begin);
  await work();
  if (end) await transcript.run(...end);
}
