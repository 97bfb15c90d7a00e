"""From 3.6 on, the cluster can go back one minor version with etcd's own downgrade."""

import re

import pytest
from cluster.versions import UPGRADE_FROM
from fake_cluster import READY_TO_DOWNGRADE, client_url
from fake_controller import DATABASE
from phase_run import RESTARTED

OLD, CURRENT, NEW = "3.5.33", "3.6.14", "3.7.3"


@pytest.fixture
def node(deploy):
    return deploy(CURRENT)


def requests(run):
    return re.findall(r" downgrade (\w+)", "\n".join(run.calls))


def enable_downgrade(cluster):
    cluster.downgrade = 5
    cluster.settle()


class TestFirstMember:
    def test_validates_and_enables_the_downgrade_takes_a_snapshot_and_restarts(self, node):
        steps = ["downgrade validate 3.5", "downgrade enable 3.5", "snapshot save", "systemctl restart"]
        run = node.converge(OLD).ok()
        assert (run.order(*steps), run.actions, node.etcd.version) == (steps, RESTARTED, OLD)

    def test_reports_why_etcd_rejects_it(self, node, cluster):
        cluster.refuse("downgrade validate", "etcdserver: cluster has a downgrade job in progress")
        run = node.converge(OLD).refused(
            "DOWNGRADE_REFUSED", "3.5: etcdserver: cluster has a downgrade job in progress"
        )
        assert requests(run.untouched()) == ["validate"]

    def test_cancels_it_if_the_storage_format_does_not_change(self, node, cluster):
        cluster.version_is_stuck = True
        run = node.converge(OLD).refused("DOWNGRADE_NOT_READY", "3.5").untouched()
        assert (requests(run), cluster.downgrade) == (["validate", "enable", "cancel"], None)

    def test_waits_for_the_slowest_members_storage_format(self, node):
        asked = f"{client_url(2)}/version"
        node.before_call(asked, lambda: (0, '{"etcdserver":"3.6.14","etcdcluster":"3.5.0","storage":"3.6.0"}', ""))
        actions_while_waiting = []
        node.clock.on_sleep(lambda: actions_while_waiting.append(list(node.actions)), node.hooks.clear)
        assert requests(node.converge(OLD).ok()) == ["validate", "enable"]
        assert actions_while_waiting == [[]]

    def test_continues_one_that_an_interrupted_run_has_enabled(self, node, cluster):
        enable_downgrade(cluster)
        assert requests(node.converge(OLD).ok()) == []

    def test_continues_if_the_answer_to_enable_is_lost(self, node, cluster):
        cluster.lose_answer("downgrade enable")
        assert node.converge(OLD).ok().actions == RESTARTED

    def test_does_not_begin_while_another_member_is_unhealthy(self, node, cluster):
        cluster[2].hangs = True
        assert requests(node.converge(OLD).blocked_by(("MEMBER_UNHEALTHY", client_url(2)))) == []

    def test_does_not_begin_while_its_data_marks_a_member_as_removed(self, node, cluster):
        node.write(DATABASE, f"page{cluster[1].member_id:x}removedpage")
        run = node.converge(OLD).blocked_by(("MARKED_AS_REMOVED", "controller-1", "etcd 3.5", "rejoin on 3.6"))
        assert requests(run) == []

    @pytest.mark.parametrize(
        "version, fix", [("3.5.31", f"set etcdVersion {UPGRADE_FROM[6][1]}"), ("3.4.27", "set etcdVersion 3.6.x")]
    )
    def test_does_not_begin_for_a_version_that_is_too_old(self, node, version, fix):
        assert requests(node.converge(version).blocked_by(("UPGRADE_PATH", "at 3.6", version, fix))) == []

    def test_does_not_begin_while_it_is_stopped(self, node):
        node.etcd.stop("failed")
        assert requests(node.converge(OLD).refused("UPGRADE_TOO_EARLY", CURRENT).untouched()) == []


class TestInProgress:
    @pytest.fixture(autouse=True)
    def enabled(self, cluster):
        enable_downgrade(cluster)

    def test_a_later_member_only_restarts(self, node, cluster):
        cluster[1].version = OLD
        run = node.converge(OLD).ok()
        assert (requests(run), run.actions) == ([], RESTARTED)

    def test_it_only_restarts_even_if_a_leader_on_3_5_has_ended_the_downgrade_early(self, node, cluster):
        cluster[1].version, cluster.downgrade = OLD, None
        run = node.converge(OLD).ok()
        assert (requests(run), run.actions) == ([], RESTARTED)

    def test_an_unhealthy_member_does_not_make_all_members_roll_back_at_once(self, node, cluster):
        node.etcd.journal = ['{"msg":"updated cluster version","from":"3.6","to":"3.5"}', READY_TO_DOWNGRADE]
        cluster[1].hangs = cluster[2].hangs = True
        node.install_release(OLD)
        node.bootstrap(mode="update", version=OLD).ok().untouched()

    def test_it_is_cancelled_when_the_setting_is_reverted_even_by_a_member_that_has_downgraded(self, node, cluster):
        cluster[1].version = OLD
        node.converge(OLD).ok()
        assert requests(node.converge(CURRENT).ok()) == ["cancel"]
        assert node.etcd.version == CURRENT

    def test_it_is_cancelled_without_a_restart_if_no_member_has_downgraded(self, node):
        assert requests(node.converge(CURRENT).ok().untouched().warned("cancelling the downgrade")) == ["cancel"]

    def test_the_phase_fails_if_it_cannot_be_cancelled(self, node, cluster):
        cluster.refuse("downgrade cancel", "etcdserver: request timed out")
        node.converge(CURRENT).refused("DOWNGRADE_NOT_ENDED", "3.5").untouched()


class TestBefore37:
    """3.7 cannot read log entries of 3.5. Enabling a downgrade and cancelling it makes every member save a raft snapshot."""

    def test_the_first_member_enables_and_cancels_a_downgrade_before_it_restarts(self, node):
        steps = ["downgrade validate 3.5", "downgrade enable 3.5", "downgrade cancel", "systemctl restart"]
        assert node.converge(NEW).ok().order(*steps) == steps
        assert node.etcd.version == NEW

    def test_it_starts_over_after_an_interrupted_run(self, node, cluster):
        enable_downgrade(cluster)
        assert requests(node.converge(NEW).ok()) == ["cancel", "validate", "enable", "cancel"]

    def test_it_does_not_restart_until_the_cluster_version_is_back(self, node, cluster):
        node.before_call("downgrade cancel", lambda: setattr(cluster, "version_is_stuck", True))
        node.converge(NEW).refused("DOWNGRADE_NOT_ENDED", "3.6").untouched()

    def test_it_does_not_restart_if_etcd_rejects_the_downgrade(self, node, cluster):
        cluster.refuse("downgrade enable", "etcdserver: request timed out")
        node.converge(NEW).refused("DOWNGRADE_REFUSED", "3.5").untouched()

    def test_a_later_member_does_not_repeat_it(self, node, cluster):
        cluster[1].version = NEW
        assert requests(node.converge(NEW).ok()) == []


def test_an_unfinished_upgrade_is_rolled_back_without_a_downgrade(deploy):
    node = deploy(OLD)
    node.converge(CURRENT).ok()
    run = node.converge(OLD).ok()
    assert (requests(run), run.actions) == ([], RESTARTED)
