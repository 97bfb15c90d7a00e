"""Tells whether the data on this disk is that of a member that the cluster has removed, which a join may archive."""

from typing import Sequence

from cluster.etcd import Member, ask_all, status
from cluster.join import own_member
from cluster.snapshot import archive_command
from errors import Refusal, or_default
from host.wal import ids_in_wal
from inputs import Declared


def has_data_of_removed_member(declared: Declared, members: Sequence[Member]) -> bool:
    """
    After `etcdctl member remove` and `member add`, the cluster lists a new member at the same peer URL. It has no name
    until it has started, but neither has one in the middle of a join. Only the member ID in the WAL tells them apart.

    If only the other members were restored, this disk may have newer data than theirs, so it is kept. Its WAL then has
    the ID of another cluster. The restored cluster either does not list this member, which ends the phase, or lists it
    like a new one on etcd 3.4 and 3.5.
    """
    if not members:
        return False
    own = own_member(declared, members)
    if not own:
        refuse_data_of_other_cluster(declared)
        return True
    ids = None if own.name else ids_in_wal()
    if not ids or ids.member in [member.id for member in members]:
        return False
    return ids.cluster in cluster_ids_of_others(declared)


def cluster_ids_of_others(declared: Declared) -> list[int]:
    """Leaves out the members that do not answer."""
    answers = ask_all(lambda at: or_default(lambda: status(at)["ClusterID"], default=0), declared.others)
    return [cluster_id for cluster_id in answers.values() if cluster_id]


def refuse_data_of_other_cluster(declared: Declared) -> None:
    """Refuses only if both IDs are known, so that a member with a damaged WAL can still rejoin."""
    ids, running = ids_in_wal(), cluster_ids_of_others(declared)
    if not ids or not running or ids.cluster in running:
        return
    name, tool = declared.name, "npx --no etcd-on-gce"
    raise Refusal(
        "DATA_OF_OTHER_CLUSTER",
        f"{name} has the data of cluster {ids.cluster:x}, but the other members form cluster {running[0]:x} without it. "
        "Each side may have writes that the other lacks, so the data was left in place",
        f"First save it with '{tool} backup --on {name} --output ~/{name}.db'. "
        f"To keep this member's data, save another member's in the same way, and run '{tool} restore ~/{name}.db'. "
        f"To keep the other members' data, run '{archive_command()}' on {name}, and then 'pulumi up' again. "
        "See docs/operate/repairs.md#a-split-cluster",
    )
