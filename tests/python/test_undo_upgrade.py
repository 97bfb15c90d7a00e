"""Rolling back an upgrade after which the upgraded member has shut the others down as removed."""

import os

import pytest
from fake_cluster import READY_TO_DOWNGRADE, REMOVED
from fake_controller import DATABASE, DISK
from phase_run import STARTED

OLD, NEW = "3.5.33", "3.6.14"
AT_OLD = '{"msg":"set cluster version from store","cluster-version":"3.5"}'
MOVED = '{"msg":"updated cluster version","from":"3.5","to":"3.6"}'
SNAP = "/var/lib/etcd/member/snap"


@pytest.fixture
def node(deploy):
    """The only member that runs the new version. Both others have exited."""
    node = deploy(OLD)
    node.converge(NEW).ok()
    node.etcd.journal = [AT_OLD]
    node.cluster[1].exit_as_removed()
    node.cluster[2].exit_as_removed()
    return node


def bootstrap(node, version=OLD, **changes):
    return node.bootstrap(mode="update", version=version, **changes)


def assert_rolled_back(node, run):
    assert run.ok().actions == ["stop", *STARTED]
    assert (node.etcd.version, node.read(f"{DISK}/member-was-here")) == (OLD, f"{OLD}\n")
    assert NEW in run.stderr and OLD in run.stderr
    assert run.order("snapshot save", " put ") == []


def write_raft_snapshot(node, name, seconds_after_upgrade):
    node.write(f"{SNAP}/{name}", "")
    time = node.path("/usr/local/bin/etcd").lstat().st_mtime + seconds_after_upgrade
    os.utime(node.path(f"{SNAP}/{name}"), (time, time))


class TestRollsBack:
    def test_in_bootstrap_which_runs_on_all_controllers_at_once(self, node):
        assert_rolled_back(node, bootstrap(node).warned(f"rolling back to {OLD}"))

    def test_in_converge_without_waiting_for_the_others(self, node):
        run = node.converge(OLD)
        assert_rolled_back(node, run)
        assert "waiting for a quorum" in run.stderr

    def test_when_it_is_stopped_itself(self, node):
        node.etcd.stop("failed")
        assert_rolled_back(node, bootstrap(node))

    def test_with_a_quorum_if_its_data_marks_the_unhealthy_member_as_removed(self, node, cluster):
        cluster[1].start()
        node.write(DATABASE, f"{cluster[2].member_id:x}removed")
        assert_rolled_back(node, bootstrap(node))
        # This is one of the stop rule's three exceptions.
        cluster.unsafe_stops.remove("controller-0")

    def test_and_archives_only_the_raft_snapshots_of_the_new_version(self, node):
        write_raft_snapshot(node, "old.snap", -60)
        write_raft_snapshot(node, "new.snap", 60)
        assert_rolled_back(node, bootstrap(node).warned("rolling back", f"{DISK}/archive-"))
        assert node.list(SNAP) == ["db", "old.snap"]
        assert [node.list(f"{DISK}/{archive}") for archive in node.archives()] == [["new.snap"]]

    def test_and_keeps_the_only_raft_snapshot_if_the_log_does_not_start_before_it(self, node):
        write_raft_snapshot(node, "new.snap", 60)
        assert_rolled_back(node, bootstrap(node).warned("rolling back", "keeping the raft snapshots"))
        assert node.list(SNAP) == ["db", "new.snap"]

    def test_according_to_the_last_cluster_version_in_the_journal(self, node):
        node.etcd.journal = [MOVED, AT_OLD]
        assert_rolled_back(node, bootstrap(node))

    def test_in_the_next_run_if_this_one_is_killed(self, node):
        node.kill_before("systemctl start")
        bootstrap(node).killed()
        assert bootstrap(node).ok().actions == STARTED
        assert (node.etcd.version, node.etcd.listens) == (OLD, True)


class TestDoesNotRollBack:
    def test_in_bootstrap_once_the_cluster_version_has_moved(self, node):
        node.etcd.journal = [AT_OLD, MOVED]
        bootstrap(node).ok().untouched()

    def test_in_converge_once_the_cluster_version_has_moved(self, node):
        node.etcd.journal = [AT_OLD, MOVED]
        node.converge(OLD).refused("NO_QUORUM").untouched()

    @pytest.mark.parametrize("line", ["started", '{"msg":"cluster version differs","cluster-version":"not_decided"}'])
    def test_if_the_journal_has_no_cluster_version(self, node, line):
        node.etcd.journal = [line]
        bootstrap(node).ok().untouched()

    def test_during_a_downgrade_however_long_the_journal_is(self, node):
        node.etcd.journal = ["x" * (1 << 20)] * 65 + [AT_OLD, READY_TO_DOWNGRADE]
        bootstrap(node).ok().untouched()

    @pytest.mark.parametrize("declared_size", [3, 5])
    def test_while_every_member_is_healthy_even_if_declared_controllers_have_not_joined(
        self, node, cluster, declared_size
    ):
        cluster[1].start()
        cluster[2].start()
        bootstrap(node, size=declared_size).ok().untouched()

    def test_while_it_is_healthy_and_another_member_is_down_for_another_reason(self, node, cluster):
        cluster[1].start()
        bootstrap(node).ok().untouched()

    def test_while_the_new_version_is_declared(self, node):
        bootstrap(node, NEW).ok().untouched()

    def test_by_two_minor_versions(self, node):
        node.install_release("3.4.10")
        bootstrap(node, "3.4.10").ok().untouched()


class TestMemberThatWasShutDown:
    @pytest.fixture
    def node(self, deploy):
        node = deploy(OLD)
        node.etcd.stop()
        node.etcd.journal = [AT_OLD, REMOVED, *["stopped"] * 20]
        return node

    def test_is_started_although_the_others_fail_their_health_checks(self, node, cluster):
        cluster[1].fails_clients = cluster[2].fails_clients = True
        assert node.converge().ok().actions == STARTED

    def test_is_not_waited_for_without_a_majority(self, node, cluster):
        cluster[1].stop()
        cluster[2].stop()
        assert "waiting for a quorum" in node.converge().ok().stderr

    def test_is_reported_with_the_cause_if_it_is_shut_down_again(self, node):
        node.instead_of_start = node.etcd.exit_as_removed
        assert "treats this member as removed" in node.converge().refused("SELF_UNHEALTHY").stderr

    def test_is_not_started_with_another_minor_version(self, node):
        node.converge(NEW).refused("UPGRADE_TOO_EARLY", OLD).untouched()
