/** How to recover a deleted bucket, or deleted backups. */
export const UNDELETE_DOCS = "docs/operate/backup.md#recover-deleted-backups";
