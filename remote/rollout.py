"""
What the Pulumi program and `reboot` ask a controller before and after they stop a VM. Each answer is JSON on stdout.

The asker sends this program with every question, because the installed one may be older than the rule.
"""

import json
from dataclasses import asdict

import stop_lock
from ends import is_between_starts
from etcd import LOCAL
from inputs import Declared, MayStop, Unlock
from join import NEAR, entries_to_apply
from live_cluster import LiveCluster
from node import MEMBER_WAS_HERE, has_wal, is_down, told
from reasons import against_running, majority_is_off, self_is_healthy
from restore import restored_from
from stop_rule import Stop, Verdict, may_stop


def answer_may_stop(question: MayStop) -> None:
    stop = Stop(
        peer_url=question.peer_urls[question.target],
        holder=question.holder,
        deletes_data=question.deletesData,
        # More memory or larger disks may have to come before a larger quota.
        relieves_nospace=True,
    )
    print(json.dumps(asdict(may_stop(LiveCluster(question), stop))))


def answer_may_restore(declared: Declared) -> None:
    """A restore changes all VMs at once, which is safe only while no member runs."""
    reasons = tuple(against_running(declared))
    print(json.dumps(asdict(Verdict("no" if reasons else "yes", reasons))))


def answer_member_state(declared: Declared) -> None:
    # converge writes the release into this file once the member has been healthy.
    has_served = MEMBER_WAS_HERE.exists() and MEMBER_WAS_HERE.read_text().strip() != ""
    state = {"state": member_state(declared), "hasData": has_wal(), "hasServed": has_served}
    print(json.dumps({**state, "restoredFrom": restored_from()}))


def member_state(declared: Declared) -> str:
    if is_down() or is_between_starts():
        return "stopped"
    if self_is_healthy():
        return "serving" if told(entries_to_apply, otherwise=NEAR) < NEAR else "unhealthy"
    return "no-quorum" if majority_is_off(declared) else "unhealthy"


def unlock(question: Unlock) -> None:
    stop_lock.release(question.holder, LOCAL)
    print("{}")
