// The program declares the VMs' service account only while `serviceAccountEmail` is empty. So a run that sets it
// deletes that account at its end, even if the settings still name it.

import { controllersOf } from "../etcd/topology.ts";
import type { Settings } from "../settings/index.ts";
import type { Observed } from "./observed.ts";
import { isFingerprintOf, ownAccountId } from "./vmShape.ts";

const ACCOUNT_SETTINGS = ["serviceAccountEmail", "osLoginServiceAccount"] as const;

export const DELETED_ACCOUNT_GUIDE = "docs/operate/troubleshooting.md#the-vms-account-was-deleted";

/** The refusal for an account that is in Pulumi's state, but no longer in Google Cloud. */
export function deletedAccountProblem(email: string, uniqueId: string): string {
  return (
    `the VMs' service account ${email} does not exist any more, so a VM that is stopped or deleted could not come back; no VM was touched. ` +
    `Within 30 days of its deletion, \`gcloud iam service-accounts undelete ${uniqueId}\` restores it with its roles. ` +
    `Otherwise, \`pulumi up --refresh\` creates a new account with that name: ${DELETED_ACCOUNT_GUIDE}`
  );
}

/** Refuses settings that name the account which this run would delete. */
export function ownAccountProblem(observed: Observed, settings: Settings): string {
  if (!settings.serviceAccountEmail || !hasCreatedAccount(observed, settings)) return "";
  const email = ownAccountEmail(observed, settings);
  const name = ACCOUNT_SETTINGS.find((setting) => settings[setting].toLowerCase() === email);
  if (!name) return "";
  return (
    `${name}: got ${JSON.stringify(settings[name])}, but this stack has created that account, and this run would delete it, ` +
    "because serviceAccountEmail is set; remove serviceAccountEmail to keep the account, or name one that you have created yourself. " +
    "If you have taken the account out of this stack, run `pulumi up` with another account first, and then name this one again"
  );
}

/**
 * A program cannot read Pulumi's state, so this goes by the last run's settings. A run that failed has recorded none, but
 * its VMs' fingerprints show that it named no account.
 */
function hasCreatedAccount({ last, controllers }: Observed, settings: Settings): boolean {
  if (last?.settings.serviceAccountEmail === "") return true;
  const withOwnAccount = { ...settings, serviceAccountEmail: "" };
  return controllersOf(settings).some((controller) =>
    isFingerprintOf(controllers[controller.name]?.vm?.fingerprint, withOwnAccount, controller),
  );
}

function ownAccountEmail({ last, controllers }: Observed, { namePrefix }: Settings): string {
  const project = last?.project ?? Object.values(controllers).find(({ vm }) => vm)?.vm?.project ?? "";
  // In an account's address, the project `example.com:name` is written `name.example.com`.
  const domain = project.split(":").reverse().join(".");
  return `${ownAccountId(namePrefix)}@${domain}.iam.gserviceaccount.com`;
}
