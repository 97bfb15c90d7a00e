"""Reboots this controller's VM, if the stop rule allows it."""

import answers
from cluster.live_cluster import LiveCluster
from cluster.stop_rule import Stop, Verdict, may_stop
from host.log import log
from host.reboot_need import BEGUN, reasons_to_reboot
from host.systemd import schedule_reboot
from inputs import Reboot
from requests.rollout import as_answer


def reboot(declared: Reboot) -> answers.Verdict:
    """The caller waits if another tool holds the lock, and releases the lock when the member is healthy again."""
    if not reasons_to_reboot():
        log("another run has already restarted the VM")
        return as_answer(Verdict("yes"))
    verdict = may_stop(LiveCluster(declared), Stop(declared.own_peer_url, declared.holder, is_maintenance=True))
    if verdict.answer == "yes":
        log("restarting the VM; if its member is the leader, it transfers the leadership first")
        BEGUN.touch()
        schedule_reboot()
    return as_answer(verdict)
