"""
The steps before and after a member restarts into another minor version. docs/develop/etcd-minors.md explains why each
is needed.
"""

import uuid
from typing import Sequence

from cluster.blockers import Blockers, agreed_or_refuse, others_in, refuse_on, self_is_healthy
from cluster.disk_space import disk_space_blockers
from cluster.downgrade import current_version, downgrades, lowers_minor, raises_minor, renew_raft_snapshots
from cluster.downgrade import start_downgrade
from cluster.etcd import LOCAL, Member, delete_key, is_healthy, put_key, running_version, status
from cluster.exit_reasons import marked_as_removed
from cluster.lag import while_log_advances
from cluster.snapshot import save_snapshot
from cluster.stop_rule import Stop
from cluster.stopping import permission_to_stop
from cluster.undo_upgrade import last_healthy_version
from cluster.versions import cannot_read_old_log, minor_of, series_of
from errors import Refusal
from host import clock
from host.clock import wait_until
from host.config import linked_version
from host.files import file_contains, write_file
from host.log import log
from host.paths import DATABASE, RAFT_SNAPSHOT_REQUEST
from host.systemd import restart_etcd, show_journal
from host.wal import has_v2_reads, raft_snapshot_index
from inputs import Declared

# This key is written and deleted before an upgrade to 3.5, and has no other use.
PROBE_KEY = "etcd-on-gce/before-minor"
WATCH_S = 20


def changes_minor(declared: Declared) -> bool:
    """True if the restart needs the steps in this file."""
    return lowers_minor(declared) or (raises_minor(declared) and not reverts_failed_downgrade(declared))


def reverts_failed_downgrade(declared: Declared) -> bool:
    """The member has not become healthy on the older version, and returns to the one that last served its data."""
    return series_of(last_healthy_version()) == series_of(declared.version) and not self_is_healthy()


def prepare_minor(declared: Declared, stop: Stop) -> list[str]:
    """
    Returns the members to watch after the restart. Rolling back an unfinished upgrade only needs a snapshot, because
    the old release has already run on this data.
    """
    is_new = raises_minor(declared) or downgrades(declared)
    if not self_is_healthy():
        if is_new:
            what = f"etcd is not healthy on {declared.name}, where it ran {linked_version()}, and only a healthy member can change its minor version"
            fix = "see 'journalctl -u etcd' there, get it healthy on that version, and run 'pulumi up' again"
            raise Refusal("UPGRADE_TOO_EARLY", what, fix)
        return []
    members = agreed_or_refuse(declared, declared.endpoints)
    refuse_on(declared, disk_space_blockers(1, "a snapshot needs", [LOCAL]))
    if is_new:
        prepare_data(declared, members)
    save_snapshot(LOCAL)
    if raises_minor(declared) and minor_of(declared.version) == 6 and has_v2_reads():
        with permission_to_stop(declared, stop):
            restart_for_raft_snapshot(declared)
    return [member.client_url for member in others_in(members, declared)] if is_new else []


def prepare_data(declared: Declared, members: Sequence[Member]) -> None:
    if minor_of(current_version()) == 4:
        commit_index(declared)
        return
    refuse_on(declared, removal_mark_blockers(declared, members))
    if lowers_minor(declared):
        start_downgrade(declared, series_of(declared.version), members)
    elif cannot_read_old_log(declared.version) and is_first_to_upgrade(declared, members):
        renew_raft_snapshots(declared, members)


def commit_index(declared: Declared) -> None:
    """
    etcd 3.4 only advances the database's applied index on key-value writes. Without a recent one, 3.5 replays the later
    entries, takes newer members for leftovers, and marks them as removed.
    """
    probe = str(uuid.uuid4())
    is_written = put_key(PROBE_KEY, probe) and wait_until(
        60, "the write is in this member's database", lambda: file_contains(probe, DATABASE)
    )
    if not delete_key(PROBE_KEY) or not is_written:
        what = f"the key {PROBE_KEY} could not be written to this member's database and deleted again; without that write, etcd {declared.version} may treat current members as removed"
        raise Refusal("WRITE_FAILED", what, f"Nothing was changed on {declared.name}. Run 'pulumi up' again")


def restart_for_raft_snapshot(declared: Declared) -> None:
    """
    3.6 panics on the v2 requests that 3.4 has logged, but only reads the entries after the newest raft snapshot. 3.5
    cannot be asked for a snapshot, and saves one every 100,000 entries unless it is started with a lower count.
    """
    applied = status()["RaftAppliedIndex"]
    log(f"restarting etcd {linked_version()} to save a raft snapshot, because its log has entries that 3.6 cannot read")
    write_file(RAFT_SNAPSHOT_REQUEST, "")
    restart_etcd()
    is_saved = while_log_advances(declared, lambda: self_is_healthy() and raft_snapshot_index() >= applied)
    if not wait_until(180, "the member is healthy, and has saved a raft snapshot", is_saved):
        show_journal()
        what = f"etcd {linked_version()} was restarted, but is not healthy or has saved no raft snapshot; it was not upgraded"
        raise Refusal(
            "SNAPSHOT_FAILED", what, f"See 'journalctl -u etcd' on {declared.name}, and run 'pulumi up' again"
        )


def removal_mark_blockers(declared: Declared, members: Sequence[Member]) -> Blockers:
    """3.6 obeys these marks, and passes them on to 3.5 in its raft snapshots."""
    if marked := marked_as_removed(DATABASE, members):
        yield Refusal(
            "MARKED_AS_REMOVED",
            f"this member's data marks current members as removed: {marked}; etcd {series_of(declared.version)} would shut them down",
            f"Have these members rejoin on {series_of(current_version())} first; see docs/operate/upgrade.md#members-marked-as-removed",
        )


def is_first_to_upgrade(declared: Declared, members: Sequence[Member]) -> bool:
    """True if this member is the first to run the declared minor version."""
    running = [running_version(member.client_url) for member in others_in(members, declared)]
    return series_of(declared.version) not in map(series_of, running)


def watch(declared: Declared, others: Sequence[str]) -> None:
    """A member that the upgraded one treats as removed shuts down within seconds, so wait before upgrading the next."""
    if not others:
        return
    log(f"watching the other members for {WATCH_S} s before moving on")
    end = clock.monotonic() + WATCH_S
    while clock.monotonic() < end:
        for endpoint in others:
            if not wait_until(15, f"{endpoint} is healthy again", lambda: is_healthy(endpoint)):
                what = f"{endpoint} became unhealthy after this member moved to {declared.version}; no other member was touched"
                fix = "Set etcdVersion to the version that this member ran before: docs/operate/upgrade.md#roll-back-a-failed-upgrade"
                raise Refusal("UPGRADE_BROKE_MEMBER", what, fix)
        clock.sleep(2)
