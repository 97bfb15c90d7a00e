"""
Phase 3, on one controller at a time. It is the same for the first run and every later one: it observes the member, and
does the least that is needed. That is nothing, a reload of the certificate, a restart or a join.
"""

from alerts.report import schedule_reports
from backups.backup import schedule_backups
from cluster.archives import archive_command
from cluster.blockers import MEMBER_DOWN_ADVICE, majority_is_down, peer_url_blockers, reachable, refuse_on
from cluster.blockers import refuse_persistent_alarm, self_is_healthy
from cluster.certificates import certificate_blockers, serves_declared_leaf
from cluster.downgrade import end_unwanted_downgrade
from cluster.etcd import LOCAL, settled_members
from cluster.exit_reasons import exited_as_removed, exited_on_unreadable_data
from cluster.join import finish_join, join_cluster
from cluster.lag import MAX_LAG, entries_to_apply, progress_from_backlog, while_log_advances
from cluster.live_cluster import LiveCluster
from cluster.member_list import healthy_other, own_member
from cluster.minor_upgrade import changes_minor, prepare_minor, watch
from cluster.quota import quota_blockers, raises_quota
from cluster.removed_member import has_data_of_removed_member
from cluster.rolled_back import is_rolled_back, require_quorum_to_rejoin
from cluster.stop_rule import blockers
from cluster.stopping import own_stop, permission_to_stop
from cluster.undo_upgrade import has_to_undo_upgrade, undo_upgrade
from cluster.versions import version_blockers
from errors import NoMemberList, Refusal, or_default
from host.clock import wait_until
from host.config import apply_declared, is_in_place, require_declared, start_declared, was_started_with
from host.disk import require_data_disk
from host.files import clear, has_wal, put_file
from host.log import log
from host.paths import CURRENT_PKI, DECLARED_PKI, DISK_MOUNT, ETC, MEMBER_WAS_HERE
from host.systemd import is_awaiting_restart, is_down, restart_etcd, show_journal
from host.warn import warn
from inputs import Converge, Declared

WAITING = "this member is waiting for a quorum"


def converge(declared: Converge) -> None:
    require_data_disk()
    require_declared(declared.version, declared.config)
    # If a later step fails on a new VM, its member must not count as down for lack of reports.
    schedule_reports(declared)
    bring_up_to_date(declared)
    clear_old_certificates()
    schedule_backups(declared)


def bring_up_to_date(declared: Declared) -> None:
    join_if_needed(declared)
    refuse_on(declared, certificate_blockers(declared))
    refuse_on(declared, quota_blockers(declared, LOCAL))
    end_unwanted_downgrade(declared)
    if has_to_undo_upgrade(declared):
        undo_upgrade(declared)
        log(WAITING)
        return
    if is_down() and is_in_place(declared.version):
        log("etcd is stopped here, so it is being started; the other members are not affected")
        start_declared()
        wait_until(10, "etcd starts", lambda: not is_down() and was_started_with(declared.version))
    if not is_down() and not self_is_healthy() and majority_is_down(declared):
        wait_for_quorum(declared)
        return
    watched = []
    if is_down() or not was_started_with(declared.version):
        watched = restart_member(declared)
    else:
        hot_reload(declared)
    if not wait_until(30, "both ports serve the declared certificate", lambda: serves_declared_leaf(declared)):
        raise Refusal("CERTIFICATE_NOT_SERVED", "the listeners do not serve the declared certificate")
    watch(declared, watched)
    log("the member is up to date")


def join_if_needed(declared: Declared) -> None:
    """Joins if this controller has no data, rolled-back data, or the data of a member that the cluster has removed."""
    problem = None
    try:
        members = settled_members(declared.others)
    except NoMemberList as error:
        members, problem = [], error
    refuse_on(declared, peer_url_blockers(declared, members))
    own = own_member(declared, members)
    wait_until(10, "etcd has a WAL, or is down", lambda: has_wal() or is_down())
    if is_rolled_back():
        require_quorum_to_rejoin(declared)
    if not has_wal() or is_rolled_back():
        refuse_on(declared, [problem.refusal] if problem else [])
        join_cluster(declared, members)
    elif has_data_of_removed_member(declared, members):
        log("this member has been removed from the cluster, so its data cannot be used")
        join_cluster(declared, members)
    elif own and own.is_learner:
        finish_join(declared)


def wait_for_self(declared: Declared) -> None:
    if not self_is_healthy():
        refuse_persistent_alarm(declared)
        if not wait_until(180, f"etcd on {declared.name} is healthy", while_log_advances(declared, self_is_healthy)):
            raise unhealthy_refusal(declared)
    if not wait_until(
        120,
        "the member has caught up",
        while_log_advances(declared, lambda: entries_to_apply() < MAX_LAG),
        lambda: progress_from_backlog(entries_to_apply()),
    ):
        raise Refusal("NOT_CAUGHT_UP", "the member did not catch up with the leader")
    put_file(MEMBER_WAS_HERE, f"{declared.version}\n")


