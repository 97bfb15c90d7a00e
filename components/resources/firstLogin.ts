import { setTimeout as sleep } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import type { ControllerError, FailureKind } from "../../client/errors";
import { type Access, accessToVm } from "../../client/ssh/access";
import { commandFailure } from "../../client/ssh/failure";
import { runOnNode } from "../../client/ssh/runOnNode";
import { announcedKey, renderKeyInstall } from "../../core/controller/startupScript";
import { mayLackHostKey } from "../../core/plan/hostKey";
import { STOPPED_TITLE } from "../../core/plan/messages";
import { endRun } from "../engine/endRun";
import { currentMocks } from "../engine/mockRun";
import { settled } from "../engine/settled";
import { lookUpVm } from "../planning/observe";
import { PER_DIAL_S } from "./connection";
import type { ControllerVm, ControllerVmArgs } from "./controllerVm";
import { CONSOLE_GUIDE, type ConsoleReading, consoleRefusal, readConsole } from "./vmConsole";

const PAUSE_MS = 1_000;
const ATTEMPT_LIMIT_MS = 90_000;
const RESUME_LIMIT_S = 60;
/** The failures that mean that the VM was reached but rejected the user. sshd hangs up on a user whom OS Login denies. */
const REFUSED: readonly FailureKind[] = ["key-refused", "sudo-refused", "disconnected"];
/** The failures that are caused by this machine, so that waiting for the VM cannot help. */
const LOCAL: readonly FailureKind[] = ["local", "no-local-user", "no-gcloud"];
const NEXT = "No further VM was touched. Fix this, and run `pulumi up` again";
const RESET =
  "No further VM was touched. Reset the VM while the other members are healthy, and run `pulumi up` again";
const STOP_AGAIN =
  "No further VM was touched. Fix this, then stop the VM again while the other members are healthy, and run `pulumi up --refresh`";

/** Why an attempt has failed. `console` is present if the VM did not present its pinned key. */
interface Failure {
  readonly error: ControllerError;
  readonly console?: ConsoleReading;
}

/**
 * Waits until the phases can log in to a VM as root, and gives the VM its pinned host key if it lacks that. A VM that
 * the last successful run has left in this state is not contacted.
 *
 * The phases cannot wait for OS Login by themselves. They retry a refused login but not a refused sudo, and the guest
 * agent opens sshd to OS Login before it sets up sudo. Waiting here also stops a switch at the first VM if a role is
 * missing.
 */
export async function waitForFirstLogin(
  vm: ControllerVm,
  args: ControllerVmArgs,
  instanceId: string,
  hostPrivateKey: pulumi.Output<string>,
): Promise<void> {
  if (pulumi.runtime.isDryRun() || currentMocks()) return;
  const { osLogin, deployKey, controller, network, sshDialErrorLimit } = args;
  const privateKey = osLogin?.privateKey ?? deployKey.privateKeyOpenssh;
  const { value: keys } = await settled({
    user: osLogin?.user,
    privateKey,
    hostKey: vm.hostKey,
    hostPrivateKey,
  });
  // `--target` can leave the keys out, and then no phase can log in either.
  if (!keys?.privateKey || !keys.hostKey) return;
  const plan = await args.plan;
  const isNew = plan.vm?.instanceId !== instanceId;
  const needsOsLogin =
    osLogin !== undefined && (isNew || plan.vm?.loginUser !== keys.user || !(await osLogin.isProven));
  if (!needsOsLogin && !mayLackHostKey(plan, instanceId, keys.hostKey)) return;

  await settled(network.ready.map(({ urn }) => urn));
  const seen = await lookUpVm(controller.name, controller.zone, vm).catch((error: Error) =>
    endRun(`${STOPPED_TITLE}\n${controller.name}: its VM could not be looked up: ${error.message}\n${NEXT}`),
  );
  const isAsDeclared = needsOsLogin ? seen?.loginUser === keys.user : seen?.hostKey === keys.hostKey;
  // `--target` has left the VM out, so it is still missing, stopped, or set up for another user or key.
  if (!seen || seen.isStopped || !isAsDeclared) return;
  const access = (hostKey: string) => accessToVm(args, controller, seen, { ...keys, hostKey });
  const deadline = Date.now() + sshDialErrorLimit * PER_DIAL_S * 1000;
  for (let attempt = 1; ; attempt++) {
    const failure = await logInOrInstallKey(vm, access, keys);
    if (!failure) return;
    if (isPermanent(failure) || Date.now() >= deadline) {
      // A run must be able to repair the rest of a cluster while one of its VMs hangs.
      if (!isNew && !needsOsLogin && !failure.console) return;
      const isCheckedAgain = mayLackHostKey({ ...plan, vm: seen }, instanceId, keys.hostKey);
      const explanation = explain(failure, args, seen.loginUser, isCheckedAgain);
      return endRun(`${STOPPED_TITLE}\n${controller.name}: ${explanation}`);
    }
    const accepted = needsOsLogin ? `, and for OS Login to accept ${osLogin.email}` : "";
    if (attempt === 1) void pulumi.log.info(`waiting for its SSH host key${accepted}`, vm, undefined, true);
    await sleep(PAUSE_MS);
  }
}

