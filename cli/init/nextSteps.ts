import { relative } from "node:path";
import { shellQuote } from "../../core/controller/shell.ts";
import { releaseAdvice } from "../../core/etcd/defects.ts";
import { pulumiCommand, toolCommand } from "../../core/toolCommand.ts";
import type { RawSettings } from "../preflight/stackFile.ts";
import { changesFor, envFileOf } from "../stack/environment.ts";
import type { Goal } from "./goal.ts";
import type { Inventory } from "./inventory.ts";
import { hasLine, isSetInFile } from "./localProject.ts";
import { stackName } from "./stackActions.ts";

/** What `init` prints when it has finished. The commands after `Next:` can be pasted together. */
export function nextSteps(goal: Goal, found: Inventory): string {
  const { stack, dir } = goal.local;
  const commands = [
    ...(relative(".", dir) === "" ? [] : [`cd ${shellQuote(dir)}`]),
    ...(found.hasResources ? forRunningStack(goal, found) : forNewStack(goal, found)),
    ...(found.pullRequest?.commands ?? []),
  ];
  const lines = [`\nThe stack ${stack} is ready.`, ...notesOf(goal, found), "Next:"];
  const last = found.pullRequest ? `${found.pullRequest.last}\n` : "";
  return `${lines.join("\n")}\n  ${commands.join(" &&\n  ")}\n${last}`;
}

function forNewStack(goal: Goal, { newSettings = {}, earlierBackups, afterUp = [] }: Inventory): string[] {
  const { local, settings } = goal;
  const target = { stack: stackName(goal) };
  const hasBackups = !!newSettings.backupBucket || isSetInFile(local, "backupBucket");
  return [
    ...sourceLines(goal),
    // Without a value, Pulumi asks for one.
    asksForRanges(goal) && configSet(goal, "apiServerSourceRanges"),
    earlierBackups ? toolCommand("restore latest", target) : pulumiCommand("up", target),
    ...afterUp,
    settings.deletionProtection && local.readsStackFile && toolCommand("verify", target),
    hasBackups && !earlierBackups && local.readsStackFile && toolCommand("restore latest --dry-run", target),
  ].filter((command) => command !== false);
}

/** `init` changes no setting of a running stack, so it prints the commands that do. */
function forRunningStack(goal: Goal, { newSettings = {}, afterUp = [], pullRequest }: Inventory): string[] {
  const { local } = goal;
  const target = { stack: stackName(goal) };
  const changes = Object.entries(local.readsStackFile ? newSettings : {})
    .filter(([name, value]) => value !== String(local.settings[name]))
    .map(([name, value]) => `${configSet(goal, name)} ${shellQuote(String(value))}`);
  const deploy =
    Object.keys(newSettings).length > 0
      ? [...sourceLines(goal), ...changes, pulumiCommand("up", target)]
      : [];
  const commands = [...deploy, ...afterUp];
  return commands.length > 0 || pullRequest ? commands : [toolCommand("verify", target)];
}

function notesOf(goal: Goal, found: Inventory): string[] {
  const { local, settings } = goal;
  const { results, zones, hasResources, earlierBackups, newSettings = {} } = found;
  const { etcdVersion }: RawSettings = newSettings;
  // The release of a deployed program that does not read the stack's file is not known here. `verify` finds it in the state.
  const version = etcdVersion ?? (local.settings.etcdVersion && settings.etcdVersion);
  const advice = !!version && releaseAdvice(String(version), settings.controllerCount);
  const args = programArguments(goal, found);
  return [
    results.some(({ status }) => status === "warning") && "Read the warnings above before you go on.",
    !local.readsStackFile && args && `Give EtcdCluster these arguments in your program: ${args}`,
    local.readsStackFile &&
      !zones &&
      !hasResources &&
      `No zones were chosen. Check \`zones\` in Pulumi.${local.stack}.yaml.`,
    ...(found.notes ?? []),
    advice && `Note: ${advice}`,
    earlierBackups &&
      `gs://${earlierBackups} has backups of this stack's earlier cluster, so the commands below create the new one from the newest of them. ` +
        `To start with an empty cluster, run \`${pulumiCommand("up", { stack: stackName(goal) })}\` instead of the restore. ` +
        "If the earlier cluster still runs, and only its state is gone, stop here: docs/operate/disasters.md#recover-the-state",
    !hasResources &&
      asksForRanges(goal) &&
      `\`pulumi config set\` asks for the address ranges from which your API servers will connect. Separate several with commas. The cluster's subnet is ${settings.subnetCidr}. If you don't know them yet, press Enter: you can set them later without a restart.`,
  ].filter((note): note is string => !!note);
}

function programArguments({ settings }: Goal, { zones, hasResources, newSettings = {} }: Inventory): string {
  const { etcdVersion, etcdSha256, image, backupBucket } = newSettings;
  const alerts = newSettings.alerts ? true : undefined;
  const place = hasResources ? {} : { region: settings.region, zones, sshReach: "iap" };
  const osLoginServiceAccount = settings.osLoginServiceAccount || undefined;
  return Object.entries({
    etcdVersion,
    etcdSha256,
    image,
    ...place,
    osLoginServiceAccount,
    backupBucket,
    alerts,
  })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}: ${JSON.stringify(value)}`)
    .join(", ");
}

/** Any line is the user's decision, even an empty one, as when the API servers run on the controllers. */
function asksForRanges({ local, settings }: Goal): boolean {
  return local.readsStackFile && settings.deletionProtection && !hasLine(local, "apiServerSourceRanges");
}

function sourceLines({ local: { dir, stack } }: Goal): string[] {
  const file = envFileOf({ cwd: dir, stack });
  return file && changesFor(file).length === 0 ? [] : [`source ./Pulumi.${stack}.env`];
}

function configSet(goal: Goal, name: string): string {
  return `pulumi config set --stack ${shellQuote(stackName(goal))} ${goal.local.name}:${name}`;
}
