// How the program reaches a controller's VM: its keys, the wait for the network, its console and the first login.

import * as pulumi from "@pulumi/pulumi";
import { ControllerError } from "../../client/errors.ts";
import { type Access, accessToVm } from "../../client/ssh/access.ts";
import { commandFailure } from "../../client/ssh/failure.ts";
import { runOnNode } from "../../client/ssh/runOnNode.ts";
import { renderConsoleLine } from "../../core/controller/startupScript.ts";
import { isHostKeyReplaced, mayLackHostKey, oldHostKeys } from "../../core/plan/hostKey.ts";
import { STOPPED_TITLE } from "../../core/plan/messages.ts";
import type { ObservedVm } from "../../core/plan/observed.ts";
import { endRun } from "../engine/endRun.ts";
import { currentMocks } from "../engine/mockRun.ts";
import { settled } from "../engine/settled.ts";
import { lookUpVm } from "../planning/observe.ts";
import { PER_DIAL_S } from "./connection.ts";
import type { ControllerVm, ControllerVmArgs } from "./controllerVm.ts";
import { FirstLogin, type LoginFailure } from "./firstLogin.ts";
import { loginProblem, RUN_AGAIN } from "./loginProblem.ts";
import { type ConsoleReading, readConsole } from "./vmConsole.ts";

const PREPARE_LIMIT_S = 60;
const SCRIPT_LIMIT_MS = 90_000;

/** A property of the VM would be part of the package's public API. */
const accesses = new WeakMap<ControllerVm, VmAccess>();

/** The program's own SSH access to one VM. The phases use the VM's `connection` instead. */
export class VmAccess {
  private readonly vm: ControllerVm;
  private readonly args: ControllerVmArgs;
  private readonly hostPrivateKey: pulumi.Output<string>;
  /** See {@link FirstLogin.interimKey}. */
  private interimKey: string | undefined;
  private hasWaitedForLogin = false;

  static of(vm: ControllerVm): VmAccess {
    return accesses.get(vm) as VmAccess;
  }

  constructor(vm: ControllerVm, args: ControllerVmArgs, hostPrivateKey: pulumi.Output<string>) {
    this.vm = vm;
    this.args = args;
    this.hostPrivateKey = hostPrivateKey;
    accesses.set(vm, this);
  }

  /** How to log in to the VM as Google Cloud reported it. This waits for the keys and the firewall rules. */
  async to(seen: ObservedVm | undefined, hostKey = this.interimKey ?? this.vm.hostKey): Promise<Access> {
    const { osLogin, deployKey, network, controller } = this.args;
    const privateKey = osLogin?.privateKey ?? deployKey.privateKeyOpenssh;
    const { value: keys } = await settled({ hostKey, privateKey });
    await settled(network.ready.map(({ urn }) => urn));
    if (!seen || !keys?.hostKey || !keys.privateKey)
      throw new ControllerError("no-vm", "its VM or its SSH keys do not exist");
    return accessToVm(this.args, controller, seen, keys);
  }

  /** @param seen by default, the VM that the run has found. It may be in another zone than the declared one. */
  async readConsole(seen?: ObservedVm): Promise<ConsoleReading> {
    const { zone } = seen ?? (await this.args.plan).vm ?? this.args.controller;
    return readConsole({ name: this.args.controller.name, zone }, this.vm);
  }

  /** Has the VM print a line on its console, and returns whether it did. The line is no secret, so an old key will do. */
  async printOnConsole(line: string): Promise<boolean> {
    const plan = await this.args.plan;
    if (!plan.vm || plan.vm.isStopped) return false;
    const { value: hostKey } = await settled(this.interimKey ?? this.vm.hostKey);
    for (const key of [...(hostKey ? [hostKey] : []), ...oldHostKeys(plan, hostKey)]) {
      const error = await this.run(plan.vm, key, renderConsoleLine(line, 3));
      if (error?.kind !== "host-key") return !error;
    }
    return false;
  }

  /**
   * Makes a running VM answer if its key has been replaced, or if an earlier run may have left it with a temporary one.
   * This has to come before the rollout, which assumes that a VM that does not answer is serving. It would hold that VM
   * back until the other members have recovered, although they may need it for a quorum.
   *
   * The VM keeps an old key until {@link dropOldKey}. Only this run knows its temporary key, so the command-line tool
   * could otherwise reach no member while the run waits for one that is down.
   */
  prepare(): Promise<void> {
    return this.reachBeforeUpdate({ keepsOldKey: true });
  }

  /** Call this in the VM's turn, before Pulumi overwrites the metadata that records the old key. */
  async dropOldKey(): Promise<void> {
    const { value: hostKey } = await settled(this.vm.hostKey);
    if (this.interimKey && oldHostKeys(await this.args.plan, hostKey).includes(this.interimKey))
      await this.reachBeforeUpdate({ keepsOldKey: false });
  }

