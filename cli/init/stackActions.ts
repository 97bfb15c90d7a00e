import { shellQuote } from "../../core/controller/shell";
import type { Action } from "./action";
import { secretsProviderOf } from "./backend";
import { withExports, withPassphraseLines } from "./envFile";
import type { Goal } from "./goal";

/** The roles on the bucket and the key have only just been granted. */
const NO_ROLE_YET = /useTo(En|De)crypt|storage\.objects\./;

/** The stack's name as its backend knows it. */
export function stackName({ backend, local }: Goal): string {
  return "bucket" in backend ? local.stack : backend.name;
}

/**
 * The changes to the stack and its files. The settings of a stack that has resources are never changed.
 *
 * @param resources the number of resources in the stack. Undefined if there is no stack.
 */
export function stackActions(
  goal: Goal,
  resources: number | undefined,
  zones: readonly string[] | undefined,
): Action[] {
  const { local, project, backend, settings } = goal;
  const { stack } = local;
  const variables =
    "bucket" in backend
      ? // Pulumi uploads the whole state after every step.
        { PULUMI_BACKEND_URL: `gs://${backend.bucket}`, PULUMI_DIY_BACKEND_GZIP: "true" }
      : // An empty URL overrides that of another stack's env file, and selects the backend of `pulumi login`.
        { PULUMI_BACKEND_URL: shellQuote(backend.backendUrl) };
  const pulumi = [...Object.entries(variables).map((pair) => pair.join("=")), "pulumi"].join(" ");
  const isDefaultBucket = variables.PULUMI_BACKEND_URL === `gs://${project}-pulumi`;
  const located = withExports(local.envFile, {
    PROJECT: project,
    REGION: settings.region,
    ...variables,
    ...(isDefaultBucket ? { PULUMI_BACKEND_URL: '"gs://$PROJECT-pulumi"' } : {}),
  });
  const env = withPassphraseLines(located, "bucket" in backend);
  const changed = (namespace: string, now: Readonly<Record<string, unknown>>, wanted: object) =>
    Object.entries(wanted).flatMap(([name, value]) =>
      now[name] === value ? [] : `${namespace}:${name}=${value}`,
    );
  const own = {
    ...goal.newSettings,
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
        command: `${pulumi} stack init ${stack} --secrets-provider=${secretsProviderOf(backend)}`,
        retryOn: NO_ROLE_YET,
      },
    !resources &&
      config.length > 0 && {
        title: `Set in Pulumi.${stack}.yaml: ${config.join(" ")}`,
        command: `${pulumi} config set-all --stack ${shellQuote(stackName(goal))} ${config.map((pair) => `--plaintext ${shellQuote(pair)}`).join(" ")}`,
        retryOn: NO_ROLE_YET,
      },
  ];
  return actions.filter((action) => action !== false);
}
