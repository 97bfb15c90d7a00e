import { REPORTER_ROLE } from "../alerts/reports.ts";
import { WRITER_ROLE } from "../etcd/backup.ts";
import { isInBucket } from "../etcd/releases.ts";
import { ownAccountId } from "../plan/vmShape.ts";
import type { Settings } from "./index.ts";
import { text } from "./kinds.ts";
import type { Loss } from "./losses.ts";

/** The `serviceAccountEmail` setting. The account also depends on `namePrefix` and the project, which cannot change. */
export const VM_ACCOUNT = text({
  default: "",
  description:
    "An existing service account for the VMs. By default, the program creates one that has no roles.",
  effect: "vms",
  takesAway: lostGrants,
  output: "planned",
  // IAM policies put this prefix before an account.
  normalize: (email) => email.replace(/^serviceAccount:/i, ""),
  pattern: [/^([^@\s]+@[^@\s]+\.gserviceaccount\.com)?$/, "write NAME@PROJECT.iam.gserviceaccount.com"],
});

/** Grants stay with the old account, and the program cannot see whether the new one has those that the settings need. */
function lostGrants(was: string, now: string, all: Settings): Loss | undefined {
  if (was === now) return undefined;
  const { backupBucket, alerts, etcdDownloadBaseUrl, osLoginServiceAccount, namePrefix } = all;
  const account = now || `the account ${ownAccountId(namePrefix)}, which this run creates,`;
  const grants = [
    backupBucket && `${account} needs ${WRITER_ROLE} on gs://${backupBucket}, or every backup fails`,
    alerts &&
      `${account} needs ${REPORTER_ROLE} on the project, which init grants, or the alerts report the cluster as down`,
    isInBucket(etcdDownloadBaseUrl) &&
      `${account} needs roles/storage.objectViewer on gs://${new URL(etcdDownloadBaseUrl).host}, or the VMs cannot download etcd`,
    // The program grants this role itself on the account that it creates.
    osLoginServiceAccount &&
      now &&
      `${osLoginServiceAccount} needs roles/iam.serviceAccountUser on ${now}, or it cannot log in`,
  ].filter(Boolean);
  if (grants.length === 0) return undefined;
  return { summary: "changes the VMs' service account", detail: grants.join("; ") };
}
