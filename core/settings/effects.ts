/** What the change of a setting does to a running cluster, as docs/operate/settings.md and the plan say it. */
export const EFFECTS = {
  restart: "members restart, one after the other",
  build: "members restart, one after the other, if it belongs to another build",
  upgrade: "members restart, one after the other, with more checks: [upgrade.md](upgrade.md)",
  trust: "members restart, one after the other: [rotate-ca.md](rotate-ca.md)",
  signer: "this CA signs every certificate, and no member restarts: [rotate-ca.md](rotate-ca.md)",
  leaves:
    "every certificate is replaced, [without a restart](renew-certificates.md); existing CAs stay as they are",
  clients: "only the `kubernetes` certificate in the outputs is replaced",
  nextCa: "nothing until you make the next CA",
  firewall: "the firewall rules change at once",
  metrics:
    "when the first range comes or the last one goes, members restart, one after the other; another range restarts nobody: [monitoring.md](monitoring.md)",
  inPlace: "the VMs and disks are updated in place; nothing restarts",
  grow: "larger only: the file systems grow in place, and nothing restarts",
  vms: "VMs stop or are replaced, one after the other: [replace-member.md](replace-member.md#another-image-or-machine-type)",
  backups:
    "when backups begin or end, VMs stop and start, one after the other; another bucket stops nothing: [backup.md](backup.md)",
  restore:
    "a new backup replaces all data, and etcd must be off: [restore.md](restore.md). Removing the setting changes no data",
  members: "members join or leave, one after the other: [grow-and-shrink.md](grow-and-shrink.md)",
  reach:
    "nothing restarts; to or from `external` the VMs get or lose public addresses: [environments.md](environments.md#the-way-to-the-controllers)",
  output: "only the outputs change",
  phases: "every member is checked, and nothing restarts",
  disks:
    "data disks are replaced and their data deleted, if `acceptDataLoss` allows it: [replace-member.md](replace-member.md#smaller-or-other-data-disks)",
  consent: "nothing by itself: [replace-member.md](replace-member.md#smaller-or-other-data-disks)",
  subnet:
    "a larger range around the same addresses: nothing restarts. Any other is refused: make a new stack, and [restore a backup there](restore.md)",
  fixed:
    "refused, since it would replace all VMs at once. Make a new stack, and [restore a backup there](restore.md)",
} as const;

export type Effect = keyof typeof EFFECTS;

/** The text without links: a page is named by its path. */
export function effectText(effect: Effect): string {
  return EFFECTS[effect].replace(/\[([^\]]*)\]\(([^)#]*)[^)]*\)/g, (_, label: string, page: string) =>
    label === page ? `docs/operate/${page}` : label,
  );
}
