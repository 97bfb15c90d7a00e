import { type BootFailure, readBootFailures } from "../../hosts/bootFailures.ts";
import { knownHosts, openMachine } from "../../hosts/nspawnBackend.ts";
import { killEngines } from "./engine.ts";
import { LabError } from "./labError.ts";
import { LAB_DIR } from "./paths.ts";

const POLL_MS = 500;
/** A host boots in a few seconds. The rest is for a slow or busy machine. */
const SSH_LIMIT_MS = 60_000;
const NO_SSH = `its sshd did not start within ${SSH_LIMIT_MS / 1000} s`;

/**
 * Runs a deployment, and kills its engine if a host fails to boot. The plugins would wait for that host for up to 20
 * minutes, as Pulumi's own do, and interrupting the engine would only make it wait for them.
 *
 * @param since the time from which boots count. A host that has been off since before then is left to the deployment.
 * @param deploy returns the engine's exit code. Its signal is aborted before the engine is killed.
 * @throws LabError with the host's console and what to try.
 */
export async function deployUnlessBootFails(
  since: number,
  deploy: (signal: AbortSignal) => Promise<number>,
): Promise<number> {
  const findFailure = failureFinder(since);
  const aborter = new AbortController();
  const check = () => {
    const failure = findFailure();
    if (failure) aborter.abort(bootError(failure));
  };
  const timer = setInterval(() => {
    check();
    // Kill at every poll, because the engine may not have started yet.
    if (aborter.signal.aborted) killEngines(LAB_DIR);
  }, POLL_MS);
  try {
    const status = await deploy(aborter.signal);
    // The engine may have failed because of a host before the next poll.
    if (status !== 0) check();
    return status;
  } finally {
    clearInterval(timer);
    // This replaces whatever error the kill has caused.
    aborter.signal.throwIfAborted();
  }
}

/** Returns a function that checks every host, and remembers how long each has been without SSH. */
function failureFinder(since: number): () => BootFailure | undefined {
  const waitingSince = new Map<string, number>();

  const isOverdue = (host: string): boolean => {
    const machine = openMachine(LAB_DIR, host);
    const shouldBeUp = machine.isRunning() || (machine.startedAt() ?? 0) >= since;
    if (!shouldBeUp || machine.listensForSsh()) waitingSince.delete(host);
    else if (!waitingSince.has(host)) waitingSince.set(host, Date.now());
    return Date.now() - (waitingSince.get(host) ?? Date.now()) >= SSH_LIMIT_MS;
  };

  return () => {
    const recorded = readBootFailures(LAB_DIR).find(({ at }) => at >= since);
    if (recorded) return recorded;
    const host = knownHosts(LAB_DIR).find(isOverdue);
    if (!host) return undefined;
    return { host, reason: NO_SSH, console: openMachine(LAB_DIR, host).describeConsole(), at: Date.now() };
  };
}

function bootError(failure: BootFailure): LabError {
  const { host, reason } = failure;
  const isRunning = openMachine(LAB_DIR, host).isRunning();
  const diagnosis = isRunning
    ? [
        `If the console does not say why, read the host's journal: npm run lab -- logs ${host} '*'`,
        "If this machine is busy or short of memory, stop other programs.",
      ]
    : [
        "The hosts are systemd-nspawn containers. Use a VM, or a container that was started with --privileged.",
        "Check that this machine is one of the platforms in lab/README.md. `dmesg` shows what its kernel refused.",
      ];
  const steps = [...diagnosis, "Then remove this lab and start again: npm run lab -- down && npm start"];
  if (isRunning && reason === NO_SSH)
    steps.push(
      "If this machine is just slow, deploy without this limit instead: npm run lab -- down && npm run lab -- boot && npm run lab -- pulumi up",
    );
  return new LabError(
    [
      `${host} failed to boot: ${reason}. The deployment was stopped.`,
      failure.console,
      "What to try:",
      ...steps.map((step) => `  - ${step}`),
    ].join("\n"),
  );
}
