// The first login to a VM, which gives it its pinned host key: see docs/adr/0001-pinned-host-keys.md.

import { setTimeout as sleep } from "node:timers/promises";
import type { ControllerError, FailureKind } from "../../client/errors.ts";
import {
  announcedKey,
  renderKeyInstall,
  renderStartupScript,
  SSHD_CONFIG_INVALID,
} from "../../core/controller/startupScript.ts";
import type { ConsoleReading } from "./vmConsole.ts";

const PAUSE_MS = 1_000;
const LONGEST_PAUSE_MS = 20_000;
/** The failures that are caused by this machine, so that waiting for the VM cannot help. */
const LOCAL: readonly FailureKind[] = ["local", "no-local-user", "no-gcloud"];
/** sshguard blocks an address after 15 connections that end in one of these, so the pauses between them grow. */
const REJECTED: readonly FailureKind[] = ["host-key", "key-refused", "bastion"];
const DO_NOTHING = "true\n";

/** A VM to log in to. */
export interface LoginTarget {
  /** Runs a script as root, over a connection that this host key verifies. Returns the error, if there is one. */
  run(hostKey: string, script: string): Promise<ControllerError | undefined>;
  readConsole(): Promise<ConsoleReading>;
  /** Called once, if the first attempt fails. */
  logWait(): void;
  /** The pinned public key. */
  readonly hostKey: string;
  /** Undefined until the VM's metadata names the pinned key, because a boot would discard it before that. */
  readonly hostPrivateKey: string | undefined;
  readonly oldHostKeys: readonly string[];
  /** It is not the VM's turn yet, so an old key stays in use. */
  readonly keepsOldKey: boolean;
  /** This run has created the VM. */
  readonly isNew: boolean;
}

/** Why an attempt has failed. */
export interface LoginFailure {
  /** Undefined if no connection has failed, because the VM has yet to announce a key. */
  readonly error?: ControllerError;
  /** Present if the VM lacks its pinned key. */
  readonly console?: ConsoleReading;
}

/** One series of attempts to log in to a VM. */
export class FirstLogin {
  private readonly target: LoginTarget;
  /** The key that the VM has been left with until it gets the pinned one: an old key, or the one from the console. */
  interimKey: string | undefined;
  /** Set while the VM is about to announce a key, and gets no connection. `after` is the one that it announced last. */
  private awaited: { readonly after?: string | undefined } | undefined;

  constructor(target: LoginTarget) {
    this.target = target;
    this.awaited = target.isNew ? {} : undefined;
  }

  /** Tries until the VM accepts a login as root. Returns the last failure if it never does. */
  async run(limitS: number): Promise<LoginFailure | undefined> {
    const deadline = Date.now() + limitS * 1000;
    let pauseMs = PAUSE_MS;
    for (let attempt = 1; ; attempt++) {
      const failure = await this.attempt();
      if (!failure || needsPerson(failure) || Date.now() >= deadline) return failure;
      if (attempt === 1) this.target.logWait();
      const isRejected = isAmong(REJECTED, failure);
      await sleep(isRejected ? Math.min(pauseMs, deadline - Date.now()) : PAUSE_MS);
      if (isRejected) pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS);
    }
  }

  private async attempt(): Promise<LoginFailure | undefined> {
    const { target } = this;
    let error: ControllerError | undefined;
    if (!this.awaited) {
      error = await target.run(target.hostKey, DO_NOTHING);
      if (error?.kind !== "host-key") return error && { error };
    }
    const console = await target.readConsole();
    const announced = announcedKey(console.lines);
    if (announced && announced !== this.awaited?.after) {
      this.awaited = undefined;
      error = await this.logInWith(announced);
      if (error?.kind !== "host-key") return error && { error, console };
    }
    if (!error) return { console };
    // The VM keeps an old key for as long as its next one could not be read.
    for (const oldKey of console.isRead ? target.oldHostKeys : []) {
      // An attacker may have that key. So this sends no secret, and only the console can show that the script has run.
      error = await target.run(oldKey, target.keepsOldKey ? DO_NOTHING : renderStartupScript(target.hostKey));
      if (!error && target.keepsOldKey) {
        this.interimKey = oldKey;
        return undefined;
      }
      if (!error) {
        this.awaited = { after: announced };
        return { console };
      }
      if (error.kind !== "host-key") break;
    }
    return { error, console };
  }

  /** The pinned key is sent only over a connection that is verified with the key on the console, which Google vouches for. */
  private async logInWith(announced: string): Promise<ControllerError | undefined> {
    const { run, hostPrivateKey } = this.target;
    if (hostPrivateKey) return run(announced, renderKeyInstall(hostPrivateKey));
    const error = await run(announced, DO_NOTHING);
    if (!error) this.interimKey = announced;
    return error;
  }
}

function needsPerson(failure: LoginFailure): boolean {
  return failure.console?.isRefused || isAmong(LOCAL, failure) || failure.error?.code === SSHD_CONFIG_INVALID;
}

function isAmong(kinds: readonly FailureKind[], { error }: LoginFailure): boolean {
  return error !== undefined && kinds.includes(error.kind);
}
