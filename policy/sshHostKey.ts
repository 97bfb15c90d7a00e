import { record } from "../core/json.ts";
import { UNKNOWN } from "./plainProps.ts";

/** Whether this resource type connects over SSH, as Command, CopyFile and CopyToRemote do. */
export const connectsOverSsh = (type: string) => type.startsWith("command:remote:");

/** Returns one message for each host in a resource's connection whose SSH host key is not pinned. */
export function unpinnedHostKeys(props: Readonly<Record<string, unknown>>): string[] {
  // A preview does not know the address of a VM that does not exist yet; `up` checks again before it connects.
  if (props.connection === UNKNOWN) return [];
  const connection = record(props.connection);
  const { proxy } = connection;
  return [
    ...unpinned("connection", connection),
    ...(proxy === undefined ? [] : unpinned("connection.proxy", record(proxy))),
  ];
}

function unpinned(property: string, { hostKey }: Readonly<Record<string, unknown>>): string[] {
  if (typeof hostKey === "string" && hostKey !== "") return [];
  return [
    `${property}.hostKey: got none; set it to the host's public key, or anyone who answers at that address receives the keys`,
  ];
}
