import { shellQuote } from "../../core/controller/shell.ts";
import type { Action } from "./action.ts";
import { secretsProviderOf } from "./backend.ts";
import { withExports, withPassphraseLines } from "./envFile.ts";
import type { Goal } from "./goal.ts";

/** The roles on the bucket and the key have only just been granted. */
const NO_ROLE_YET = /useTo(En|De)crypt|storage\.objects\./;

/** The stack's name as its backend knows it. */
export function stackName({ backend, local }: Goal): string {
  return "bucket" in backend ? local.stack : backend.name;
}

/**
 * The changes to the stack and its files, except {@link turnOnBackups}. The settings of a stack that has resources are
 * never changed.
 *
 * @param resources the number of resources in the stack. Undefined if there is no stack.
 * @param mayExist whether the stack may be in a bucket that this login could not read, and was not checked as a new one.
 */
export function stackActions(
  goal: Goal,
  resources: number | undefined,
  zones: readonly string[] | undefined,
  mayExist = false,
): Action[] {
  const { local, project, backend, settings } = goal;
  const { stack } = local;
  const variables = backendVariables(goal);
  const isDefaultBucket = variables.PULUMI_BACKEND_URL === `gs://${project}-pulumi`;
  const located = withExports(local.envFile, {
    PROJECT: project,
    REGION: settings.region,
    ...Object.fromEntries(Object.entries(variables).map(([name, value]) => [name, shellQuote(value)])),
    ...(isDefaultBucket ? { PULUMI_BACKEND_URL: '"gs://$PROJECT-pulumi"' } : {}),
  });
  const env = withPassphraseLines(located, "bucket" in backend);
  const { backupBucket: _, ...newSettings } = goal.newSettings;
  const own = {
    ...newSettings,
    region: settings.region,
    ...(zones && !goal.zones ? { zones: zones.join(",") } : {}),
  };
  const config = [
    ...changed("gcp", local.provider, { project, region: settings.region }),
    ...(local.readsStackFile ? changed(local.name, local.settings, own) : []),
  ];
  const actions: (Action | false)[] = [
    env !== local.envFile && {
      title: `Write Pulumi.${stack}.env, which tells Pulumi where the state is`,
      command: `printf '%s' ${shellQuote(env)} >Pulumi.${stack}.env`,
    },
    "bucket" in backend &&
      resources === undefined && {
        title: `Create the stack ${stack}`,
        command: `${pulumiFor(goal)} stack init ${stack} --secrets-provider=${secretsProviderOf(backend)}`,
        retryOn: NO_ROLE_YET,
        after: async () => {
          if (mayExist)
            throw new Error(
              `the stack ${stack} was created, but its backups and alerts were not set up; run init again`,
            );
        },
      },
  ];
  return [...actions.filter((action) => action !== false), ...(resources ? [] : setConfig(goal, config))];
}

/** Sets a new stack's `backupBucket`. This is a step of its own, because it must wait until the bucket is ready. */
export function turnOnBackups(goal: Goal, resources: number | undefined): Action[] {
  const { local, newSettings } = goal;
  const { backupBucket } = newSettings;
  if (resources || !local.readsStackFile || !backupBucket) return [];
  return setConfig(goal, changed(local.name, local.settings, { backupBucket }));
}

/** The `KEY=VALUE` pairs that the stack's file does not have yet. */
function changed(namespace: string, now: Readonly<Record<string, unknown>>, wanted: object): string[] {
  return Object.entries(wanted).flatMap(([name, value]) =>
    String(now[name]) === value ? [] : `${namespace}:${name}=${value}`,
  );
}

function setConfig(goal: Goal, config: readonly string[]): Action[] {
  const values = config.map((pair) => `--plaintext ${shellQuote(pair)}`).join(" ");
  const action = {
    title: `Set in Pulumi.${goal.local.stack}.yaml: ${config.join(" ")}`,
    command: `${pulumiFor(goal)} config set-all --stack ${shellQuote(stackName(goal))} ${values}`,
    retryOn: NO_ROLE_YET,
  };
  return config.length > 0 ? [action] : [];
}

/** The environment variables that point Pulumi at the stack's backend. */
export function backendVariables({ backend }: Goal): Record<string, string> {
  return "bucket" in backend
    ? // Pulumi uploads the whole state after every step.
      { PULUMI_BACKEND_URL: `gs://${backend.bucket}`, PULUMI_DIY_BACKEND_GZIP: "true" }
    : // An empty URL overrides that of another stack's env file, and selects the backend of `pulumi login`.
      { PULUMI_BACKEND_URL: backend.backendUrl };
}

/** The start of a command that runs Pulumi on the stack's backend. */
function pulumiFor(goal: Goal): string {
  return [
    ...Object.entries(backendVariables(goal)).map(([name, value]) => `${name}=${shellQuote(value)}`),
    "pulumi",
  ].join(" ");
}
