import { spawn, spawnSync } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import type { Need } from "../../../../tests/needs.ts";
import { makeSshKey } from "./sshKey.ts";
import type { WireMap } from "./wire.ts";

const SSHD = "/usr/sbin/sshd";
const READY_TIMEOUT_MS = 120_000;
const READY_POLL_MS = 50;

/** What a test needs to call {@link startSshServer}. */
export const SSHD_NEEDS: Need[] = [
  "Linux",
  SSHD,
  "ssh",
  {
    what: "CAP_SYS_CHROOT, because root starts the sshd",
    isMet: () => process.getuid?.() !== 0 || spawnSync("chroot", ["/", "true"]).status === 0,
  },
];

/** A real sshd on a free loopback port, with its own keys. It accepts the user who runs the suite. */
export interface SshServer {
  readonly port: number;
  /** The user who logs in, followed by an authorized private key. */
  readonly user: string;
  readonly privateKey: string;
  /** A private key that is not authorized. */
  readonly otherPrivateKey: string;
  /** The server's host keys, in authorized_keys format. */
  readonly hostKeys: { readonly ed25519: string; readonly ecdsa: string };
  /** A host key that is not this server's. */
  readonly otherHostKey: string;
  /** Returns a working connection, with optional overrides. */
  connection(changes?: WireMap): WireMap;
  stop(): Promise<void>;
}

/**
 * Starts sshd. It throws if sshd is not installed, so that tests which did not run are not mistaken for passing ones.
 */
export async function startSshServer(): Promise<SshServer> {
  if (!existsSync(SSHD)) {
    throw new Error(`these tests need ${SSHD}: install it, on Debian by "apt-get install openssh-server"`);
  }
  const folder = mkdtempSync(join(tmpdir(), "conformance-sshd-"));
  const port = await freePort();
  const keys = {
    ed25519: makeSshKey(),
    ecdsa: makeSshKey("ecdsa"),
    user: makeSshKey(),
    other: makeSshKey(),
  };
  writeFileSync(join(folder, "host-ed25519"), keys.ed25519.privateKey, { mode: 0o600 });
  writeFileSync(join(folder, "host-ecdsa"), keys.ecdsa.privateKey, { mode: 0o600 });
  writeFileSync(join(folder, "authorized_keys"), `${keys.user.publicKey}\n`);
  writeFileSync(join(folder, "sshd_config"), configuration(folder, port));
  // sshd needs this folder when it is started by root, and only Debian's service unit makes it.
  if (process.getuid?.() === 0) mkdirSync("/run/sshd", { recursive: true, mode: 0o755 });
  const sshd = spawn(SSHD, ["-D", "-e", ...withoutPenalties(["-f", join(folder, "sshd_config")])], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  const errors: Buffer[] = [];
  sshd.stderr.on("data", (chunk: Buffer) => errors.push(chunk));
  // The command plugin leaves its connections open until it ends, which here is the test's own process.
  const sockets: Socket[] = [];
  const note = (message: unknown) => void sockets.push((message as { socket: Socket }).socket);
  subscribe("net.client.socket", note);
  const stop = async () => {
    unsubscribe("net.client.socket", note);
    for (const socket of sockets) socket.destroy();
    if (sshd.exitCode === null && sshd.signalCode === null) {
      const ended = new Promise((resolve) => sshd.once("exit", resolve));
      sshd.kill("SIGTERM");
      await ended;
    }
    rmSync(folder, { recursive: true, force: true });
  };
  try {
    await untilListening(port, () => sshd.exitCode !== null);
  } catch (error) {
    await stop();
    throw new Error(`${(error as Error).message}\n${Buffer.concat(errors)}`);
  }
  const { username: user } = userInfo();
  const connection = (changes: WireMap = {}): WireMap => ({
    host: "127.0.0.1",
    port,
    user,
    privateKey: keys.user.privateKey,
    hostKey: keys.ed25519.publicKey,
    dialErrorLimit: 0,
    ...changes,
  });
  return {
    port,
    user,
    privateKey: keys.user.privateKey,
    otherPrivateKey: keys.other.privateKey,
    hostKeys: { ed25519: keys.ed25519.publicKey, ecdsa: keys.ecdsa.publicKey },
    otherHostKey: keys.other.publicKey,
    connection,
    stop,
  };
}

/** A loopback port on which nothing listens. */
export async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  await new Promise((resolve) => server.close(resolve));
  if (typeof address !== "object" || address === null) throw new Error("no free port");
  return address.port;
}

/**
 * Since OpenSSH 9.8, sshd blocks an address after a few failed logins, which these tests cause on purpose. An older sshd
 * refuses the option that turns this off.
 */
function withoutPenalties(args: string[]): string[] {
  const extended = [...args, "-o", "PerSourcePenalties=no"];
  return spawnSync(SSHD, ["-t", ...extended]).status === 0 ? extended : args;
}

/**
 * Debian's defaults. Without PAM, an sshd that can read /etc/shadow refuses an account whose password is locked, as root's
 * is on many cloud images. Only root can read that file, and only root can use PAM.
 */
function configuration(folder: string, port: number): string {
  return `ListenAddress 127.0.0.1
Port ${port}
HostKey ${folder}/host-ed25519
HostKey ${folder}/host-ecdsa
AuthorizedKeysFile ${folder}/authorized_keys
PidFile none
StrictModes no
UsePAM ${process.getuid?.() === 0 ? "yes" : "no"}
PasswordAuthentication no
KbdInteractiveAuthentication no
PermitRootLogin prohibit-password
MaxStartups 100
LogLevel ERROR
`;
}

async function untilListening(port: number, gaveUp: () => boolean): Promise<void> {
  const deadline = Date.now() + READY_TIMEOUT_MS;
  while (!(await canConnect(port))) {
    if (gaveUp() || Date.now() > deadline) throw new Error(`sshd is not listening on port ${port}`);
    await new Promise((resolve) => setTimeout(resolve, READY_POLL_MS));
  }
}

function canConnect(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1");
    socket.once("connect", () => resolve(true));
    socket.once("error", () => resolve(false));
    socket.once("close", () => socket.destroy());
    socket.once("connect", () => socket.end());
  });
}
