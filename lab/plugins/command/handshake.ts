import type { Duplex } from "node:stream";
import ssh2, { type AnyAuthMethod, type ServerHostKeyAlgorithm } from "ssh2";
import type { Endpoint } from "./connection.ts";
import { type HostKey, parseHostKey } from "./hostKey.ts";

/** Opens an SSH connection over a stream. To retry, call it again with a new stream. */
export type Handshake = (stream: Duplex) => Promise<ssh2.Client>;

/** Parses the endpoint's keys, so that a bad key is reported before any connection is opened. */
export async function prepareHandshake(endpoint: Endpoint): Promise<Handshake> {
  const hostKey = endpoint.hostKey === undefined ? undefined : parseHostKey(endpoint.hostKey);
  const { user: username, privateKey: key } = endpoint;
  if (key !== undefined && ssh2.utils.parseKey(key) instanceof Error) throw new Error("ssh: no key found");
  const methods: AnyAuthMethod[] = [{ type: "none", username }];
  if (key !== undefined) methods.push({ type: "publickey", username, key });
  return (stream) => performHandshake(stream, username, hostKey, methods);
}

function performHandshake(
  stream: Duplex,
  username: string,
  hostKey: HostKey | undefined,
  methods: AnyAuthMethod[],
): Promise<ssh2.Client> {
  return new Promise((resolve, reject) => {
    const client = new ssh2.Client();
    let mismatch = false;
    let offered = "";
    const fail = (reason: string) => {
      client.end();
      stream.destroy();
      reject(new Error(`ssh: handshake failed: ${reason}`));
    };
    client.once("ready", () => {
      client.removeAllListeners("close");
      resolve(client);
    });
    // Keep this listener. A later error ends the running command by closing its channel.
    client.on("error", (error: Error & { level?: string; code?: string }) => {
      if (mismatch) fail("ssh: host key mismatch");
      else if (error.level === "client-authentication") {
        fail(
          `ssh: unable to authenticate, attempted methods [${methods.map(({ type }) => type).join(" ")}], no supported methods remain`,
        );
      } else fail(goErrorMessage(error, hostKey, offered));
    });
    client.once("close", () => fail("EOF"));
    client.connect({
      sock: stream,
      username,
      authHandler: methods,
      // No timeout, as in the official plugin: its timeout covers only the TCP connection, so it waits for a silent
      // server.
      readyTimeout: 0,
      // ssh2 reports the server's host key algorithms only in its debug trace.
      debug: (line: string) => {
        offered = /\(remote\) Host key format: (.*)/.exec(line)?.[1]?.replaceAll(",", " ") ?? offered;
      },
      // With a pinned key, accept only that key's type, whatever the server prefers.
      ...(hostKey ? { algorithms: { serverHostKey: [hostKey.type as ServerHostKeyAlgorithm] } } : {}),
      hostVerifier: (blob: Buffer) => {
        mismatch = hostKey !== undefined && !hostKey.blob.equals(blob);
        return !mismatch;
      },
    });
  });
}

function goErrorMessage(
  error: Error & { code?: string },
  hostKey: HostKey | undefined,
  offered: string,
): string {
  if (/no matching host key format/.test(error.message)) {
    return `ssh: no common algorithm for host key; we offered: [${hostKey?.type}], peer offered: [${offered}]`;
  }
  if (error.code === "ECONNRESET") return "read: connection reset by peer";
  return /Connection lost before handshake/.test(error.message) ? "EOF" : error.message;
}
