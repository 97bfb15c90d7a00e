// Carries out a plan's actions, in order. It decides nothing, other than whether an error is worth another attempt.

import { GCLOUD_ENV } from "../../../client/gcloudEnv.ts";
import { runProgram } from "../../../client/runProgram.ts";
import { type Channel, Monitoring } from "../../alerts/monitoringApi.ts";
import { errorIn } from "../../gcloud.ts";
import { GH_ENV } from "../../gh.ts";
import type { Access } from "../../preflight/access.ts";
import { disabledApiIn } from "../../preflight/googleErrors.ts";
import type { Login } from "../../preflight/tools.ts";
import { PULUMI_ENV } from "../../pulumi.ts";
import { progress } from "../../terminal.ts";
import { retry } from "../../wait.ts";
import type { Action } from "../decide/action.ts";
import { isPropagating } from "../decide/apis.ts";
import { type Gate, whyUnprotected } from "../decide/github/gate.ts";
import type { Goal } from "../goal/goal.ts";
import type { Job } from "../goal/jobs.ts";
import { observeProtection } from "../observe/protection.ts";
import { callMonitoring } from "./monitoring.ts";

export const PROPAGATION = { limitS: 300, pauseS: 15, what: "Google to apply the change" };

/** Returns the notification channels that it has created. @throws Error if an action fails. */
export async function act(
  actions: readonly Action[],
  goal: Goal,
  access: Access,
  login: Login,
): Promise<Channel[]> {
  const monitoring = new Monitoring(goal.project, login);
  const created: Channel[] = [];
  for (const action of actions) {
    const { title, command, effect, retryOn, retryLimitS: limitS = PROPAGATION.limitS, admits } = action;
    progress(title);
    // Cloud Monitoring is not among the first checks' APIs, but an earlier action may have enabled it.
    const when = ({ message }: Error) =>
      isPropagating(disabledApiIn(message), goal, access) ||
      (!!effect && !!disabledApiIn(message)) ||
      !!retryOn?.test(message);
    await retry({ ...PROPAGATION, limitS, when }, async () => {
      if (admits) await requireProtection(admits.gate, admits.jobs);
      if (command) await runCommand(action, command, goal.local.dir);
      if (effect)
        await callMonitoring(monitoring, effect, created).catch(({ message }: Error) =>
          fail(action, message),
        );
    });
    if (action.completesProtection) await requireProtection(action.completesProtection);
    if (action.endsRunWith) throw new Error(action.endsRunWith);
  }
  return created;
}

async function runCommand(action: Action, command: string, cwd: string): Promise<void> {
  const env = { ...process.env, ...GCLOUD_ENV, ...GH_ENV, ...PULUMI_ENV };
  const { exitCode, stderr } = await runProgram(["/bin/sh", "-c", command], { cwd, env });
  // Another user's stack was not visible until the role on the bucket was granted.
  if (/stack '.*' already exists/.test(stderr))
    throw new Error("the bucket already has this stack; run init again");
  if (exitCode !== 0) fail(action, `${errorIn(stderr)}\nThe command was: ${command}`, stderr);
}

function fail({ fixes = [] }: Action, cause: string, output = cause): never {
  const fix = fixes.map(([error, text]) => (error.test(output) ? `${text}\n` : "")).join("");
  throw new Error(`${cause}\n${fix}Fix the cause, and run init again. It keeps what it has created.`);
}

async function requireProtection(gate: Gate, jobs?: readonly Job[]): Promise<void> {
  const reason = whyUnprotected(
    gate,
    await observeProtection(gate.goal, gate.people, gate.repository.name),
    jobs,
  );
  if (reason) throw new Error(reason);
}
