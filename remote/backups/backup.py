"""
Regular backups to a bucket. Each snapshot is restored on this node as a test before it is uploaded. A systemd timer runs
them, and etcd depends on none of it.
"""

import json
import os
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

from backups.status import AFTER_RESTORE, LAST_FAILURE, LAST_GOOD, LAST_GOOD_ACCOUNT, SERVICE_NAME, TIMER_NAME
from backups.status import claim_backup_after_restore, record_end, record_failure, record_new_bucket, record_start
from backups.status import record_success
from backups.throttle import THROTTLE_FROM_MIB, continue_throttled
from cluster.blockers import self_is_healthy
from cluster.disk_space import require_scratch_space
from cluster.etcd import LOCAL, running_version
from cluster.origin import upload_with_marker
from cluster.quota import MIB, database_size
from cluster.snapshot import fetch_snapshot
from cluster.snapshot_file import restore_snapshot
from errors import Refusal
from host.clock import stamp
from host.files import clear, put_file
from host.log import log
from host.paths import BUCKET_RECORD, LIB, SCRATCH, UNITS
from host.process import run_or_refuse
from host.storage import service_account
from inputs import Backup, Converge

SERVICE = UNITS / SERVICE_NAME
TIMER = SERVICE.with_name(TIMER_NAME)
RETRY_SERVICE = SERVICE.with_name("etcd-backup-retry.service")
RETRY_TIMER = RETRY_SERVICE.with_suffix(".timer")
# The minute of each hour at which a backup starts, whatever the interval.
START_MINUTE = 17

# Restart=on-failure would be shorter, but `systemctl start` hangs silently while a unit waits for its restart.
RETRY_SERVICE_TEXT = f"""[Unit]
Description=Retry a failed etcd backup
ConditionPathExists={LAST_FAILURE}
[Service]
Type=oneshot
ExecStart=systemctl start --no-block {SERVICE_NAME}
"""
RETRY_TIMER_TEXT = f"""[Unit]
Description=Retry a failed etcd backup twice an hour
PartOf={TIMER_NAME}
[Timer]
OnCalendar=*-*-* *:27,47 UTC
"""


def schedule_backups(declared: Converge) -> None:
    """Installs or removes the timer. The members take turns, one per interval."""
    if declared.bucket:
        names = list(declared.peer_urls)
        put_file(SERVICE, service(declared))
        put_file(TIMER, timer(turns(names.index(declared.name), len(names), int(declared.interval))))
        put_file(RETRY_SERVICE, RETRY_SERVICE_TEXT)
        put_file(RETRY_TIMER, RETRY_TIMER_TEXT)
        if not BUCKET_RECORD.exists() or BUCKET_RECORD.read_text() != declared.bucket:
            record_new_bucket()
            put_file(BUCKET_RECORD, declared.bucket)
        # This also reloads the units, and starts the retry timer if the main one was already running.
        run_or_refuse("systemctl", "enable", "--quiet", "--now", TIMER.name)
    else:
        if TIMER.exists():
            run_or_refuse("systemctl", "disable", "--quiet", "--now", TIMER.name)
        # A backup that was running when the timer was removed may have left records since.
        records = (BUCKET_RECORD, LAST_GOOD, LAST_GOOD_ACCOUNT, LAST_FAILURE)
        for file in (*records, RETRY_TIMER, RETRY_SERVICE, SERVICE, TIMER):
            clear(file)


def service(declared: Converge) -> str:
    """With PrivateTmp, systemd deletes the snapshot even if the backup is killed."""
    document = json.dumps({"name": declared.name, "bucket": declared.bucket})
    return f"""[Unit]
Description=etcd backup to Cloud Storage
After=etcd.service
StartLimitIntervalSec=0
[Service]
Type=oneshot
ExecStart={sys.executable} {LIB} backup '{document}'
ExecStopPost=-{sys.executable} {LIB} backup-ended '{document}'
TimeoutStartSec=50min
PrivateTmp=yes
ProtectSystem=strict
ReadWritePaths={BUCKET_RECORD.parent}
ProtectHome=yes
NoNewPrivileges=yes
Nice=10
"""


def turns(index: int, member_count: int, interval_minutes: int) -> list[str]:
    """
    Returns the times of day at which a member backs up, as systemd writes them: `1/3:17` is 01:17, 04:17 and so on.

    The day's backups go to the members in rotation. The number of members is odd, and an hour has 1, 2 or 4 backups, so
    each of those minutes returns to the same member every `member_count` hours.
    """
    minutes = range(START_MINUTE % interval_minutes, 60, interval_minutes)
    return [
        f"{hour}/{member_count}:{minute:02}"
        for hour in range(member_count)
        for place, minute in enumerate(minutes)
        if (hour * len(minutes) + place) % member_count == index
    ]


def timer(times: list[str]) -> str:
    calendar = "\n".join(f"OnCalendar=*-*-* {time} UTC" for time in times)
    return f"""[Unit]
Description=etcd backup in the hours that are this member's
Wants={RETRY_TIMER.name}
[Timer]
{calendar}
Persistent=yes
[Install]
WantedBy=timers.target
"""


def backup(node: Backup) -> None:
    record_start()
    follows_restore = claim_backup_after_restore()
    try:
        account = service_account()
        address = save_and_upload(node)
    except Exception as error:
        # A full disk must not replace the real error.
        with suppress(OSError):
            # An empty reason means a planned stop, and some errors, such as MemoryError, have no text.
            record_failure(str(error) or repr(error))
        raise
    if follows_restore:
        put_file(AFTER_RESTORE, address)
    record_success(address, account)
    log(f"saved {address}")


def backup_ended(_: Backup) -> None:
    record_end(os.environ.get("SERVICE_RESULT", "nothing"))


def save_and_upload(node: Backup) -> str:
    """Returns the backup's address."""
    version = running_version(LOCAL)
    if not version or not self_is_healthy():
        raise Refusal("SELF_UNHEALTHY", "this member has no quorum, so its data may be stale; no backup was made")
    size_mib = database_size(LOCAL) // MIB + 1
    require_scratch_space("a backup", 2 * size_mib)
    with tempfile.TemporaryDirectory(prefix="etcd-backup-", dir=SCRATCH) as scratch:
        if size_mib >= THROTTLE_FROM_MIB:
            continue_throttled(Path(scratch))
        file = Path(scratch) / f"{stamp()}-{node.name}-{version}.db"
        if not fetch_snapshot(LOCAL, file):
            fix = "if the journal says 'permission denied', see docs/operate/repairs.md#authentication"
            raise Refusal("SNAPSHOT_FAILED", "etcd did not return a snapshot, so no backup was made", fix)
        log("restoring the snapshot as a test")
        if not restore_snapshot(version, file, Path(scratch) / "trial"):
            raise Refusal("BACKUP_DAMAGED", "the snapshot cannot be restored, and was not uploaded", "see the journal")
        address = f"gs://{node.bucket}/{file.name}"
        log("uploading the snapshot")
        upload_with_marker(file, address)
    return address
