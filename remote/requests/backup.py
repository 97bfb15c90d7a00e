"""How the command-line tool makes a backup on a controller, or copies a member's data from it."""

import sys
from pathlib import Path

import answers
from backups.database_copy import TornCopyError, copy_database, has_room_for_local_copy, local_copy
from backups.status import SERVICE_NAME, is_running, last_failure, last_good_backup
from cluster.disk_space import require_scratch_space
from cluster.etcd import LOCAL, status
from cluster.quota import MIB, database_size
from cluster.snapshot import fetch_snapshot
from errors import Refusal
from host import clock
from host.clock import wait_until
from host.disk import require_data_disk
from host.paths import BUCKET_RECORD, DATABASE
from host.process import run
from host.scratch import scratch_directory
from host.systemd import is_down
from inputs import Declared

# The backup's unit gives up after 50 minutes.
BACKUP_TIMEOUT_S = 3100
# Long enough for a second try, because a busy member can miss one.
PROBE_S = 10


def back_up_now(_: Declared) -> answers.BackupResult:
    """Runs the same unit as the timer, so that the backup is tested, throttled and recorded like any other."""
    # A backup that is already running may lack writes that the operator expects this one to have.
    wait_until(BACKUP_TIMEOUT_S, "the running backup has finished", lambda: not is_running())
    # Two backups that start in the same second would have the same name.
    clock.sleep(1)
    # With the unit of format b4a7ead, `start` hangs while a failed backup waits for its retry.
    if run("systemctl", "restart", SERVICE_NAME, timeout_s=BACKUP_TIMEOUT_S).status != 0:
        return {"address": None, "failure": last_failure() or "the backup did not run"}
    if not BUCKET_RECORD.exists():
        return {"address": None, "failure": "backupBucket was removed while the backup ran"}
    return {"address": last_good_backup(BUCKET_RECORD.read_text()), "failure": None}


def send_data(declared: Declared) -> None:
    """Writes the member's data to stdout: a snapshot if etcd gives one and it fits, otherwise its database file."""
    if is_answering():
        try:
            require_scratch_space("the snapshot", database_size(LOCAL) // MIB)
        except Refusal as no_room:
            try:
                return send_database_file(declared.name)
            except TornCopyError:
                # Freeing some space is a better way out than stopping a member that serves clients.
                raise no_room from None
        with scratch_directory("snapshot") as scratch:
            file = Path(scratch) / "snapshot.db"
            if fetch_snapshot(LOCAL, file):
                return send_file(file)
    send_database_file(declared.name)


def is_answering() -> bool:
    """A running etcd serves no client until it has had a quorum. It may also hang, or be about to crash again."""
    return not is_down() and wait_until(PROBE_S, "etcd answers", lambda: bool(status()))


def send_database_file(name: str) -> None:
    if not DATABASE.exists():
        require_data_disk()
        raise Refusal("NO_DATA", f"{name} has no database", "save another member's data instead")
    if is_down() or not has_room_for_local_copy():
        copy_database(sys.stdout.buffer)
        sys.stdout.buffer.flush()
    else:
        # A local copy takes much less time than the download, so a running etcd is less likely to write meanwhile.
        with local_copy() as file:
            send_file(file)


def send_file(file: Path) -> None:
    with file.open("rb") as data:
        while chunk := data.read(MIB):
            sys.stdout.buffer.write(chunk)
    sys.stdout.buffer.flush()
