"""
What the Pulumi program and `reboot` ask a controller before and after they stop a VM.

The caller sends this program with every request, because the installed copy may predate the stop rule.
"""

from contextlib import suppress
from typing import Callable

import answers
from backups.restore_records import RESTORED_FOR, pending_restore
from cluster.blockers import majority_is_down, restore_blockers, self_is_healthy
from cluster.handover import may_stop_after_handover
from cluster.health import is_healthy_despite_stall
from cluster.lag import MAX_LAG, advance_log, entries_to_apply
from cluster.live_cluster import LiveCluster, release_lock
from cluster.rolled_back import is_rolled_back
from cluster.stop_rule import LockUnavailable, Stop, Verdict, may_stop
from errors import or_default
from host.data_presence import has_data
from host.paths import MEMBER_WAS_HERE
from host.systemd import is_awaiting_restart, is_down
from inputs import Declared, Lock, MayStop


def answer_may_stop(question: MayStop) -> answers.StopVerdict:
    # Restored data may be waiting for the rest of this very run. If it is not, `bootstrap` refuses.
    if not RESTORED_FOR.exists() and (refusal := pending_restore()):
        return as_stop_answer(Verdict("no", (refusal,)), has_lock=False)
    stop = Stop(
        peer_url=question.peer_urls[question.target],
        holder=question.holder,
        deletes_data=question.deletesData,
        # More memory or larger disks may have to come before a larger quota.
        relieves_nospace=True,
    )
    # Moving the leadership away from a VM that then keeps running would cause an election for nothing.
    ask = may_stop_after_handover if question.expectsStop else may_stop
    cluster = LiveCluster(question)
    verdict = ask(cluster, stop)
    return as_stop_answer(verdict, has_lock=verdict.answer == "yes" and cluster.lock_endpoint is not None)


def as_stop_answer(verdict: Verdict, has_lock: bool) -> answers.StopVerdict:
    reasons = as_answer(verdict)["reasons"]
    return {"answer": verdict.answer, "reasons": reasons, "warning": verdict.warning, "hasLock": has_lock}


def answer_may_restore(declared: Declared) -> answers.Verdict:
    """A restore changes all VMs at once, which is safe only while no member runs."""
    reasons = tuple(restore_blockers(declared))
    return as_answer(Verdict("no" if reasons else "yes", reasons))


def as_answer(verdict: Verdict) -> answers.Verdict:
    reasons = [answers.reason_for(reason) for reason in verdict.reasons]
    return {"answer": verdict.answer, "reasons": reasons, "warning": verdict.warning}


def answer_member_state(declared: Declared) -> answers.MemberState:
    # converge writes the release into this file once the member has been healthy.
    has_served = MEMBER_WAS_HERE.exists() and MEMBER_WAS_HERE.read_text().strip() != ""
    has_own_data = has_data() and not is_rolled_back()
    # A member that counts as down changes the order of the rollout.
    state = member_state(declared, is_healthy_despite_stall)
    if state == "unhealthy":
        # After a boot, the caller repeats this request until the member is serving.
        advance_log(declared)
    return {"state": state, "hasData": has_own_data, "hasServed": has_served}


def member_state(declared: Declared, is_healthy: Callable[[], bool] = self_is_healthy) -> answers.State:
    if is_down() or is_awaiting_restart():
        return "stopped"
    if is_healthy():
        return "serving" if or_default(entries_to_apply, default=MAX_LAG) < MAX_LAG else "unhealthy"
    return "no-quorum" if majority_is_down(declared) else "unhealthy"


def renew_lock(question: Lock) -> None:
    """Also takes the lock if it has become free. The caller has had its yes, and is about to stop a member."""
    with suppress(LockUnavailable):
        LiveCluster(question).lock(question.holder)


def unlock(question: Lock) -> answers.Unlocked:
    return {"isReleased": release_lock(question.holder, question.endpoints)}
