import { addressAt, containsRange, parseCidr } from "../../../core/cidr.ts";
import { shellQuote } from "../../../core/controller/shell.ts";
import { releaseAdvice } from "../../../core/etcd/defects.ts";
import { pulumiCommand, toolCommand } from "../../../core/toolCommand.ts";
import type { CheckResult } from "../../preflight/checkResult.ts";
import { stackName } from "../goal/backend.ts";
import { canSee, isLeftOpen, isSetInFile } from "../goal/localProject.ts";
import type { Situation } from "./answers/situation.ts";
import { leftoverNotes, removeRestoreFrom } from "./leftovers.ts";
import type { Draft } from "./plan.ts";
import { pullRequestSteps } from "./pullRequestSteps.ts";

/** What `init` prints when it has finished. The commands after `Next:` can be pasted together. */
export function nextSteps(situation: Situation, draft: Draft, results: readonly CheckResult[]): string {
  const { stack, dir } = situation.local;
  const hasWarnings = results.some(({ status }) => status === "warning");
  const pullRequest = draft.pullRequest ?? settingsPullRequest(situation, draft);
  const { commands: own, choice = [] } = situation.hasResources
    ? { commands: forRunningStack(situation, draft) }
    : forNewStack(situation, draft);
  const commands = [
    ...(situation.facts.shell.isInProject ? [] : [`cd ${shellQuote(dir)}`]),
    ...own,
    ...(pullRequest?.commands ?? []),
  ];
  return [
    `\nThe stack ${stack} is ready.`,
    ...notesOf(situation, draft, hasWarnings),
    `Next:\n  ${commands.join(" &&\n  ")}`,
    ...choice,
    pullRequest ? `${pullRequest.last}\n` : "",
  ].join("\n");
}

/** A copy may have to replace a cluster that is down, so its commands stop before they would create an empty one. */
function forNewStack(
  situation: Situation,
  { newSettings, earlierBackups, beforeUp, afterUp }: Draft,
): { commands: string[]; choice?: string[] } {
  const { local, settings, copy } = situation;
  const target = { stack: stackName(situation) };
  const hasBackups = !!newSettings.backupBucket || isSetInFile(local, "backupBucket");
  // Unlike `pulumi up`, `restore` lets the controllers read the backup.
  const source = earlierBackups ? "latest" : settings.restoreFrom;
  // Without a value, Pulumi asks for one.
  const ranges = asksForRanges(situation) ? [configSet(situation, "apiServerSourceRanges")] : [];
  const prepare = [...sourceLines(situation), ...beforeUp, ...ranges];
  const create = [
    source ? toolCommand(`restore ${shellQuote(source)}`, target) : pulumiCommand("up", target),
    ...afterUp,
    settings.deletionProtection && canSee(local) && toolCommand("verify", target),
    hasBackups && !source && canSee(local) && toolCommand("restore latest --dry-run", target),
  ].filter((command) => command !== false);
  if (!copy || source) return { commands: [...prepare, ...create] };
  const choice = [
    "Then create the cluster in one of these ways:",
    `- From a backup of ${copy.from}, as in an outage: \`${toolCommand("restore gs://…", target)}\`. See docs/operate/disasters.md#the-region-is-down`,
    `- Empty: \`${create.join(" && ")}\``,
  ];
  return { commands: prepare, choice };
}

/** `init` changes no setting of a running stack, so it prints the commands that do. */
function forRunningStack(situation: Situation, draft: Draft): string[] {
  const { newSettings, afterUp, pullRequest } = draft;
  const { local } = situation;
  const target = { stack: stackName(situation) };
  const changes = Object.entries(canSee(local) ? newSettings : {})
    .filter(([name, value]) => value !== String(local.settings[name]))
    .map(([name, value]) => `${configSet(situation, name)} ${shellQuote(String(value))}`);
  const settingsSteps = [...sourceLines(situation), ...changes];
  if (goesThroughMain(situation, draft)) return settingsSteps;
  const deploy = Object.keys(newSettings).length > 0 ? [...settingsSteps, pulumiCommand("up", target)] : [];
  const commands = [...deploy, ...afterUp];
  return commands.length > 0 || pullRequest ? commands : [toolCommand("verify", target)];
}

/** A setting that was only deployed by hand would stop the workflows, or be reverted by them. The pull request of `--github` has the stack's file. */
function goesThroughMain(
  { hasResources, isInWorkflows }: Situation,
  { newSettings, pullRequest }: Draft,
): boolean {
  return hasResources && isInWorkflows && !pullRequest && Object.keys(newSettings).length > 0;
}