def unhealthy_refusal(declared: Declared) -> Refusal:
    show_journal()
    if or_default(exited_as_removed, default=False):
        log(
            "another member that runs a newer minor version treats this member as removed: docs/operate/upgrade.md#roll-back-a-failed-upgrade"
        )
    if or_default(exited_on_unreadable_data, default=False):
        return unreadable_data(declared)
    fix = f"See 'journalctl -u etcd' on {declared.name}, fix it and run 'pulumi up' again"
    if not or_default(lambda: healthy_other(declared), default=""):
        # This member may only lack a quorum.
        fix += f". {MEMBER_DOWN_ADVICE}"
    return Refusal("SELF_UNHEALTHY", "the member is not healthy; the rollout stopped here", fix)


def unreadable_data(declared: Declared) -> Refusal:
    """Advises moving the data aside only if a healthy member has another copy."""
    if or_default(lambda: healthy_other(declared), default=""):
        prefix, _, index = declared.name.rpartition("controller-")
        command = f"'pulumi up' with --replace '**::{prefix}member-{index}-converge'"
        fix = f"When every other member is healthy, move the data aside on that controller with '{archive_command()}', and run {command}"
    else:
        copy = f"sudo systemctl stop etcd && sudo cp -a {DISK_MOUNT}/data/member {DISK_MOUNT}/only-copy"
        fix = f"No other member is healthy, so this may be the only copy: leave it in place, and first copy it with '{copy}'. Bring the other members back, or restore a snapshot: docs/operate/restore.md#restore-a-file"
    what = f"etcd cannot start on its own data on {declared.name}; the rollout stopped here"
    return Refusal("DATA_UNREADABLE", what, fix)


def hot_reload(declared: Declared) -> None:
    """
    Applies what needs no restart: the certificate, which etcd reads at every handshake, and files that it reads only at
    startup. The health check comes afterwards, because either the old files or the new ones may break the member.
    """
    apply_declared(declared)
    wait_for_self(declared)


def wait_for_quorum(declared: Declared) -> None:
    """
    Returns without waiting, because the other members start after this one. The last phase checks that all are healthy.
    """
    if was_started_with(declared.version):
        apply_declared(declared)
        log(WAITING)
    elif not changes_minor(declared) and wait_until(
        12, "etcd exits again, which would mean a crash loop", is_awaiting_restart
    ):
        # A crash-looping member serves no clients, and the old settings may be the cause, so apply the new ones.
        apply_declared(declared)
        start_declared()
        warn(
            "etcd was in a crash loop; it is now starting with the declared configuration, and is waiting for a quorum"
        )
    else:
        # A partitioned member looks the same, and no later run would revisit it.
        what = f"{WAITING} and does not run the declared configuration; nothing was changed on {declared.name}"
        fix = "Bring the other members back, or revert the change until they are back, and run 'pulumi up' again"
        raise Refusal("NO_QUORUM", what, fix)


def restart_member(declared: Declared) -> list[str]:
    """Restarts etcd, waits until it is healthy, and returns the members to watch afterwards."""
    refuse_on(declared, version_blockers(declared, has_data=True))
    if is_down() and len(reachable(declared.others)) + 1 < declared.majority:
        # The stop rule would allow it, but nothing could show whether the member works with the new settings.
        refuse_on(
            declared,
            [Refusal("NO_QUORUM", "too few members are running for this one to become healthy with new settings")],
        )
    is_new_minor = changes_minor(declared)
    stop = own_stop(declared, relieves_nospace=raises_quota() and not is_new_minor)
    watched = []
    if is_new_minor:
        # The preparation changes the cluster, so skip it if the restart would be refused anyway. It can take longer
        # than the lock lasts, which is why the lock is taken afterwards.
        refuse_on(declared, blockers(LiveCluster(declared), stop))
        watched = prepare_minor(declared, stop)
    with permission_to_stop(declared, stop):
        log("restarting etcd with the declared configuration")
        apply_declared(declared)
        restart_etcd()
        wait_for_self(declared)
    return watched


def clear_old_certificates() -> None:
    """
    Deletes replaced keys, which stay usable until their certificates expire, and what a killed run has left in
    `.new.*`.
    """
    if CURRENT_PKI.exists() and CURRENT_PKI.samefile(DECLARED_PKI):
        for directory in (ETC / "pki").iterdir():
            if not directory.is_symlink() and not directory.samefile(CURRENT_PKI):
                clear(directory)
