// How the program reaches a controller's VM: its keys, the wait for the network, its console and the first login.

import * as pulumi from "@pulumi/pulumi";
import { ControllerError } from "../../client/errors";
import { type Access, accessToVm } from "../../client/ssh/access";
import { runOnNode } from "../../client/ssh/runOnNode";
import { renderConsoleLine } from "../../core/controller/startupScript";
import { mayLackHostKey } from "../../core/plan/hostKey";
import { STOPPED_TITLE } from "../../core/plan/messages";
import type { ObservedVm } from "../../core/plan/observed";
import { endRun } from "../engine/endRun";
import { currentMocks } from "../engine/mockRun";
import { settled } from "../engine/settled";
import { lookUpVm } from "../planning/observe";
import { PER_DIAL_S } from "./connection";
import type { ControllerVm, ControllerVmArgs } from "./controllerVm";
import { explain, type Failure, logIn, NEXT, SCRIPT_LIMIT_MS } from "./firstLogin";
import { type ConsoleReading, readConsole } from "./vmConsole";

const PREPARE_LIMIT_S = 60;

/** A property of the VM would be part of the package's public API. */
const accesses = new WeakMap<ControllerVm, VmAccess>();

/** The program's own SSH access to one VM. The phases use the VM's `connection` instead. */
export class VmAccess {
  static of(vm: ControllerVm): VmAccess {
    return accesses.get(vm) as VmAccess;
  }

  constructor(
    private readonly vm: ControllerVm,
    private readonly args: ControllerVmArgs,
    private readonly hostPrivateKey: pulumi.Output<string>,
  ) {
    accesses.set(vm, this);
  }

  /** How to log in to the VM as Google Cloud reported it. This waits for the keys and the firewall rules. */
  async to(seen: ObservedVm | undefined, hostKey: pulumi.Input<string> = this.vm.hostKey): Promise<Access> {
    const { osLogin, deployKey, network, controller } = this.args;
    const privateKey = osLogin?.privateKey ?? deployKey.privateKeyOpenssh;
    const { value: keys } = await settled({ hostKey, privateKey });
    await settled(network.ready.map(({ urn }) => urn));
    if (!seen || !keys?.hostKey || !keys.privateKey)
      throw new ControllerError("no-vm", "its VM or its SSH keys do not exist");
    return accessToVm(this.args, controller, seen, keys);
  }

  readConsole(): Promise<ConsoleReading> {
    return readConsole(this.args.controller, this.vm);
  }

  /** Has the VM print a line on its console, and returns whether it did. */
  async printOnConsole(line: string): Promise<boolean> {
    const { vm: seen } = await this.args.plan;
    if (!seen || seen.isStopped) return false;
    return this.to(seen)
      .then((access) => runOnNode(access, renderConsoleLine(line), SCRIPT_LIMIT_MS))
      .then(
        ({ status }) => status === 0,
        () => false,
      );
  }

  /**
   * Installs the pinned key on a running VM that an earlier run may have left with a temporary one. This has to come
   * before the rollout, which assumes that a VM that does not answer is serving. It would hold that VM back until the other
   * members have recovered, although they may need it for a quorum.
   *
   * A failure does not end the run, which may be about to replace the VM. {@link waitForLogin} reports it later.
   */
  async prepare(): Promise<void> {
    const plan = await this.args.plan;
    const seen = plan.vm;
    if (currentMocks() || !seen?.hostKey || seen.isStopped) return;
    if (!mayLackHostKey(plan, seen.instanceId, seen.hostKey)) return;
    const { value: hostKey } = await settled(this.vm.hostKey);
    if (hostKey === seen.hostKey) await this.logIn(seen, PREPARE_LIMIT_S);
  }

  /**
   * Waits until the phases can log in to the VM as root, and gives it its pinned host key if it lacks that. A VM that the
   * last successful run has left in this state is not contacted.
   *
   * The phases cannot wait for OS Login by themselves. They retry a refused login but not a refused sudo, and the guest
   * agent opens sshd to OS Login before it sets up sudo. Waiting here also stops a switch at the first VM if a role is
   * missing.
   */
  async waitForLogin(instanceId: string): Promise<void> {
    if (pulumi.runtime.isDryRun() || currentMocks()) return;
    const { osLogin, controller } = this.args;
    const { value: { user, hostKey = "" } = {} } = await settled({
      user: osLogin?.user,
      hostKey: this.vm.hostKey,
    });
    const plan = await this.args.plan;
    const isNew = plan.vm?.instanceId !== instanceId;
    const needsOsLogin =
      osLogin !== undefined && (isNew || plan.vm?.loginUser !== user || !(await osLogin.isProven));
    if (!needsOsLogin && !mayLackHostKey(plan, instanceId, hostKey)) return;

    const seen = await lookUpVm(controller.name, controller.zone, this.vm).catch((error: Error) =>
      this.fail(`its VM could not be looked up: ${error.message}\n${NEXT}`),
    );
    const isAsDeclared = needsOsLogin ? seen?.loginUser === user : seen?.hostKey === hostKey;
    // `--target` has left the VM out, so it is still missing, stopped, or set up for another user or key.
    if (!seen || seen.isStopped || !isAsDeclared) return;
    const accepted = needsOsLogin ? `, and for OS Login to accept ${osLogin.email}` : "";
    void pulumi.log.info(`waiting for its SSH host key${accepted}`, this.vm, undefined, true);
    const failure = await this.logIn(seen);
    // A run must be able to repair the rest of a cluster while one of its VMs hangs.
    if (!failure || (!isNew && !needsOsLogin && !failure.console)) return;
    const isCheckedAgain = mayLackHostKey({ ...plan, vm: seen }, instanceId, hostKey);
    await this.fail(explain(failure, this.args, seen.loginUser, isCheckedAgain));
  }

  private async logIn(seen: ObservedVm, limitS = Number.POSITIVE_INFINITY): Promise<Failure | undefined> {
    const { value: keys } = await settled({ hostKey: this.vm.hostKey, hostPrivateKey: this.hostPrivateKey });
    // `--target` can leave the keys out, and then no phase can log in either.
    if (!keys || !(await this.to(seen).catch(() => undefined))) return undefined;
    const target = { to: (key: string) => this.to(seen, key), readConsole: () => this.readConsole() };
    return logIn({ ...target, ...keys }, Math.min(limitS, this.args.sshDialErrorLimit * PER_DIAL_S));
  }

  private fail(problem: string): Promise<never> {
    return endRun(`${STOPPED_TITLE}\n${this.args.controller.name}: ${problem}`);
  }
}
