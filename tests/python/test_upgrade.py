"""Which versions a member may change to, and what is checked before and after it starts a new minor version."""

import pytest
from cluster.versions import UPGRADE_FROM
from fake_cluster import client_url
from fake_controller import DATABASE, WAL
from phase_run import RESTARTED

PUT, DELETE = "put etcd-on-gce/before-minor", "del etcd-on-gce/before-minor"


def assert_upgrades(node, version, **changes):
    run = node.converge(version, **changes).ok()
    assert (run.actions, node.etcd.version) == (RESTARTED, version)
    return run


def assert_refused(node, version, *reasons):
    assert node.converge(version).blocked_by(*reasons).calls_with("snapshot save") == []


def mark_as_removed(node, *indexes):
    node.write(DATABASE, "".join(f"page{node.cluster[index].member_id:x}removedpage" for index in indexes))


class TestOneMinorVersionAtATime:
    SKIPS = ("UPGRADE_PATH", "at 3.4", "3.6.14", "upgrade to 3.5 first")

    def test_skipping_one_is_refused(self, node):
        assert_refused(node, "3.6.14", self.SKIPS)

    def test_the_next_member_is_asked_if_one_does_not_report_the_cluster_version(self, node, cluster):
        cluster.refuse("/version", at=0)
        assert_refused(node, "3.6.14", self.SKIPS)

    def test_a_downgrade_from_3_5_is_refused(self, deploy):
        assert_refused(deploy("3.5.33"), "3.4.27", ("UPGRADE_PATH", "at 3.5", "3.4.27", "set etcdVersion 3.5.x"))

    @pytest.mark.parametrize("version", ["3.4.27", "3.5.33"])
    def test_3_4_may_change_to(self, node, version):
        assert_upgrades(node, version)

    def test_a_member_may_roll_back_while_the_cluster_version_is_still_the_old_one(self, node):
        assert_upgrades(node, "3.5.33")
        assert_upgrades(node, "3.4.10")


class TestPatchVersionBefore36:
    @staticmethod
    def too_old(index, version):
        fix = f"set etcdVersion {UPGRADE_FROM[6][1]}"
        return "UPGRADE_PATH", f"{client_url(index)} runs etcd {version}", "3.5.32 or later", fix

    @pytest.fixture
    def node(self, deploy):
        return deploy("3.5.33")

    def test_one_old_member_blocks_the_upgrade(self, node, cluster):
        cluster[2].version = "3.5.26"
        assert_refused(node, "3.6.14", self.too_old(2, "3.5.26"))

    @pytest.mark.parametrize("version", ["3.5.0", "3.5.9", "3.5.31"])
    def test_every_old_member_is_named_including_this_one(self, deploy, version):
        assert_refused(deploy(version), "3.6.14", *(self.too_old(index, version) for index in range(3)))

    @pytest.mark.parametrize("version", ["3.5.32", "3.5.33", "3.5.100"])
    def test_these_are_recent_enough(self, deploy, version):
        assert_upgrades(deploy(version), "3.6.14")

    def test_a_member_that_already_runs_3_6_is_no_obstacle(self, node, cluster):
        cluster[1].version = "3.6.14"
        assert_upgrades(node, "3.6.14")

    def test_a_member_that_reports_no_version_blocks_it_by_being_unhealthy(self, node, cluster):
        cluster[2].hangs = True
        assert_refused(node, "3.6.14", ("MEMBER_UNHEALTHY", client_url(2)))


class TestAuthentication:
    REASON = ("AUTH_ENABLED", "'npx --no etcd-on-gce etcdctl auth disable'")

    @pytest.mark.parametrize("role", ["root", "none"])
    def test_blocks_the_upgrade_from_3_4_to_3_5_whatever_the_users_role(self, node, cluster, role):
        cluster.role = role
        assert_refused(node, "3.5.33", self.REASON)

    @pytest.mark.parametrize("error", ["etcdserver: user name is empty", "etcdserver: permission denied"])
    def test_is_also_recognised_by_these_errors(self, node, cluster, error):
        cluster.refuse("get", error)
        assert_refused(node, "3.5.33", self.REASON)

    def test_must_be_known_to_be_disabled(self, node, cluster):
        cluster.refuse("get")
        node.converge("3.5.33").refused("CHECK_INTERRUPTED", "authentication").untouched()

    def test_is_probed_on_every_member_and_the_upgrade_continues_if_it_is_disabled(self, node):
        assert len(assert_upgrades(node, "3.5.33").calls_with("--user=")) == 3

    @pytest.mark.parametrize("old, new", [("3.4.10", "3.4.27"), ("3.5.33", "3.6.14")])
    def test_blocks_no_other_upgrade(self, deploy, old, new):
        node = deploy(old)
        node.cluster.role = "root"
        assert_upgrades(node, new)


class TestWriteBefore35:
    def test_reaches_the_database_and_is_deleted_before_the_snapshot_and_the_restart(self, node, cluster):
        steps = [PUT, DELETE, "snapshot save", "systemctl restart"]
        assert assert_upgrades(node, "3.5.33").order(*steps) == steps
        assert cluster.keys == {}

    def test_does_not_wait_for_a_controller_that_has_not_joined(self, node):
        assert_upgrades(node, "3.5.33", size=5)

    def test_must_reach_this_members_database_and_is_deleted_even_if_it_does_not(self, node):
        node.stores_writes = False
        run = node.converge("3.5.33").refused("WRITE_FAILED", "etcd-on-gce/before-minor").untouched()
        assert run.order(PUT, DELETE) == [PUT, DELETE]

    @pytest.mark.parametrize("request_", ["put", "del"])
    def test_must_succeed(self, node, cluster, request_):
        cluster.refuse(request_, "etcdserver: request timed out")
        node.converge("3.5.33").refused("WRITE_FAILED").untouched()

    def test_is_made_by_every_member_and_not_only_the_first(self, node, cluster):
        cluster[1].version = "3.5.33"
        assert assert_upgrades(node, "3.5.33").order(PUT, DELETE) == [PUT, DELETE]

    def test_is_not_made_for_a_rollback_which_only_takes_a_snapshot(self, node):
        assert_upgrades(node, "3.5.33")
        assert assert_upgrades(node, "3.4.10").order(PUT, DELETE, "snapshot save") == ["snapshot save"]


