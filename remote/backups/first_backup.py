"""
Makes a backup at the end of a `pulumi up` if none is known yet with this bucket and this service account, so that a wrong
bucket or a missing grant is noticed at once. It also makes one after a restore, because the latest backup would otherwise
be of the data that the restore has discarded.
"""

from backups.restore_records import JUST_RESTORED
from backups.status import AFTER_RESTORE, SERVICE_NAME, has_backed_up_as, has_good_backup, is_running, last_failure
from backups.status import record_current_account, record_planned_stop
from errors import Refusal, Unknown
from host.files import clear, put_file
from host.log import log
from host.paths import BUCKET_RECORD
from host.process import run
from host.storage import service_account
from host.warn import warn

# The membership phase as a whole has 600 s.
WAIT_S = 300
# Clients stay down until the `up` of a restore exits, so it does not wait for the backup of a large database.
WAIT_AFTER_RESTORE_S = 10


def make_first_backup(name: str) -> None:
    """Never fails the phase: the cluster is fine without a backup."""
    try:
        is_restored = JUST_RESTORED.exists()
        clear(JUST_RESTORED)
        if not BUCKET_RECORD.exists():
            return
        if is_restored:
            put_file(AFTER_RESTORE, "")
        bucket, account = BUCKET_RECORD.read_text(), service_account()
        record_current_account(account)
        if not is_tested(bucket, account):
            try_bucket(name, bucket, account, WAIT_AFTER_RESTORE_S if is_restored else WAIT_S)
        elif is_restored:
            log("starting a backup of the restored data")
            restart_backup("--no-block")
    except (Refusal, Unknown, OSError) as error:
        warn(f"could not check whether backups work: {error}. Run 'npx --no etcd-on-gce verify'")


def restart_backup(*flags: str, timeout_s: float = 30) -> None:
    """`start` would only wait for a backup that is still running, which may be of the previous bucket or data."""
    if is_running():
        record_planned_stop()
    run("systemctl", "restart", *flags, SERVICE_NAME, timeout_s=timeout_s)


def is_tested(bucket: str, account: str) -> bool:
    return has_good_backup(bucket) and has_backed_up_as(account)


def try_bucket(name: str, bucket: str, account: str, wait_s: int) -> None:
    by_whom = " by the VMs' new service account" if has_good_backup(bucket) else ""
    log(f"making the first backup to gs://{bucket}{by_whom}")
    restart_backup(timeout_s=wait_s)
    subject = f'backupBucket: the first backup to "{bucket}"{by_whom}'
    if is_tested(bucket, account):
        log("the first backup succeeded")
    elif is_running():
        warn(f"{subject} is still running. 'npx --no etcd-on-gce verify' shows its result")
    else:
        retry = f"npx --no etcd-on-gce ssh {name} sudo systemctl start etcd-backup"
        fix = f"etcd is not affected. Fix the cause, then run '{retry}': docs/operate/backup.md#when-a-backup-fails"
        warn(f"{subject} failed: {last_failure() or 'it did not run'}. {fix}")