function settingsPullRequest(situation: Situation, draft: Draft): Draft["pullRequest"] {
  if (!goesThroughMain(situation, draft)) return undefined;
  const { local, alerts } = situation;
  const { commands, last } = pullRequestSteps({
    branch: `settings-${local.stack}`,
    title: `Set ${Object.keys(draft.newSettings).join(" and ")} for ${local.stack}`,
    // The change is in the program's code if that does not read the stack's file.
    commitFlags: canSee(local) ? ["--", shellQuote(`:(glob)**/Pulumi.${local.stack}.*`)] : ["--all"],
  });
  const lacksPolicies = alerts === "on" && "alerts" in draft.newSettings;
  const afterDeployment = [
    `Once the workflow up has deployed the merge${lacksPolicies ? " (its `verify` fails until the alert policies exist)" : ""}:`,
    `  ${draft.afterUp.join(" &&\n  ")}`,
  ];
  return { commands, last: [last, ...(draft.afterUp.length > 0 ? afterDeployment : [])].join("\n") };
}

function notesOf(situation: Situation, draft: Draft, hasWarnings: boolean): string[] {
  const { local, settings, hasResources } = situation;
  const { zones, earlierBackups, newSettings } = draft;
  const { etcdVersion } = newSettings;
  // The release of a deployed program that does not read the stack's file is not known here. `verify` finds it in the state.
  const version = etcdVersion ?? (local.settings.etcdVersion && settings.etcdVersion);
  const advice = !!version && releaseAdvice(String(version), settings.controllerCount);
  const args = programArguments(situation, draft);
  const startEmpty = [
    ...(isSetInFile(local, "restoreFrom") ? [removeRestoreFrom(situation)] : []),
    pulumiCommand("up", { stack: stackName(situation) }),
  ];
  return [
    hasWarnings && "Read the warnings above before you go on.",
    !canSee(local) && args && `Give EtcdCluster these arguments in your program: ${args}`,
    canSee(local) &&
      !zones &&
      !hasResources &&
      `No zones were chosen. Check \`zones\` in Pulumi.${local.stack}.yaml.`,
    ...draft.notes,
    ...leftoverNotes(situation, !!earlierBackups),
    advice && `Note: ${advice}`,
    earlierBackups &&
      `gs://${earlierBackups} has backups of this stack's earlier cluster, so the commands below create the new one from the newest of them. ` +
        `To start with an empty cluster, run \`${startEmpty.join(" && ")}\` instead of the restore. ` +
        "If the earlier cluster still runs, and only its state is gone, stop here: docs/operate/disasters.md#recover-the-state",
    !hasResources &&
      asksForRanges(situation) &&
      `\`pulumi config set\` asks for the address ranges from which your API servers will connect. Separate several with commas. The cluster's subnet is ${settings.subnetCidr}. ${adviceOnRanges(settings)} You can change the ranges later without a restart.`,
  ].filter((note): note is string => !!note);
}

/** Suggests the manual's range, unless the subnet is too small for it, or is an existing one where it may be in use. */
function adviceOnRanges({ subnetCidr, subnetwork }: Situation["settings"]): string {
  const subnet = parseCidr(subnetCidr);
  const range = subnet && !subnetwork && `${addressAt(subnet, 32)}/28`;
  return range && containsRange(subnetCidr, range)
    ? `If the API servers' VMs do not exist yet, enter ${range}, and give them fixed addresses in it. If they will run on the controllers, press Enter.`
    : "If you don't know the ranges yet, or the API servers will run on the controllers, press Enter.";
}

function programArguments({ settings, hasResources }: Situation, { zones, newSettings }: Draft): string {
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

/** An empty line counts as an answer, as when the API servers run on the controllers. A copy's subnet may still change. */
function asksForRanges(situation: Situation): boolean {
  return !situation.copy && isLeftOpen(situation, "apiServerSourceRanges");
}

/** The tool applies an env file by itself only if the stack's file names the project, which `init` sets only for a new stack. */
function sourceLines({ local, hasResources, facts, copy }: Situation): string[] {
  const namesProject = !hasResources || local.provider.project !== undefined;
  // A copy's `Next:` may have no other command.
  return namesProject && facts.shell.hasStackEnvironment && !copy
    ? []
    : [`source ./Pulumi.${local.stack}.env`];
}

function configSet(situation: Situation, name: string): string {
  return `pulumi config set --stack ${shellQuote(stackName(situation))} ${situation.local.name}:${name}`;
}