/**
 * Installs the pinned key on a running VM that an earlier run may have left with a temporary one. This has to come before
 * the rollout, which assumes that a VM that does not answer is serving. It would hold that VM back until the other members
 * have recovered, although they may need it for a quorum.
 *
 * A failure does not end the run, which may be about to replace the VM. {@link waitForFirstLogin} reports it later.
 */
export async function resumeKeyInstall(
  vm: ControllerVm,
  args: ControllerVmArgs,
  hostPrivateKey: pulumi.Output<string>,
): Promise<void> {
  const { osLogin, deployKey, controller, network, sshDialErrorLimit } = args;
  const plan = await args.plan;
  const seen = plan.vm;
  if (currentMocks() || !seen?.hostKey || seen.isStopped) return;
  if (!mayLackHostKey(plan, seen.instanceId, seen.hostKey)) return;
  const privateKey = osLogin?.privateKey ?? deployKey.privateKeyOpenssh;
  const { value: keys } = await settled({ privateKey, hostKey: vm.hostKey, hostPrivateKey });
  if (!keys?.privateKey || keys.hostKey !== seen.hostKey) return;

  await settled(network.ready.map(({ urn }) => urn));
  const access = (hostKey: string) => accessToVm(args, controller, seen, { ...keys, hostKey });
  const deadline = Date.now() + Math.min(RESUME_LIMIT_S, sshDialErrorLimit * PER_DIAL_S) * 1000;
  for (;;) {
    const failure = await logInOrInstallKey(vm, access, keys);
    if (!failure || isPermanent(failure) || Date.now() >= deadline) return;
    await sleep(PAUSE_MS);
  }
}

function isPermanent({ console, error }: Failure): boolean {
  return console?.isRefused || LOCAL.includes(error.kind);
}

/** The pinned key is sent only over a connection that is verified with the key on the console, which Google vouches for. */
async function logInOrInstallKey(
  vm: ControllerVm,
  access: (hostKey: string) => Access,
  keys: { readonly hostKey: string; readonly hostPrivateKey: string },
): Promise<Failure | undefined> {
  const mismatch = await runAsRoot(access(keys.hostKey), "true\n");
  if (mismatch?.kind !== "host-key") return mismatch && { error: mismatch };
  const console = await readConsole(vm.controller, vm);
  const temporaryKey = announcedKey(console.lines);
  if (!temporaryKey) return { error: mismatch, console };
  const error = await runAsRoot(access(temporaryKey), renderKeyInstall(keys.hostPrivateKey));
  return error && { error, console };
}

function runAsRoot(access: Access, script: string): Promise<ControllerError | undefined> {
  return runOnNode(access, script, ATTEMPT_LIMIT_MS).then(
    ({ status, stderr }) => (status === 0 ? undefined : commandFailure(stderr)),
    (error: ControllerError) => error,
  );
}

/** @param isCheckedAgain whether the next run looks for the key on this VM, even if it does not have to start it. */
function explain(
  { error, console }: Failure,
  { osLogin, controller }: ControllerVmArgs,
  user: string,
  isCheckedAgain: boolean,
): string {
  if (console?.isRefused)
    return `${consoleRefusal(console)}\n${isCheckedAgain ? NEXT : STOP_AGAIN}: ${CONSOLE_GUIDE}`;
  if (console && error.kind === "host-key") {
    const found = announcedKey(console.lines)
      ? "nor the temporary key on its console, so another machine may be answering at its address"
      : `and no temporary key has appeared: ${console.description}`;
    return [
      `HOST_KEY_NOT_INSTALLED: it did not present its pinned host key, ${found}. No secret was sent to it.`,
      `Its startup script prints that key at each boot. Look for the script's errors with \`gcloud compute instances get-serial-port-output ${controller.name} --zone=${controller.zone}\`.`,
      `${isCheckedAgain ? RESET : STOP_AGAIN}: ${CONSOLE_GUIDE}`,
    ].join("\n");
  }
  if (osLogin && REFUSED.includes(error.kind))
    return [
      `OS_LOGIN_REFUSED: ${user} could not log in as an administrator: ${error.message}`,
      `${osLogin.email} needs roles/compute.osAdminLogin on the project, and roles/iam.serviceAccountUser on the VMs' service account.`,
      `${NEXT}: docs/operate/networks-and-ssh.md#os-login`,
    ].join("\n");
  return `VM_NOT_REACHED: it did not answer over SSH: ${error.message}\n${NEXT}: docs/operate/error-codes.md`;
}
