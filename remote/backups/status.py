"""Records how this member's backups went, and reads that record for `status` and `verify`."""

import os
import re
from contextlib import suppress

from cluster.disk_space import SPARE_MIB
from errors import Refusal
from host import clock
from host.files import clear, free_mib, write_file
from host.paths import BUCKET_RECORD, SCRATCH
from host.process import run
from host.systemd import is_shutting_down, unit_state

SERVICE_NAME = "etcd-backup.service"
TIMER_NAME = "etcd-backup.timer"
# Holds the address of the last good backup, and is empty until there is one in the current bucket.
LAST_GOOD = BUCKET_RECORD.with_name("last-good-backup")
# Holds the VM's service account at the last good backup, and is empty from a change of account until the next good one.
LAST_GOOD_ACCOUNT = BUCKET_RECORD.with_name("backup-account")
# Holds the reason why the last backup failed. It is written before a backup starts, so a killed one leaves it too.
# It is empty if a backup was stopped on purpose, which is no failure but still needs a retry.
LAST_FAILURE = BUCKET_RECORD.with_name("last-backup-failure")
# Holds the address of the backup that followed the last restore. It is empty from the restore until that backup starts.
AFTER_RESTORE = BUCKET_RECORD.with_name("backup-after-restore")
# What LAST_FAILURE holds while a backup runs that follows no failure. It is a failure only once that backup has gone.
UNFINISHED = "it was interrupted"
# Replaces that text, so that the failure still counts while the retry runs.
NEVER_FINISHED = "it did not finish"


def record_new_bucket() -> None:
    write_file(LAST_GOOD, "")
    clear(LAST_FAILURE)


def record_start() -> None:
    """Keeps the reason for an earlier failure until the retry has a result."""
    if not recorded_failure():
        write_file(LAST_FAILURE, UNFINISHED)
    elif recorded_failure() == UNFINISHED:
        # After a power loss, `record_end` has not run.
        record_failure(NEVER_FINISHED)


def record_end(result: str) -> None:
    """Runs after every backup, including one that was killed or has timed out. `result` is systemd's word for how it ended."""
    if recorded_failure() != UNFINISHED:
        return
    if is_shutting_down():
        record_planned_stop()
    else:
        record_failure(f"{NEVER_FINISHED}: systemd reports {result}")


def record_planned_stop() -> None:
    """Keeps the running backup from counting as failed. An earlier failure still counts."""
    if recorded_failure() == UNFINISHED:
        write_file(LAST_FAILURE, "")


def recorded_failure() -> str:
    try:
        return LAST_FAILURE.read_text()
    except FileNotFoundError:
        return ""


def record_failure(reason: str) -> None:
    write_file(LAST_FAILURE, reason)


def record_success(address: str, account: str) -> None:
    write_file(LAST_GOOD, address)
    write_file(LAST_GOOD_ACCOUNT, account)
    # If backupBucket was removed during the backup, a new file would make backups count as set up again.
    with suppress(FileNotFoundError):
        os.utime(BUCKET_RECORD)
    clear(LAST_FAILURE)


def record_current_account(account: str) -> None:
    """
    Formats before f8d4cd7d record no account, so their last good backup is taken to be this account's.

    Clears the record when the account has changed, so that a revert is tested too. Pulumi deletes its own account when
    the VMs get another one, and an account that is created again with the same address has none of the old one's grants.
    """
    if not LAST_GOOD_ACCOUNT.exists():
        write_file(LAST_GOOD_ACCOUNT, account)
    elif not has_backed_up_as(account):
        write_file(LAST_GOOD_ACCOUNT, "")


def has_backed_up_as(account: str) -> bool:
    return LAST_GOOD_ACCOUNT.read_text() == account


def claim_backup_after_restore() -> bool:
    """True once after each restore. If that backup fails, a later one may have writes that the restored data lacks."""
    is_due = AFTER_RESTORE.exists() and not backup_after_restore()
    if is_due:
        clear(AFTER_RESTORE)
    return is_due


def backup_after_restore() -> str:
    return AFTER_RESTORE.read_text() if AFTER_RESTORE.exists() else ""


def last_good_backup(bucket: str) -> str:
    """Returns the address of this member's last good backup in the bucket, or an empty string."""
    if LAST_GOOD.exists():
        address = LAST_GOOD.read_text()
        return address if address.startswith(f"gs://{bucket}/") else ""
    # Format b4a7ead records a good backup only in the journal.
    journal = run("journalctl", "--unit", SERVICE_NAME, "--reverse", "--no-pager", "--output", "cat").output
    saved = re.search(rf"saved (gs://{re.escape(bucket)}/\S*)", journal)
    return saved[1] if saved else ""


def has_good_backup(bucket: str) -> bool:
    return last_good_backup(bucket) != ""


def seconds_since_backup() -> int:
    """Without abs(), a timestamp from a clock that was ahead would make the backup look recent forever."""
    return int(abs(clock.now() - BUCKET_RECORD.stat().st_mtime))


def is_running() -> bool:
    return unit_state(SERVICE_NAME).get("SubState") == "start"


def last_failure() -> str:
    """Returns why the last backup failed, or an empty string if it did not."""
    try:
        reason = LAST_FAILURE.read_text()
    except FileNotFoundError:
        return unrecorded_failure()
    # The second look at the file covers a backup that succeeded between the first one and the call to systemd.
    return "" if reason == UNFINISHED and (is_running() or not LAST_FAILURE.exists()) else reason


def unrecorded_failure() -> str:
    """A backup that could not even write its record has still failed in systemd."""
    result = unit_state(SERVICE_NAME).get("Result", "success")
    if result == "success":
        return ""
    if free_mib(SCRATCH) < SPARE_MIB:
        what = "the boot disk is out of space or inodes"
        return str(Refusal("BOOT_DISK_FULL", what, "free some space or raise bootDiskSizeGb"))
    return f"systemd reports {result}"
