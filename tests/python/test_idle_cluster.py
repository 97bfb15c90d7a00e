"""From etcd 3.6 on, a member that starts and then receives a snapshot may answer only after one more raft entry."""

import pytest
from cluster.live_member import LiveMember
from fake_cluster import client_url
from inputs import Declared

SNAPSHOT_APPLIED_AFTER_S = 20


@pytest.fixture
def node(deploy):
    """A controller whose etcd stays silent until another member commits an entry after the snapshot."""
    node = deploy(version="3.6.14")
    node.etcd.stop()
    node.etcd.fails_clients = True
    applied_at = node.clock.elapsed + SNAPSHOT_APPLIED_AFTER_S

    def commit_entry():
        if node.clock.elapsed >= applied_at:
            node.etcd.fails_clients = False

    for index in (1, 2):
        node.before_call(f"{client_url(index)} alarm list", commit_entry)
    return node


def test_a_learner_joins_although_no_client_writes(node):
    node.lose_data()
    node.converge("3.6.14").ok()
    assert node.etcd.serves and not node.etcd.member.is_learner


def test_a_member_that_was_down_comes_back_although_no_client_writes(node):
    node.converge("3.6.14").ok()
    assert node.etcd.serves


def test_a_running_member_catches_up_although_no_client_writes(deploy):
    # This also happens to etcd 3.4, which is healthy meanwhile, and only reports a backlog.
    node = deploy()
    node.etcd.lag = 10_000
    node.before_call(f"{client_url(1)} alarm list", lambda: setattr(node.etcd, "lag", 0))
    node.converge().ok()
    assert node.etcd.lag == 0


def test_a_member_serves_after_its_vm_has_booted_although_no_client_writes(node):
    node.etcd.start()
    node.clock.elapsed += SNAPSHOT_APPLIED_AFTER_S
    states = [node.run("member-state", node.document()).answer()["state"] for _ in range(2)]
    assert states == ["unhealthy", "serving"]


def test_a_member_serves_after_the_request_to_advance_the_log(node):
    node.etcd.start()
    node.clock.elapsed += SNAPSHOT_APPLIED_AFTER_S
    assert node.run("status", node.document()).answer()["state"] == "unhealthy"
    assert not node.etcd.serves
    assert node.run("advance-log", node.document()).answer() == {}
    assert node.run("status", node.document()).answer()["state"] == "serving"


def test_a_member_serves_after_a_defragmentation_although_no_client_writes(node):
    node.etcd.start()
    with node.running("defrag", ""):
        assert LiveMember(Declared(**node.document())).wait_until_serving()
