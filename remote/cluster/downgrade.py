"""
Downgrades by one minor version with etcd's own procedure: https://etcd.io/docs/v3.6/downgrades/

Enabling it lowers the cluster version, and each member converts its data to the older format. A rolling restart into
the older release follows, after which etcd ends the downgrade by itself.
"""

from pathlib import Path
from typing import Iterable

from cluster.blockers import others_in
from cluster.etcd import LOCAL, Member, change, cluster_version, downgrade_error, downgrade_target_at, running_version
from cluster.etcd import versions
from cluster.undo_upgrade import downgrade_was_enabled
from cluster.versions import minor_of, series_of
from errors import Refusal, Unanswered, or_default
from host.clock import wait_until
from host.config import linked_version
from host.log import log
from host.paths import BIN, RELEASES
from host.warn import warn
from inputs import Declared

# The first minor version that supports `etcdctl downgrade`.
FIRST_MINOR = 6


def current_version() -> str:
    """Returns the version that this member runs, or last ran."""
    return running_version(LOCAL) or linked_version()


def raises_minor(declared: Declared) -> bool:
    current = current_version()
    return bool(current) and minor_of(declared.version) > minor_of(current)


def lowers_minor(declared: Declared) -> bool:
    current = current_version()
    return bool(current) and minor_of(declared.version) < minor_of(current)


def downgrades(declared: Declared) -> bool:
    """
    True if the older version needs etcd's downgrade, whether or not it has begun. Rolling back an unfinished upgrade
    does not, because the older release can still read the data. A leader on 3.5 ends a downgrade early, so the journal
    is checked too.
    """
    return lowers_minor(declared) and (
        cluster_minor(declared) > minor_of(declared.version)
        or target(declared) == series_of(declared.version)
        or downgrade_was_enabled()
    )


def cluster_minor(declared: Declared) -> int:
    """Returns 0 if no member answers."""
    return minor_of(cluster_version(declared.endpoints) or "3.0.0")


def newer_member(declared: Declared) -> str:
    """Returns a member that supports downgrades, possibly this one. A member on 3.5 can neither show nor cancel one."""
    for endpoint in (LOCAL, *declared.others):
        running = running_version(endpoint)
        if running and minor_of(running) >= FIRST_MINOR:
            return endpoint
    raise Unanswered("no member runs a minor version that supports downgrades")


def newer_program(declared: Declared) -> Path:
    """Returns the directory of the newer of the two etcdctl binaries."""
    return RELEASES / f"v{declared.version}" if raises_minor(declared) else BIN


def target(declared: Declared) -> str:
    """Returns the target of a downgrade in progress, such as 3.5, or an empty string."""
    at = or_default(lambda: newer_member(declared), default="")
    return downgrade_target_at(at, newer_program(declared)) if at else ""


def send_downgrade(declared: Declared, *args: str) -> bool:
    return change("downgrade", *args, at=newer_member(declared), program=newer_program(declared))


def start_downgrade(declared: Declared, series: str, members: Iterable[Member]) -> None:
    """Enables the downgrade, and waits until that minor version can read every member's data."""
    if cluster_minor(declared) > minor_of(series) and target(declared) != series:
        if error := downgrade_error(series, newer_member(declared), newer_program(declared)):
            message = f"etcd rejected the downgrade to {series}: {error}; nothing was changed on {declared.name}"
            raise Refusal("DOWNGRADE_REFUSED", message)
        log(f"enabling the downgrade to {series}")
        if not send_downgrade(declared, "enable", series) and not wait_until(
            10, "etcd reports the downgrade", lambda: target(declared) == series
        ):
            message = f"etcd did not start the downgrade to {series}; no member was restarted"
            raise Refusal("DOWNGRADE_REFUSED", message, "Run 'pulumi up' again")
    what = f"every member's data is in the {series} storage format"
    if not wait_until(120, what, lambda: data_has_format_of(declared, series, members)):
        end_downgrade(declared)
        message = f"etcd did not convert every member's data to the {series} storage format; the downgrade was cancelled and no member was restarted"
        raise Refusal("DOWNGRADE_NOT_READY", message, "See 'journalctl -u etcd', then run 'pulumi up' again")


def data_has_format_of(declared: Declared, series: str, members: Iterable[Member]) -> bool:
    """
    Checks the cluster version too, so that a format left from earlier does not count. 3.5 has only one format, and does
    not report it.
    """
    reported = [
        versions(endpoint) for endpoint in (LOCAL, *(member.client_url for member in others_in(members, declared)))
    ]
    newer = [each for each in reported if minor_of(each.server or "3.6.0") >= FIRST_MINOR]
    return all(series_of(each.cluster) == series_of(each.storage) == series for each in newer)


def renew_raft_snapshots(declared: Declared, members: Iterable[Member]) -> None:
    """
    3.7 cannot read the raft log entries of 3.5, but only reads those after the newest raft snapshot. Every member saves
    one when the cluster version is lowered, so this enables a downgrade and then cancels it.
    """
    minor = minor_of(current_version())
    log(f"enabling and then cancelling a downgrade to 3.{minor - 1}, to make every member save a raft snapshot")
    start_downgrade(declared, f"3.{minor - 1}", members)
    if not end_downgrade(declared) or not wait_until(
        60, f"the cluster is at 3.{minor} again", lambda: data_has_format_of(declared, f"3.{minor}", members)
    ):
        message = f"the members' raft snapshots were saved, but the cluster version has not returned to 3.{minor}"
        raise Refusal("DOWNGRADE_NOT_ENDED", f"{message}; no member was restarted", "Run 'pulumi up' again")


def end_downgrade(declared: Declared) -> bool:
    cancelled = "etcd has cancelled the downgrade"
    return send_downgrade(declared, "cancel") or wait_until(10, cancelled, lambda: target(declared) == "")


def end_unwanted_downgrade(declared: Declared) -> None:
    """Cancels a downgrade in progress if etcdVersion has since been changed to another minor version."""
    wanted = minor_of(declared.version)
    series = target(declared) if wanted >= FIRST_MINOR else ""
    if series in ("", series_of(declared.version)):
        return
    warn(f"a downgrade to {series} is in progress, but etcdVersion is {declared.version}: cancelling the downgrade")
    if not end_downgrade(declared):
        message = f"the downgrade to {series} could not be cancelled; nothing was changed on {declared.name}"
        raise Refusal("DOWNGRADE_NOT_ENDED", message, "Run 'pulumi up' again")
    # If an interrupted run enabled the downgrade only to force raft snapshots, wait for the cluster version to rise
    # again, because the next check reads it.
    newer = minor_of(series) + 1
    if wanted > newer:
        wait_until(30, "the cluster version has risen again", lambda: cluster_minor(declared) == newer)
