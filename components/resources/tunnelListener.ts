import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, type Socket } from "node:net";
import * as pulumi from "@pulumi/pulumi";
import { GCLOUD_ENV } from "../../client/gcloudEnv.ts";
import { ifInterrupted } from "../../client/interruption.ts";
import { type IapTarget, LOOPBACK, tunnelCommand, tunnelProblem } from "../../core/controller/iapTunnel.ts";
import { endRun } from "../engine/endRun.ts";
import { settled } from "../engine/settled.ts";

const LIMITS = {
  /**
   * A controller's sshd sends a keepalive every 15 s. Without this limit, Pulumi would wait forever on a dead tunnel.
   */
  idleTimeoutMs: 60_000,
  /** How long connections may keep failing. A new VM takes about half a minute to answer. */
  retryLimitMs: 120_000,
};

/**
 * Listens on a local port, and forwards each SSH connection to the VM through its own gcloud process.
 *
 * The command plugin leaves a connection open after its Command has finished. The tunnel cannot tell such a connection
 * from one that is in use, so each keeps its gcloud process until the run ends.
 *
 * It resolves only once Pulumi has finished with the VM. A Command that connected earlier would wait in one of Pulumi's
 * workers, and enough such Commands would leave no worker for the VM itself.
 */
export async function listen(
  port: number,
  target: pulumi.Input<IapTarget>,
  { idleTimeoutMs, retryLimitMs }: typeof LIMITS = LIMITS,
): Promise<void> {
  const settledVm = settled(target);
  let failingSince: number | undefined;
  const server = createServer(async (socket) => {
    if (!(await isSshClient(socket))) return void socket.destroy();
    // The plugin of a run that was killed may connect long before the VM exists, and that wait is no failure.
    const { value: vm } = await settledVm;
    // The VM has failed under `--continue-on-error`.
    if (!vm) return void socket.destroy();
    failingSince ??= Date.now();
    const stderrText = await forward(socket, vm, idleTimeoutMs, () => (failingSince = undefined));
    if (stderrText === undefined || Date.now() - (failingSince ?? Date.now()) < retryLimitMs) return;
    // With the port closed, Pulumi gives up after a few minutes. The other controllers' phases continue meanwhile.
    server.close();
    await pulumi.log.error(
      `${vm.name} cannot be reached through IAP (press Ctrl-C to stop waiting): ${tunnelProblem(stderrText, vm)}`,
    );
  });
  // Pending registrations keep the program alive. The server must not, or the run would never finish.
  server.unref().listen(port, LOOPBACK);
  const listening = once(server, "listening").catch((error: Error) =>
    endRun(
      `port ${port} of this machine must be free, because Pulumi uses it to reach a controller (${error.message}). Stop the program that \`lsof -nP -iTCP:${port}\` shows, or wait for it to exit, and run \`pulumi up\` again`,
    ),
  );
  await Promise.all([listening, settledVm]);
}

/**
 * Whether a connection begins like SSH. It consumes nothing. Port scanners and editors that forward ports also connect
 * here, and must neither start gcloud nor count as a failed attempt.
 */
function isSshClient(socket: Socket): Promise<boolean> {
  return new Promise((resolve) => {
    socket
      .unref()
      .on("error", () => undefined)
      .once("close", () => resolve(false));
    socket.once("data", (start: Buffer) => {
      socket.pause().unshift(start);
      resolve("SSH-".startsWith(start.toString("latin1", 0, 4)));
    });
  });
}

/** Forwards a connection through gcloud until it closes. Returns gcloud's stderr if the VM never answered. */
async function forward(
  socket: Socket,
  vm: IapTarget,
  idleTimeoutMs: number,
  onAnswer: () => void,
): Promise<string | undefined> {
  const [program = "", ...words] = tunnelCommand(vm);
  const gcloud = spawn(program, words, { env: { ...process.env, ...GCLOUD_ENV } });
  const [stdin, stdout, stderr] = gcloud.stdio as unknown as [Socket, Socket, Socket];
  let stderrText = "";
  stderr.on("data", (chunk: Buffer) => {
    if (stderrText.length < 4_096) stderrText += chunk;
  });
  gcloud.on("error", (error) => {
    stderrText += error.message;
  });
  // Errors need no handling: a stream that fails is closed, and that closes the others.
  for (const stream of [stdin, stdout, stderr]) stream.on("error", () => undefined).unref();
  gcloud.unref();
  socket.on("close", () => gcloud.kill("SIGKILL")).pipe(stdin);
  stdout
    .once("data", onAnswer)
    .setTimeout(idleTimeoutMs, () => socket.destroy())
    .pipe(socket);
  // If this program is killed instead, gcloud's stdin closes and it exits by itself.
  await ifInterrupted(
    () => gcloud.kill("SIGKILL"),
    () => new Promise((resolve) => gcloud.once("close", resolve)),
  );
  socket.end();
  return stdout.bytesRead > 0 ? undefined : stderrText;
}
