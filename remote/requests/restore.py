"""What the `restore` command asks of a controller before and after the restore phase."""

import re
from contextlib import suppress
from typing import Optional, cast

import answers
from backups.old_data import MEMBER, put_old_data_back
from backups.restore_claim import claim, require_claim
from backups.restore_records import SILENT_AT_START, Marker, clear_marker, restore_history, restore_in_progress
from backups.restore_records import record_stop, restore_state, write_marker
from backups.restored_data import NEW_MEMBER, WORK, build, built_in, require_room
from backups.revision import served_revision, served_revision_in_copy
from backups.temporary_copy import obstacle_to_reading, temporary_copy
from backups.throttle import THROTTLE_FROM_MIB
from cluster import stop_lock
from cluster.blockers import reachable, self_is_healthy
from cluster.etcd import LOCAL, command, has_authentication
from cluster.live_member import own_status
from cluster.quota import MIB, database_size
from cluster.snapshot_file import SnapshotStatus
from cluster.stop_rule import LockUnavailable
from errors import Refusal, Unanswered, or_default
from host.config import start_declared
from host.data_presence import has_data
from host.disk import is_mounted
from host.files import clear, has_wal, put_file
from host.paths import UNIT
from host.process import run, run_or_refuse
from host.systemd import enable_etcd, is_down
from inputs import BeginRestore, Claimed, ClaimRestore, Declared, PrepareRestore, SizedRestore
from urls import client_url

# Every restore uses the same name, so that one that was killed does not lock out the command that continues it.
LOCK_HOLDER = "restore"
CHECK_KEY = "etcd-on-gce/restore-check"


def try_restore(request: SizedRestore) -> answers.BackupCheck:
    """Restores the backup into a temporary directory, where and as gently as a backup tests its snapshot."""
    if obstacle := obstacle_to_reading(request):
        return {"found": None, "skipped": obstacle}
    with temporary_copy(request, "a test restore", request.sizeBytes // MIB >= THROTTLE_FROM_MIB) as (_, status):
        return passed_check(status)


def check_room(request: SizedRestore) -> answers.RoomCheck:
    """A size of 0 stands for this member's own database. The answer has the size that was used."""
    size = request.sizeBytes or or_default(lambda: database_size(LOCAL), default=0)
    if is_mounted():
        require_room(2 * size)
    return {"sizeBytes": size}


def claim_restore(request: ClaimRestore) -> None:
    claim(request.run, request.fingerprint)


def prepare_restore(request: PrepareRestore) -> answers.BackupCheck:
    """Builds the new data beside the old, so that the restore phase only has to swap the two."""
    require_claim(request.run)
    if not is_mounted():
        return {"found": None, "skipped": "its data disk is not mounted"}
    built = built_in(MEMBER, request) or built_in(NEW_MEMBER, request)
    if not built:
        clear(WORK)
        # The download and the new data exist side by side.
        require_room(2 * request.sizeBytes)
        if obstacle := obstacle_to_reading(request):
            return {"found": None, "skipped": obstacle}
        built = build(request, request.quotaBytes, lambda: current_revision(request))
    return passed_check(built.backup)


def current_revision(declared: Declared) -> int:
    """A running etcd holds a lock on its database file, so it has to be asked."""
    if is_down():
        return served_revision(declared.version)
    try:
        return own_status().revision
    except Unanswered:
        return served_revision_in_copy(declared.version)


def passed_check(status: SnapshotStatus) -> answers.BackupCheck:
    return {"found": {"revision": status.revision, "sizeBytes": status.size, "keys": status.keys}, "skipped": ""}


def begin_restore(request: BeginRestore) -> None:
    """Takes the stop lock, and writes the marker. A cluster that is too broken to give the lock needs the restore most."""
    require_claim(request.run)
    silent = {client_url(request.peer_urls[name]): name for name in request.silent}
    for endpoint in reachable(silent):
        what = f"etcd is running on {silent[endpoint]}, which does not answer over SSH, so it could not be stopped"
        fix = "repair your SSH access to it; `status` says what fails: docs/operate/repairs.md#a-vm-does-not-come-back"
        raise Refusal("ETCD_RUNS", what, fix)
    with suppress(Unanswered, LockUnavailable):
        holder = stop_lock.take(LOCK_HOLDER, LOCAL) if not is_down() and self_is_healthy() else LOCK_HOLDER
        if holder != LOCK_HOLDER:
            what = f"another run is stopping a member ({holder})"
            raise Refusal("STOP_IN_PROGRESS", what, "wait until it has finished, and run the command again")
    if is_mounted():
        write_marker(Marker(*(getattr(request, field) for field in Marker._fields)))
        put_file(SILENT_AT_START, "\n".join(request.silent))


def disable_etcd(request: Claimed) -> None:
    """
    Also disables etcd, so that it stays stopped if the restore restarts the VM, and so that this stop can be told from an
    outage. A new VM has no unit yet.
    """
    require_claim(request.run)
    if UNIT.exists():
        run_or_refuse("systemctl", "disable", "--quiet", "--now", "etcd")
    if is_mounted():
        record_stop()


def report_restore_state(_: Declared) -> answers.StateBeforeRestore:
    """The Pulumi program asks this before a restore, and again before it starts any member."""
    state: dict[str, object] = {**restore_state(), "hasData": has_data(), "hasEtcdUnit": UNIT.exists()}
    # mypy before 1.5 cannot check a TypedDict that is built by unpacking another.
    return cast(answers.StateBeforeRestore, state)


def check_access(_: Declared) -> answers.AccessCheck:
    """Reads and writes as a client does. A health check also passes on a cluster that rejects both."""
    requests = {
        "read": ("get", "/registry", "--prefix", "--keys-only", "--limit=1"),
        "write": ("put", CHECK_KEY, "ok"),
        "delete": ("del", CHECK_KEY),
    }
    failure = ""
    for verb, words in requests.items():
        status, output = run(*command(LOCAL, limit="30s"), *words, timeout_s=40, errors=True)
        if status != 0:
            reason = re.findall(r"^Error: (.*)", output, re.M) or [f"etcdctl exited with code {status}"]
            failure = f"could not {verb} a key: {reason[-1]}"
            break
    authentication: Optional[bool] = or_default(lambda: has_authentication(LOCAL), default=None)
    return {"failure": failure, "hasAuthentication": authentication}


def abort_restore(request: Claimed) -> answers.AbortResult:
    """Keeps the marker, which `end_restore` removes when the command has done its other steps."""
    require_claim(request.run)
    marker = restore_in_progress()
    if marker and marker.backup in restore_history():
        what = f"this member has already started on {marker.backup}, so it is too late to abort"
        raise Refusal("RESTORE_UNFINISHED", what, "finish the restore instead")
    if marker:
        # A restore without a marker would become invisible as soon as its data is gone.
        write_marker(marker)
    put_old_data_back()
    clear(WORK)
    # A VM that the restore has created gets its unit from the next `pulumi up`.
    can_start = UNIT.exists() and has_wal()
    if UNIT.exists():
        enable_etcd()
    if can_start:
        start_declared()
    return {"isStarted": can_start}


def end_restore(request: Claimed) -> None:
    """Removes what the command has left here, whether the restore has finished, was aborted or was refused."""
    require_claim(request.run)
    if not is_down():
        stop_lock.release(LOCK_HOLDER, LOCAL)
    clear(WORK)
    clear_marker()
