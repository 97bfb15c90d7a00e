import { includesBackup } from "../../core/etcd/backup.ts";
import { toolCommand } from "../../core/toolCommand.ts";
import { bucketOf } from "../backups/storage.ts";
import { type Reached, reached, serving, survey, whyNotServing } from "../members/survey.ts";
import { out, progress, withProgress } from "../terminal.ts";
import { claimControllers, endRestore } from "./claim.ts";
import type { RestoreContext } from "./context.ts";
import { describeNextSteps } from "./describe.ts";
import { ReadAccess } from "./readAccess.ts";
import { lastRestoredOn, newestMarker, restoredAfter } from "./stage.ts";

const AUTHENTICATION =
  "etcd's authentication is on in the restored data. Check that the user etcd-member has the role root, and that the " +
  "API servers' user, kube-apiserver-etcd-client or kubernetes, can read and write: docs/operate/repairs.md#authentication";

/** The steps after `pulumi up`. The marker stays until the cluster has served a read and a write. */
export async function finishRestore(
  address: string,
  access: ReadAccess,
  context: RestoreContext,
): Promise<void> {
  // The run may have created VMs.
  const members = reached(await survey(context.stack.facts().controllers));
  const marker = newestMarker(members);
  if (marker && marker.backup !== address)
    throw new Error(
      `someone has begun to restore ${marker.source} in the meantime: see \`${toolCommand("status", context.options)}\``,
    );
  await access.release();
  if (members.some((member) => !includesBackup([lastRestoredOn(member)], address)))
    throw new Error(
      `${address} was not restored, because it had been restored onto these disks before. ` +
        "The members run on their own data. To restore it once more, add --again.",
    );
  const claim = await claimControllers(members);
  await requireUsable(address, members, context);
  await endRestore(claim);
  out(describeNextSteps(address, members, context));
}

/** Answers a request to restore a backup that the cluster has started on before. It succeeds only for the last one. */
export async function reportRestored(address: string, context: RestoreContext): Promise<void> {
  const later = restoredAfter(address, context);
  if (later)
    throw new Error(
      `nothing was changed: ${address} has already been restored, and ${later} has replaced it since. ` +
        "To restore it once more, add --again.",
    );
  const list = toolCommand(`backup list --bucket ${bucketOf(address)}`, context.options);
  const text =
    `${address} has already been restored, so no data was changed. To restore it once more, add --again.\n` +
    `A backup from before that restore may have newer data. \`${list}\` shows the backups, and you can restore one by its address.`;
  if (serving(context.members).length === 0)
    throw new Error(
      [
        ...whyNotServing(context.members),
        `Run \`${toolCommand("status", context.options)}\` for details.`,
        text,
      ].join("\n"),
    );
  // A restore onto new controllers leaves no marker, so it may have been killed before it revoked its access. That cannot
  // be told from a grant of the user's own, so this only points it out.
  if (context.restore.stage === "none") await new ReadAccess(address, context).release();
  await requireUsable(address, reached(context.members), context);
  out(`${text}\n`);
}

async function requireUsable(
  address: string,
  members: readonly Reached[],
  { options }: RestoreContext,
): Promise<void> {
  const controller = (serving(members)[0] ?? members[0])?.controller;
  const check = controller?.ask("check-access") ?? Promise.reject(new Error("no controller answered"));
  const { failure, hasAuthentication } = await withProgress("Reading and writing a key", check).catch(
    (error: Error) => ({ failure: `this could not be checked: ${error.message}`, hasAuthentication: null }),
  );
  if (!failure) return hasAuthentication ? progress(`warning: ${AUTHENTICATION}`) : undefined;
  throw new Error(
    [
      `the members have the data of ${address}, but clients may be unable to use the cluster: ${failure}`,
      hasAuthentication ? AUTHENTICATION : `See \`${toolCommand("status", options)}\`.`,
      // A backup follows every restore, so `latest` could start a second restore.
      `When that is fixed, run the command again, with ${address} as its source. It replaces no data.`,
    ].join("\n"),
  );
}
