from dataclasses import dataclass

import inputs
import pytest
from cluster.defrag import Usage, defragment
from cluster.live_cluster import LiveCluster
from cluster.stop_rule import Stop
from errors import Refusal
from fake_cluster import peer_url
from fake_controller import ETCD_ENV

MIB = 1 << 20


@dataclass
class FakeMember:
    """controller-0. `holder_at_stop` stays None unless it was stopped."""

    node: object
    free_mib: int = 10_000
    succeeds: bool = True
    comes_back: bool = True
    holder_at_stop: object = None

    def is_serving(self):
        return self.node.etcd.serves

    def usage(self):
        return Usage(1000 * MIB, 400 * MIB)

    def free_disk_mib(self):
        return self.free_mib

    def defragment_offline(self):
        self.holder_at_stop = self.node.cluster.lock_holder
        return self.succeeds

    def wait_until_serving(self):
        return self.comes_back

    def defragment(self):
        cluster = LiveCluster(inputs.Declared(**self.node.document()))
        with self.node.running("defrag", ""):
            return defragment(cluster, self, Stop(peer_url(0), "defrag", relieves_nospace=True))


def test_the_member_stops_under_the_lock_and_releases_it_afterwards(node):
    member = FakeMember(node)
    assert member.defragment().answer == "yes"
    assert (member.holder_at_stop, node.cluster.lock_holder) == ("defrag", "")


def test_a_lock_that_no_member_releases_is_a_warning(node):
    member = FakeMember(node)
    member.wait_until_serving = lambda: node.cluster.refuse("txn") or True
    verdict = member.defragment()
    assert verdict.answer == "yes" and "the stop lock could not be released" in verdict.warning


@pytest.mark.parametrize(
    "fault, code",
    [
        (lambda cluster: cluster[2].stop(), "MEMBER_UNHEALTHY"),
        (lambda cluster: cluster[0].stop(), "SELF_UNHEALTHY"),
        (lambda cluster: cluster.hold_lock("pulumi-up/controller-1"), "STOP_IN_PROGRESS"),
        (lambda cluster: cluster.raise_alarm("CORRUPT"), "ALARM_RAISED"),
    ],
)
def test_the_member_is_not_stopped_while_something_else_is_wrong(node, fault, code):
    member = FakeMember(node)
    fault(node.cluster)
    assert [reason.code for reason in member.defragment().reasons] == [code]
    assert member.holder_at_stop is None


def test_nospace_does_not_block_it_but_warns_that_there_is_no_lock(node):
    member = FakeMember(node)
    node.cluster.raise_alarm("NOSPACE")
    verdict = member.defragment()
    assert verdict.answer == "yes" and "without the lock" in verdict.warning


def test_the_member_is_not_stopped_if_a_copy_of_its_data_would_not_fit(node):
    member = FakeMember(node, free_mib=500)
    assert [reason.code for reason in member.defragment().reasons] == ["DATA_DISK_FULL"]
    assert member.holder_at_stop is None


@pytest.mark.parametrize("fault, code", [("succeeds", "COMMAND_FAILED"), ("comes_back", "SELF_UNHEALTHY")])
def test_a_failure_is_reported_and_leaves_no_lock(node, fault, code):
    member = FakeMember(node, **{fault: False})
    with pytest.raises(Refusal, match=code):
        member.defragment()
    assert node.cluster.lock_holder == ""


@pytest.mark.parametrize("size, full, alarms", [(94, [], 0), (96, ["controller-1 (96 of 100 MiB)"], 1)])
def test_nospace_is_cleared_only_if_no_member_is_still_full(deploy, size, full, alarms):
    node = deploy(env=f"{ETCD_ENV}ETCD_QUOTA_BACKEND_BYTES={100 * MIB}\n")
    node.cluster.raise_alarm("NOSPACE")
    node.cluster[1].database_size = size * MIB
    assert node.run("clear-nospace", node.document()).answer() == {"fullMembers": full}
    assert len(node.cluster.alarms) == alarms
