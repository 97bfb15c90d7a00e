import { shellQuote } from "../../../../core/controller/shell.ts";
import { isInBucket } from "../../../../core/etcd/releases.ts";
import { CA_SETTINGS } from "../../../../core/settings/copies.ts";
import { SETTINGS } from "../../../../core/settings/index.ts";
import { type CheckResult, problem, warning } from "../../../preflight/checkResult.ts";
import { exportsOf } from "../../../stack/envFile.ts";
import { stackName } from "../../goal/backend.ts";
import { type ConfigPath, settingIn } from "../../goal/copiedFile.ts";
import type { Copy } from "../../goal/copy.ts";
import { canSee, type LocalProject } from "../../goal/localProject.ts";
import type { Action } from "../action.ts";
import type { Situation } from "../answers/situation.ts";
import type { Part } from "../part.ts";
import { envFileFor } from "./envFile.ts";

const CHECK = "Copied settings";

/** The step that writes the new stack's file, for the report and for a dry run. */
export function copyActions({ from, path, file }: Copy): Action[] {
  if (!file) return [];
  const command = `printf '%s' ${shellQuote(file.text)} >${shellQuote(path)}`;
  return [{ title: `Write ${path} with the settings of ${from}`, command }];
}

/** How the new stack's file differs from the old one's. */
export function describeCopy(local: LocalProject, { from, file, missingSecrets }: Copy): string[] {
  const { dropped = [], namePrefix } = file ?? {};
  const names = dropped.map((key) => settingIn(local, key));
  const prefix = canSee(local)
    ? `It has namePrefix ${namePrefix}`
    : `Your program has to give it a namePrefix, such as ${namePrefix}`;
  return [
    names.length > 0 && `It leaves out what belongs to the cluster of ${from}: ${names.join(", ")}.`,
    names.some((name) => name in CA_SETTINGS) &&
      `It generates a CA of its own, so that its certificates give no access to ${from}.`,
    names.includes("osLoginServiceAccount") && "To use OS Login here too, add --os-login.",
    namePrefix && `${prefix}, because another stack is in the same project.`,
    missingSecrets.length > 0 &&
      `It leaves out these secrets, which you have to set again: ${missingSecrets.map(pathText).join(", ")}.`,
  ].filter((line): line is string => !!line);
}

/** Checks every new stack, because a copy may have been made by hand, or by an earlier run. */
export function checkOtherProjects({ local, project, settings, hasResources }: Situation): CheckResult[] {
  return (["subnetwork", "diskKmsKey"] as const).flatMap((name) => {
    const home = settings[name].split("/")[1];
    const other = Object.entries(local.otherStacks).find(
      ([, files]) => files.value?.provider.project === home,
    );
    if (hasResources || !home || home === project || !other) return [];
    const detail = `${name} is in ${home}, the project of ${other[0]}, so this stack's people and accounts would need roles there`;
    return problem(
      CHECK,
      detail,
      `change it in Pulumi.${local.stack}.yaml. To share it on purpose, add --force`,
    );
  });
}

/** What a copy still lacks before its first `pulumi up`. */
export function planCopy(situation: Situation): Part {
  const { copy, local, settings, hasResources } = situation;
  if (!copy || hasResources) return {};
  const { from, old, missingSecrets } = copy;
  const own = exportsOf(envFileFor(situation));
  const variables = Object.keys(exportsOf(old.envFile)).filter(
    (name) => !(name in own) && !name.startsWith("PULUMI_"),
  );
  const sharesAddresses =
    !!settings.subnetwork &&
    settings.subnetwork === SETTINGS.subnetwork.read(old.settings.subnetwork) &&
    settings.subnetCidr === (old.settings.subnetCidr ?? SETTINGS.subnetCidr.default);
  return {
    results: [
      sharesAddresses &&
        warning(
          CHECK,
          `the controllers would get the same addresses as those of ${from}, in the same subnet`,
          "unless that cluster is gone, set subnetCidr to a free range of the subnet",
        ),
      isInBucket(settings.etcdDownloadBaseUrl) &&
        warning(
          CHECK,
          `the new controllers' account may be unable to download etcd from ${settings.etcdDownloadBaseUrl}`,
          "give it roles/storage.objectViewer on that bucket: docs/operate/networks-and-ssh.md#run-without-internet-access",
        ),
    ].filter((result) => result !== false),
    notes: [
      variables.length > 0 &&
        `Pulumi.${from}.env also exports ${variables.join(", ")}. Add what this stack needs to Pulumi.${local.stack}.env.`,
      missingSecrets.length > 0 &&
        `The commands below set the secrets of ${from} again. Each asks for its value.`,
    ].filter((note) => note !== false),
    beforeUp: missingSecrets.map((path) => setSecret(situation, path)),
  };
}

function setSecret(situation: Situation, path: ConfigPath): string {
  const flags = `--stack ${shellQuote(stackName(situation))} --secret${path.length > 1 ? " --path" : ""}`;
  return `pulumi config set ${flags} ${shellQuote(pathText(path))}`;
}

/** The path as `pulumi config --path` reads it. */
function pathText([key, ...below]: ConfigPath): string {
  return (
    key + below.map((name) => (/^[\w-]+$/.test(name) ? `.${name}` : `[${JSON.stringify(name)}]`)).join("")
  );
}
