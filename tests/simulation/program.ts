import type { Request } from "../../client/requests.ts";
import {
  type ControllerDriver,
  DrivenCluster,
  type Driver,
} from "../../components/rollout/controllerSteps.ts";
import { type RolloutPlan, rollOut } from "../../components/rollout/rollout.ts";
import type { Plan } from "../../core/plan/plan.ts";
import { cached, Decision, type View } from "./decisions.ts";

// Runs the real `rollOut` and its real steps. Only their driver is replaced: it would be components/rollout/liveSteps.ts.

/** The ID of the run that is in progress. */
export const RUN_ID = "this-run";
/** What it becomes in a lock that the run leaves behind. */
export const EARLIER_RUN_ID = "earlier-run";

/** One pause takes this long on the program's clock, so that every loop that polls ends after a few rounds. */
const PAUSE_MS = 200_000;

/** What the program asks of Pulumi, or of a controller. */
export type Call =
  | { readonly kind: "applyVm" | "bootstrapped" | "converge" | "pause"; readonly index: number }
  | { readonly kind: "ask"; readonly index: number; readonly request: Request; readonly input: object }
  | { readonly kind: "renew"; readonly isOn: boolean }
  | { readonly kind: "log"; readonly message: string }
  | { readonly kind: "fail"; readonly message: string }
  | { readonly kind: "finish"; readonly errors: readonly string[] };

/** The action is every call that is waiting for a reply, oldest first. A reply goes to the oldest. */
export type ProgramDecision = Decision<readonly Call[], unknown>;

/** The reply to a request that SSH could not deliver. */
export const NO_ANSWER = "no answer";

export interface Program {
  readonly plan: Plan;
  /** `acceptDataLoss` is set. */
  readonly hasConsent: boolean;
  readonly start: ProgramDecision;
}

const FACTS = { reply: (reply: unknown) => (typeof reply === "object" ? JSON.stringify(reply) : reply) };

const starts = new Map<string, Promise<ProgramDecision>>();

export async function programFor(plan: Plan, hasConsent: boolean): Promise<Program> {
  const part = rolloutPart(plan);
  const replay = async (views: readonly View[]) => ({
    action: await callsAfter(part, views),
    read: ["reply"],
  });
  const start = await cached(starts, JSON.stringify(part), () => Decision.first({ facts: FACTS, replay }));
  return { plan, hasConsent, start };
}

/** Many plans are the same to the rollout, and can share its decisions. */
function rolloutPart({ hasDisks, isFounded, backupToRestore, controllers }: Plan): RolloutPlan {
  const parts = controllers.map((controller) => {
    const { name, status, isMember, expectsStop, losesData, isUnfinished, lastBootstrapRun } = controller;
    const vm = controller.vm && { isStopped: controller.vm.isStopped };
    return { name, status, isMember, expectsStop, losesData, isUnfinished, lastBootstrapRun, vm };
  });
  return { hasDisks, isFounded, backupToRestore, controllers: parts };
}

/** The program, while it is running. */
class Execution {
  readonly plan: RolloutPlan;
  readonly waiting: { readonly call: Call; resolve(reply: never): void }[] = [];
  readonly replies: View[] = [];

  constructor(plan: RolloutPlan) {
    this.plan = plan;
    const send = (call: Call) => new Promise<never>((resolve) => this.waiting.push({ call, resolve }));
    const errors: string[] = [];
    const cluster = new DrivenCluster(plan, driverOf(plan, send, errors));
    void rollOut(plan, cluster).then(() => send({ kind: "finish", errors }));
  }

  async reply(view: View): Promise<void> {
    await untilIdle();
    const { reply } = view;
    this.replies.push(view);
    this.waiting
      .shift()
      ?.resolve((String(reply).startsWith("{") ? JSON.parse(String(reply)) : reply) as never);
  }
}

/** Most replays only add one reply to the one before, and can continue where it has left off. */
let latest: Execution | undefined;

async function callsAfter(plan: RolloutPlan, views: readonly View[]): Promise<Call[]> {
  const canContinue = latest?.plan === plan && latest.replies.every((view, index) => view === views[index]);
  const execution = canContinue && latest ? latest : new Execution(plan);
  latest = execution;
  for (const view of views.slice(execution.replies.length)) await execution.reply(view);
  await untilIdle();
  return execution.waiting.map(({ call }) => call);
}

/** Resolves once the program has done all that it can without another reply. */
async function untilIdle(): Promise<void> {
  // A tick that is queued from a promise's callback runs after all other such callbacks.
  await Promise.resolve();
  await new Promise((resolve) => process.nextTick(resolve));
}

/** @param errors collects the messages that make the run fail at its end. */
function driverOf(plan: RolloutPlan, send: (call: Call) => Promise<never>, errors: string[]): Driver {
  let now = 0;
  const controller = (index: number): ControllerDriver => ({
    client: {
      async ask(request, ...[input = {}]) {
        const reply = await send({ kind: "ask", index, request, input });
        if (reply === NO_ANSWER) throw new Error("the connection timed out");
        return reply;
      },
    },
    inputsResolved: async () => undefined,
    applyVm: () => send({ kind: "applyVm", index }),
    bootstrapped: () => send({ kind: "bootstrapped", index }),
    converge: () => send({ kind: "converge", index }),
    async pause() {
      await send({ kind: "pause", index });
      now += PAUSE_MS;
    },
    log: (_level, message) => void send({ kind: "log", message }),
  });
  return {
    runId: RUN_ID,
    controllers: plan.controllers.map((_, index) => controller(index)),
    bootLimitMs: PAUSE_MS,
    now: () => now,
    // The only background task renews the lock. The world takes it for granted that this works.
    repeat() {
      void send({ kind: "renew", isOn: true });
      return () => send({ kind: "renew", isOn: false });
    },
    fail: (message) => send({ kind: "fail", message }),
    failAtEnd(message) {
      errors.push(message);
      void send({ kind: "log", message });
    },
  };
}
