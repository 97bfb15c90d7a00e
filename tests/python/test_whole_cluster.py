"""Runs the phases on every controller in the order of a `pulumi up`. The fixture fails a test in which two members stop."""

import pki
import pytest
from fake_controller import OTHER_ENV
from phase_run import RESTARTED


def up(nodes, version=None, certificates=None, removes=(), **changes):
    """Returns what `converge` did on each controller. Only the removal of a member may cause a warning."""
    changes = {"version": version, "size": len(nodes), **changes}
    mode = changes.pop("mode", "update")
    for node in nodes:
        node.install_release(version or node.deployment.version)
        node.bootstrap(certificates, mode=mode, **changes).ok().without_warnings()
    runs = [node.converge(**changes).ok().without_warnings() for node in nodes]
    # test_handover.py checks the transfers of the leadership.
    actions = [[action for action in run.actions if not action.startswith("move-leader")] for run in runs]
    nodes[0].membership(**changes).ok().warned(*removes)
    assert nodes[0].cluster.names() == [node.name for node in nodes]
    assert all(node.etcd.serves for node in nodes)
    return actions


@pytest.mark.parametrize("size", [1, 3, 5])
def test_a_new_cluster_is_created_and_a_second_run_changes_nothing(deploy, size):
    nodes = deploy(size=size, stage="installed").deployment.all()
    assert up(nodes, mode="create") == up(nodes) == [[]] * size
    assert [len(node.starts) for node in nodes] == [1] * size


def test_the_cluster_grows_and_shrinks(node):
    nodes = [node.deployment.controller(index) for index in range(5)]
    assert [actions[-1:] for actions in up(nodes)] == [[], [], [], ["promote controller-3"], ["promote controller-4"]]
    assert up(nodes[:3], removes=["controller-3", "controller-4"]) == [[], [], []]


@pytest.mark.parametrize(
    "versions", [["3.4.10", "3.5.33", "3.6.14", "3.7.3"], ["3.7.3", "3.6.14", "3.5.33"]], ids=" ".join
)
def test_rolling_upgrades_and_downgrades(deploy, versions):
    nodes = deploy(versions[0]).deployment.all()
    for version in versions[1:]:
        assert up(nodes, version) == [RESTARTED] * 3
        assert (f"3.{nodes[0].cluster.minor}", nodes[0].cluster.downgrade) == (version.rpartition(".")[0], None)


def test_the_ca_is_rotated(node):
    nodes = node.deployment.all()
    for active, trusted, actions in [(1, [1, 2], RESTARTED), (2, [1, 2], []), (2, [2], RESTARTED)]:
        assert up(nodes, certificates=pki.issue(active=active, trusted=trusted)) == [actions] * 3


def test_a_rolling_restart_stops_at_the_first_member_that_does_not_come_back(node):
    first, second, third = node.deployment.all()
    for each in (first, second, third):
        each.declare(OTHER_ENV)
    second.instead_of_start = second.etcd.crash_loop
    first.converge().ok()
    second.converge().refused("SELF_UNHEALTHY")
    third.converge().blocked_by("MEMBER_UNHEALTHY")


@pytest.mark.parametrize("has_lost_data", [False, True], ids=["restart", "join"])
def test_converge_can_be_killed_before_any_change_and_is_finished_by_the_next_run(deploy, has_lost_data):
    def prepare():
        node = deploy()
        node.declare(OTHER_ENV)
        if has_lost_data:
            node.lose_data()
        return node

    calls = [call for call in prepare().converge().ok().calls if not call.startswith(("fsync", "take the lock"))]
    changes = ("enable", "stop", "start", "txn", "lease grant", "add", "remove", "promote", "snapshot save", "del")
    positions = [index for index, call in enumerate(calls) if any(f" {change} " in f"{call} " for change in changes)]
    assert len(positions) >= 5
    for position in positions:
        node = prepare()
        node.kill_before("", skip=position)
        node.converge().killed()
        node.converge().ok()
        assert node.etcd.serves and len(node.cluster.members) == 3
        assert node.read("/etc/etcd/etcd.env") == OTHER_ENV and len(node.starts) == 1
