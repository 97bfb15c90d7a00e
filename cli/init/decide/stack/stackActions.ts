import { shellQuote } from "../../../../core/controller/shell.ts";
import type { RawSettings } from "../../../preflight/stackFile.ts";
import { backendVariables, secretsProviderOf, stackName } from "../../goal/backend.ts";
import type { Goal } from "../../goal/goal.ts";
import { canSee } from "../../goal/localProject.ts";
import { withRecord } from "../../goal/onCall.ts";
import type { Action } from "../action.ts";
import { onCallRecordOf } from "../answers/peopleOnCall.ts";
import type { Situation } from "../answers/situation.ts";
import type { StackStatus } from "../answers/stackStatus.ts";
import { envFileFor } from "./envFile.ts";

/** The roles on the bucket and the key have only just been granted. */
const NO_ROLE_YET = /useTo(En|De)crypt|storage\.objects\./;

/**
 * The changes to the stack and its files, except {@link turnOnBackups}. The settings of a stack that has resources are
 * never changed.
 *
 * @param newSettings the settings that the stack is to get, besides its place.
 */
export function stackActions(
  goal: Goal,
  status: StackStatus,
  { backupBucket: _, ...newSettings }: RawSettings,
  zones: readonly string[] | undefined,
): Action[] {
  const { local, project, backend, settings } = goal;
  const { isCreated, hasResources, mayExist } = status;
  const { stack } = local;
  const onCallRecord = onCallRecordOf(goal, status);
  const text = withRecord(envFileFor(goal), goal, onCallRecord);
  const people = onCallRecord?.length ? `, and records who is on call: ${onCallRecord.join(", ")}` : "";
  const own = {
    ...newSettings,
    region: settings.region,
    ...(zones && !goal.zones ? { zones: zones.join(",") } : {}),
  };
  const config = {
    ...changed("gcp", local.provider, { project, region: settings.region }),
    ...(canSee(local) ? changed(local.name, local.settings, own) : {}),
  };
  const actions: (Action | false)[] = [
    text !== local.envFile && {
      title: `Write Pulumi.${stack}.env, which tells Pulumi where the state is${people}`,
      command: `printf '%s' ${shellQuote(text)} >Pulumi.${stack}.env`,
    },
    "bucket" in backend &&
      !isCreated && {
        title: `Create the stack ${stack}`,
        command: `${pulumiFor(goal)} stack init ${stack} --secrets-provider=${secretsProviderOf(backend)}`,
        retryOn: NO_ROLE_YET,
        // The stack was not checked as a new one, because it might have been in a bucket that this login could not read.
        endsRunWith: mayExist
          ? `the stack ${stack} was created, but its backups and alerts were not set up; run init again`
          : undefined,
      },
  ];
  return [...actions.filter((action) => action !== false), ...(hasResources ? [] : setConfig(goal, config))];
}

/** Sets a new stack's `backupBucket`. This is a step of its own, because it must wait until the bucket is ready. */
export function turnOnBackups(situation: Situation, { backupBucket }: RawSettings): Action[] {
  const { local, hasResources } = situation;
  if (hasResources || !canSee(local) || !backupBucket) return [];
  return setConfig(situation, changed(local.name, local.settings, { backupBucket }));
}

/** The values that the stack's file does not have yet, by their keys with the namespace. */
function changed(namespace: string, now: RawSettings, wanted: RawSettings): Record<string, string> {
  const entries = Object.entries(wanted).filter(([name, value]) => String(now[name]) !== value);
  return Object.fromEntries(entries.map(([name, value]) => [`${namespace}:${name}`, String(value)]));
}

function setConfig(goal: Goal, config: Record<string, string>): Action[] {
  const pairs = Object.entries(config).map((pair) => pair.join("="));
  const values = pairs.map((pair) => `--plaintext ${shellQuote(pair)}`).join(" ");
  const action: Action = {
    title: `Set in Pulumi.${goal.local.stack}.yaml: ${pairs.join(" ")}`,
    command: `${pulumiFor(goal)} config set-all --stack ${shellQuote(stackName(goal))} ${values}`,
    retryOn: NO_ROLE_YET,
  };
  return pairs.length > 0 ? [action] : [];
}

/** The start of a command that runs Pulumi on the stack's backend. */
function pulumiFor({ backend }: Goal): string {
  const variables = Object.entries(backendVariables(backend)).map(
    ([name, value]) => `${name}=${shellQuote(value)}`,
  );
  return [...variables, "pulumi"].join(" ");
}
