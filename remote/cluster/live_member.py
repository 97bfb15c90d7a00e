"""This controller's own member, as `status` and `defrag` see it."""

import json
from typing import NamedTuple

from answers import Role
from cluster.blockers import self_is_healthy
from cluster.defrag import Usage
from cluster.etcd import etcdctl
from cluster.lag import MAX_LAG, entries_to_apply, while_log_advances
from cluster.snapshot_file import snapshot_tool
from errors import Unanswered, or_default
from host.clock import wait_until
from host.config import linked_version
from host.files import free_mib
from host.paths import DATA_DIR
from host.process import succeeds
from host.systemd import DEFRAG_UNIT
from inputs import Declared

DEFRAG_TIMEOUT_S = 1800
RECOVERY_TIMEOUT_S = 300


class OwnStatus(NamedTuple):
    """What a member says about itself. It answers even without a quorum."""

    cluster_id: str
    role: Role
    revision: int
    usage: Usage


def own_status() -> OwnStatus:
    """Uses JSON, because the `fields` output of etcd 3.4 leaves out the size in use."""
    try:
        status = json.loads(etcdctl("endpoint", "status", "-w", "json"))[0]["Status"]
        header = status["header"]
        is_leader = status.get("leader") == header["member_id"]
        role: Role = "learner" if status.get("isLearner") else "leader" if is_leader else "follower"
        usage = Usage(int(status["dbSize"]), int(status["dbSizeInUse"]))
        return OwnStatus(f"{header['cluster_id']:x}", role, int(header["revision"]), usage)
    except (ValueError, LookupError, TypeError, AttributeError) as error:
        raise Unanswered("the member did not report its status") from error


class LiveMember:
    """Implements `defrag.OwnMember`."""

    def __init__(self, declared: Declared) -> None:
        self.declared = declared

    def is_serving(self) -> bool:
        return self_is_healthy() and or_default(entries_to_apply, default=MAX_LAG) < MAX_LAG

    def usage(self) -> Usage:
        return own_status().usage

    def free_disk_mib(self) -> int:
        return free_mib(DATA_DIR)

    def defragment_offline(self) -> bool:
        """Runs in a unit of its own, so that etcd starts again even if this process is killed or SSH drops."""
        properties = [
            "Type=oneshot",
            f"TimeoutStartSec={DEFRAG_TIMEOUT_S}",
            "ExecStartPre=systemctl stop etcd",
            "ExecStopPost=systemctl start --no-block etcd",
            # An etcd that started meanwhile would open the file that is about to be replaced, and write to it unseen.
            "Before=etcd.service",
        ]
        unit = ["systemd-run", "--quiet", "--wait", "--collect", f"--unit={DEFRAG_UNIT}"]
        as_etcd = ["setpriv", "--reuid=etcd", "--regid=etcd", "--clear-groups"]
        defrag = [snapshot_tool(linked_version())[0], "defrag", f"--data-dir={DATA_DIR}"]
        flags = [f"--property={each}" for each in properties]
        return succeeds(*unit, *flags, *as_etcd, *defrag, timeout_s=DEFRAG_TIMEOUT_S + 120)

    def wait_until_serving(self) -> bool:
        is_serving = while_log_advances(self.declared, self.is_serving)
        return wait_until(RECOVERY_TIMEOUT_S, "the member is serving again", is_serving)