class TestMembersMarkedAsRemoved:
    @pytest.mark.parametrize("marked", [[1], [1, 2]])
    def test_block_the_upgrade_to_3_6(self, deploy, marked):
        node = deploy("3.5.33")
        mark_as_removed(node, *marked)
        names = ", ".join(f"controller-{index} ({node.cluster[index].member_id:x})" for index in marked)
        assert_refused(node, "3.6.14", ("MARKED_AS_REMOVED", names, "upgrade.md#members-marked-as-removed"))

    def test_do_not_block_it_if_they_really_were_removed(self, deploy):
        node = deploy("3.5.33")
        node.write(DATABASE, "0123456789abcdefremoved")
        assert_upgrades(node, "3.6.14")

    def test_do_not_block_the_upgrade_to_3_5_which_ignores_the_marks(self, node):
        mark_as_removed(node, 1)
        assert_upgrades(node, "3.5.33")

    def test_block_it_if_the_database_cannot_be_searched(self, deploy):
        node = deploy("3.5.33")
        node.remove(DATABASE)
        node.converge("3.6.14").refused("CHECK_INTERRUPTED", DATABASE).untouched()


class TestV2RequestsBefore36:
    """3.4 logs a v2 request whenever it is asked for /health, and 3.6 panics if it has to replay one."""

    SNAPSHOTS = "/var/lib/etcd/member/snap"

    @pytest.fixture
    def node(self, deploy):
        node = deploy("3.5.33")
        node.write(WAL, node.path(WAL).read_bytes() + b"\x08\x81\x01\x12\x04QGET\x1a\x00")
        return node

    def test_3_5_saves_a_raft_snapshot_before_3_6_starts(self, node):
        assert (node.converge("3.6.14").ok().actions, node.etcd.version) == (2 * RESTARTED, "3.6.14")
        assert [file.read_text() for file in node.path(self.SNAPSHOTS).glob("*.snap")] == ["3.5.33"]

    def test_an_older_snapshot_is_not_enough(self, node):
        node.write(f"{self.SNAPSHOTS}/{2:016x}-{100:016x}.snap", "")
        node.saves_raft_snapshots = False
        run = node.converge("3.6.14").refused("SNAPSHOT_FAILED", "raft snapshot", "3.5.33")
        assert (run.actions, node.etcd.version) == (RESTARTED, "3.5.33")

    def test_the_first_restart_obeys_the_stop_rule(self, node, cluster):
        node.before_call("QGET", cluster[2].stop)
        node.converge("3.6.14").blocked_by(("MEMBER_UNHEALTHY", client_url(2)))

    def test_the_second_restart_obeys_the_stop_rule(self, node, cluster):
        node.instead_of_start = lambda: (node.etcd.start(), cluster[2].stop())
        run = node.converge("3.6.14")
        assert "MEMBER_UNHEALTHY" in run.stderr
        assert (run.actions, node.etcd.version) == (RESTARTED, "3.5.33")

    def test_a_patch_upgrade_restarts_the_member_once(self, node):
        assert_upgrades(node, "3.5.37")


class TestNewMinorVersion:
    @pytest.fixture
    def node(self, deploy):
        return deploy("3.5.33")

    def test_is_refused_without_space_for_a_snapshot(self, node):
        node.etcd.database_size = 9800 << 20
        assert_refused(node, "3.6.14", ("DATA_DISK_FULL", "10000 MiB free", "10057 MiB", "/mnt/disks/etcd/archive-*"))

    def test_is_refused_on_a_stopped_member(self, node):
        node.etcd.stop("failed")
        node.converge("3.6.14").refused("UPGRADE_TOO_EARLY", "controller-0", "3.5.33").untouched()

    def test_is_refused_when_a_check_is_killed(self, node):
        node.before_call("df ", lambda: (-9, "", ""))
        node.converge("3.6.14").refused("CHECK_INTERRUPTED", "df was killed").untouched()

    def test_is_refused_when_another_member_fails_during_the_preparation(self, node, cluster):
        node.before_call("df ", cluster[2].stop)
        node.converge("3.6.14").blocked_by(("MEMBER_UNHEALTHY", client_url(2)))

    def test_ends_the_rollout_if_another_member_fails_soon_after_the_restart(self, node, cluster):
        node.clock.on_sleep(cluster[2].exit_as_removed)
        run = node.converge("3.6.14").refused(
            "UPGRADE_BROKE_MEMBER", client_url(2), "3.6.14", "docs/operate/upgrade.md"
        )
        assert (run.actions, run.stdout) == (RESTARTED, "")

    def test_continues_if_that_member_recovers_quickly(self, node, cluster):
        node.clock.on_sleep(cluster[2].stop, cluster[2].start)
        assert_upgrades(node, "3.6.14")
        assert node.clock.events == []

    def test_is_watched_only_in_the_run_that_starts_it(self, node):
        assert ["watching" in node.converge("3.6.14").ok().stderr for _ in range(2)] == [True, False]
