/** What changing a setting does to a running cluster. Both docs/operate/settings.md and the preview print these. */
export const EFFECTS = {
  restart: "rolling restart",
  flags: "rolling restart: [settings.md](settings.md#tune-etcd)",
  build: "rolling restart, if the checksum belongs to a different build",
  upgrade: "rolling restart, with extra checks: [upgrade.md](upgrade.md)",
  trust: "rolling restart: [certificates.md](certificates.md#rotate-the-ca)",
  ownCa:
    "a new generation is added through a CA rotation; replacing one that is in use is refused: [certificates.md](certificates.md#use-your-own-ca)",
  ownCaKey: "no effect by itself",
  signer:
    "this CA reissues every certificate with a new key, without a restart. The API servers need their new certificates and keys: [certificates.md](certificates.md#rotate-the-ca)",
  leaves:
    "every certificate is replaced, [without a restart](certificates.md#renew-certificates); existing CAs do not change",
  memberNames: "the members' certificates are replaced, without a restart",
  clients: "only the `kubernetes` certificate in the outputs is replaced",
  nextCa: "no effect until the next CA is created",
  firewall: "the firewall rules change immediately",
  metrics:
    "turning metrics on or off causes a rolling restart; editing the ranges does not: [monitoring.md](monitoring.md)",
  inPlace: "updated in place, without a restart",
  grow: "a larger size grows the disks in place, without a restart. A smaller size replaces them and deletes their data, which needs `acceptDataLoss`: [replace-member.md](replace-member.md#smaller-or-other-data-disks)",
  vms: "VMs are stopped or replaced one at a time: [replace-member.md](replace-member.md#another-image-or-machine-type)",
  backups:
    "turning backups on or off stops and starts the VMs one at a time; switching buckets does not: [backup.md](backup.md)",
  schedule: "the backup schedule changes, without a restart: [backup.md](backup.md#how-often)",
  reports: "the reports start or stop, without a restart: [monitoring.md](monitoring.md#alerts-by-email)",
  download:
    "no restart, except that switching to or from `gs://` stops and starts the VMs one at a time if there is no backup bucket: [networks-and-ssh.md](networks-and-ssh.md#run-without-internet-access)",
  restore:
    "a new backup replaces all data, and etcd must be stopped and disabled first: [restore.md](restore.md#restore-by-pull-request). Removing the setting changes no data",
  members:
    "members join or leave one at a time: [replace-member.md](replace-member.md#add-or-remove-members)",
  reach:
    "no restart; switching to or from `external` adds or removes public addresses: [networks-and-ssh.md](networks-and-ssh.md#ssh-access)",
  login:
    "the VMs switch to the new SSH user one at a time, without a restart: [networks-and-ssh.md](networks-and-ssh.md#os-login)",
  output: "only the outputs change",
  phases: "every member is checked, without a restart",
  disks:
    "data disks are replaced and their data is deleted, which needs `acceptDataLoss`: [replace-member.md](replace-member.md#smaller-or-other-data-disks)",
  consent: "no effect by itself: [replace-member.md](replace-member.md#smaller-or-other-data-disks)",
  subnet:
    "the range can grow without a restart if the controllers keep their addresses. Any other change is refused: create a new stack and [restore a backup there](restore.md#restore-to-another-stack-or-an-older-version)",
  fixed:
    "refused, because it would replace all VMs at once. Create a new stack and [restore a backup there](restore.md#restore-to-another-stack-or-an-older-version)",
} as const;

export type Effect = keyof typeof EFFECTS;

/** The effect as plain text for a terminal, with each link to a page replaced by the page's path. */
export function effectText(effect: Effect): string {
  return EFFECTS[effect].replace(/\[([^\]]*)\]\(([^)#]*)[^)]*\)/g, (_, label: string, page: string) =>
    label === page ? `docs/operate/${page}` : label,
  );
}
