"""
The lock that keeps two tools from stopping members at the same time: one key in etcd, attached to a lease, so that the
lock of a run that was killed expires.
"""

import base64
import json
import re
from typing import NamedTuple

from cluster.etcd import command
from cluster.stop_rule import LockUnavailable
from errors import Unanswered, Unknown
from host.process import run

KEY = "etcd-on-gce/stop-lock"
# The lease has to last until the member has stopped: from then on, health checks turn other tools away. Google can take
# longer than this to stop a VM, so the Pulumi program renews its lock.
TTL_S = 120
# The errors with which a working etcd rejects this write.
REFUSALS = re.compile(r"database space exceeded|permission denied|user name (is empty|not found)")


class Entry(NamedTuple):
    """The key as etcd has it. `revision` is 0 if it does not exist."""

    cluster: str
    holder: str
    revision: int


def take(holder: str, at: str) -> str:
    """Takes the lock if it is free or already this holder's, and returns who holds it afterwards."""
    entry = read(at)
    if entry.holder not in ("", holder):
        return entry.holder
    granted = re.search(r"^lease ([0-9a-f]{1,16}) granted", etcdctl(at, "lease", "grant", str(TTL_S)), re.M)
    if not granted:
        raise Unanswered(f"{at} did not grant a lease")
    if change_if_unchanged(entry, f"put {KEY} {entry.cluster}:{holder} --lease={granted[1]}", at):
        return holder
    return read(at).holder or "a run that has just finished"


def release(holder: str, at: str) -> bool:
    """Releases the lock if this holder has it. Returns False if the holder may still have it."""
    try:
        entry = read(at)
    except LockUnavailable:
        # A user without permission for the key cannot have taken the lock either.
        return True
    except Unknown:
        return False
    try:
        return entry.holder != holder or change_if_unchanged(entry, f"del {KEY}", at)
    except (LockUnavailable, Unknown):
        return False


def read(at: str) -> Entry:
    """A backup can contain the key. A restored cluster has a new ID, so a lock with another ID counts as free."""
    output = etcdctl(at, "get", KEY, "-w", "json")
    try:
        # etcdctl may log warnings before its answer.
        response = json.loads(output.strip().splitlines()[-1])
        cluster = f"{response['header']['cluster_id']:x}"
        if not response.get("kvs"):
            return Entry(cluster, "", 0)
        key = response["kvs"][0]
        written_in, _, holder = base64.b64decode(key.get("value", "")).decode("ascii", "replace").partition(":")
        # A key without a lease was written by hand, and would never expire.
        is_held = written_in == cluster and bool(key.get("lease"))
        return Entry(cluster, holder[:100] if is_held else "", int(key["mod_revision"]))
    except (ValueError, LookupError, TypeError, AttributeError) as error:
        raise Unanswered(f"{at} did not report who holds {KEY}") from error


def change_if_unchanged(entry: Entry, request: str, at: str) -> bool:
    """Of two tools that have read the same entry, only one succeeds."""
    output = etcdctl(at, "txn", stdin=f'mod("{KEY}") = "{entry.revision}"\n\n{request}\n\n\n')
    return "SUCCESS" in output.splitlines()


def etcdctl(at: str, *args: str, stdin: str = "") -> str:
    status, output = run(*command(at), *args, stdin=stdin, timeout_s=20, errors=True)
    if status == 0:
        return output
    if refusal := REFUSALS.search(output):
        raise LockUnavailable(f"etcd does not allow writing {KEY}: {refusal[0]}")
    raise Unanswered(f"{at} did not answer a request for the lock {KEY}")