  /** A fault of the VM does not end the run, which may be about to replace it. {@link waitForLogin} reports it later. */
  private async reachBeforeUpdate({ keepsOldKey }: { keepsOldKey: boolean }): Promise<void> {
    const plan = await this.args.plan;
    if (currentMocks() || !plan.vm) return;
    const { value: hostKey } = await settled(this.vm.hostKey);
    if (!mayLackHostKey(plan, hostKey)) return;
    const failure = await this.logIn(plan.vm, { keepsOldKey, limitS: PREPARE_LIMIT_S });
    // The run would overwrite the metadata, which may be the only record of the key that the VM still presents.
    if (failure?.console?.isRead === false && isHostKeyReplaced(plan, hostKey))
      await this.fail(this.explain(failure, plan.vm, true));
  }

  /**
   * Waits until the phases can log in to the VM as root, and gives it its pinned host key if it lacks that. A VM that the
   * last successful run has left in this state is not contacted, unless this run stops or starts it.
   *
   * The phases cannot wait for OS Login by themselves. They retry a refused login but not a refused sudo, and the guest
   * agent opens sshd to OS Login before it sets up sudo. Waiting here also stops a switch at the first VM if a role is
   * missing.
   *
   * @param instanceId the VM's ID after Pulumi has applied it.
   */
  async waitForLogin(instanceId: string, { hasRestarted = false } = {}): Promise<void> {
    if (pulumi.runtime.isDryRun() || currentMocks() || this.hasWaitedForLogin) return;
    const { osLogin, controller } = this.args;
    const { value: { user, hostKey } = {} } = await settled({
      user: osLogin?.user,
      hostKey: this.vm.hostKey,
    });
    const plan = await this.args.plan;
    const isNew = plan.vm?.instanceId !== instanceId;
    // A VM that has lost its key announces a temporary one when it boots.
    const hasBooted = isNew || hasRestarted || plan.expectsStop || plan.vm?.isStopped;
    const needsOsLogin =
      osLogin !== undefined && (isNew || plan.vm?.loginUser !== user || !(await osLogin.isProven));
    if (!needsOsLogin && !hasBooted && !mayLackHostKey(plan, hostKey)) return;

    this.hasWaitedForLogin = true;
    const seen = await lookUpVm(controller.name, controller.zone, this.vm).catch((error: Error) =>
      this.fail(`its VM could not be looked up: ${error.message}\n${RUN_AGAIN}`),
    );
    const isAsDeclared = needsOsLogin ? seen?.loginUser === user : seen?.hostKey === hostKey;
    // `--target` has left the VM out, so it is still missing, stopped, or set up for another user or key.
    if (!seen || seen.isStopped || !isAsDeclared) return;
    const failure = await this.logIn(seen, { isNew });
    // A run must be able to repair the rest of a cluster while one of its VMs hangs.
    if (!failure || (!isNew && !needsOsLogin && !failure.console)) return;
    await this.fail(this.explain(failure, seen, mayLackHostKey({ ...plan, vm: seen }, hostKey)));
  }

  private async logIn(
    seen: ObservedVm,
    { isNew = false, keepsOldKey = false, limitS = Number.POSITIVE_INFINITY },
  ): Promise<LoginFailure | undefined> {
    const { osLogin, plan, sshDialErrorLimit } = this.args;
    const { value: keys } = await settled({ hostKey: this.vm.hostKey, hostPrivateKey: this.hostPrivateKey });
    // `--target` can leave the keys out, and then no phase can log in either.
    if (!keys || !(await this.to(seen).catch(() => undefined))) return undefined;
    const accepted = osLogin ? `, and for OS Login to accept ${osLogin.email}` : "";
    const login = new FirstLogin({
      run: (hostKey, script) => this.run(seen, hostKey, script),
      readConsole: () => this.readConsole(seen),
      logWait: () =>
        void pulumi.log.info(`waiting for its SSH host key${accepted}`, this.vm, undefined, true),
      hostKey: keys.hostKey,
      hostPrivateKey: seen.hostKey === keys.hostKey ? keys.hostPrivateKey : undefined,
      oldHostKeys: isNew ? [] : oldHostKeys(await plan, keys.hostKey),
      keepsOldKey,
      isNew,
    });
    const failure = await login.run(Math.min(limitS, sshDialErrorLimit * PER_DIAL_S));
    this.interimKey = login.interimKey;
    return failure;
  }

  private run(seen: ObservedVm, hostKey: string, script: string): Promise<ControllerError | undefined> {
    return this.to(seen, hostKey)
      .then((access) => runOnNode(access, script, SCRIPT_LIMIT_MS))
      .then(
        ({ status, stderr }) => (status === 0 ? undefined : commandFailure(stderr)),
        (error: ControllerError) => error,
      );
  }

  private explain(
    failure: LoginFailure,
    { project, loginUser: user }: ObservedVm,
    isCheckedAgain: boolean,
  ): string {
    const { controller, osLogin } = this.args;
    return loginProblem(failure, {
      controller,
      project,
      user,
      osLoginAccount: osLogin?.email,
      isCheckedAgain,
    });
  }

  private fail(problem: string): Promise<never> {
    return endRun(`${STOPPED_TITLE}\n${this.args.controller.name}: ${problem}`);
  }
}
