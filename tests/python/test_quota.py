"""The database quota, and alarms. These use 3.5, whose etcdctl reports a member as unhealthy while any alarm is raised."""

import os

import pytest
from fake_controller import DATABASE, ETCD_ENV
from phase_run import RESTARTED

MIB = 1 << 20


def quota(mib):
    return f"{ETCD_ENV}ETCD_QUOTA_BACKEND_BYTES={mib * MIB}\n"


def set_sizes(cluster, mib):
    for etcd in cluster.etcds:
        etcd.database_size = mib * MIB


@pytest.fixture
def node(deploy):
    return deploy("3.5.33", env=quota(64))


def test_a_larger_quota_and_a_patch_release_take_one_restart(node):
    node.declare(quota(128))
    assert node.converge("3.5.37").ok().actions == RESTARTED
    assert (node.etcd.version, node.read("/etc/etcd/etcd.env")) == ("3.5.37", quota(128))
    node.converge("3.5.37").ok().untouched()


class TestFullDatabase:
    @pytest.fixture(autouse=True)
    def nospace(self, cluster):
        cluster.raise_alarm("NOSPACE", 1)
        cluster.raise_alarm("NOSPACE", 2)

    def test_a_member_restarts_for_a_larger_quota_even_if_a_killed_run_has_already_written_it(self, node):
        node.declare(quota(128))
        node.kill_before("systemctl reset-failed")
        node.converge().killed()
        assert node.read("/etc/etcd/etcd.env") == quota(128)
        assert node.converge().ok().warned("continuing without the lock").actions == RESTARTED

    @pytest.mark.parametrize("env", [quota(63), f"{quota(64)}ETCD_PRE_VOTE=true\n"], ids=["smaller", "other setting"])
    def test_a_member_does_not_restart_for_anything_else(self, node, env):
        node.declare(env)
        node.converge().blocked_by(("ALARM_RAISED", "alarm:NOSPACE"))

    @pytest.mark.parametrize("version", ["3.4.10", "3.5.33"])
    def test_another_alarm_blocks_even_the_restart_for_a_larger_quota(self, deploy, version):
        node = deploy(version, env=quota(64))
        node.cluster.raise_alarm("NOSPACE")
        node.cluster.raise_alarm("CORRUPT")
        node.declare(quota(128))
        # On 3.5 the alarm also fails the other members' health checks.
        unhealthy = ["MEMBER_UNHEALTHY"] * 2 if version == "3.5.33" else []
        node.converge().blocked_by(*unhealthy, ("ALARM_RAISED", "alarm:CORRUPT"))

    def test_the_last_phase_disarms_the_alarm_once_every_member_has_space_even_if_the_answer_is_lost(
        self, node, cluster
    ):
        set_sizes(cluster, 60)
        node.declare(quota(128))
        cluster.lose_answer("alarm disarm")
        node.membership().ok()
        assert cluster.alarms == []

    def test_the_last_phase_also_recognises_the_alarm_in_the_output_of_3_7(self, deploy):
        node = deploy("3.7.3", env=quota(64))
        node.cluster.raise_alarm("NOSPACE")
        node.membership().ok()
        assert node.cluster.alarms == []

    def test_the_last_phase_fails_if_the_alarm_stays(self, node, cluster):
        cluster.refuse("alarm disarm")
        node.membership().refused("ALARM_RAISED", "'npx --no etcd-on-gce etcdctl alarm disarm'")

    def test_a_member_does_not_restart_for_a_larger_quota_that_is_still_too_small(self, node, cluster):
        set_sizes(cluster, 64)
        node.declare(quota(66))
        node.converge().blocked_by(("QUOTA_TOO_SMALL", "64 MiB", "66 MiB", "defrag"))

    def test_the_last_phase_succeeds_with_a_warning_that_names_the_full_member_and_disarms_nothing(self, node, cluster):
        set_sizes(cluster, 30)
        cluster[1].database_size = 63 * MIB
        run = node.membership().ok()
        [warning] = [line for line in run.stderr.splitlines() if ": WARNING at " in line]
        for fragment in ("ALARM_RAISED", "controller-1 (63 of 64 MiB)", "etcd-on-gce defrag", "quotaBackendBytes"):
            assert fragment in warning
        assert "controller-2" not in warning and len(cluster.alarms) == 2
        assert len(run.stdout.lstrip().splitlines()) == 3

    def test_the_last_phase_disarms_nothing_while_another_alarm_is_raised(self, deploy):
        node = deploy("3.4.10", env=quota(64))
        node.cluster.raise_alarm("NOSPACE")
        node.cluster.raise_alarm("CORRUPT")
        node.membership().blocked_by(("ALARM_RAISED", "alarm:CORRUPT"))
        assert len(node.cluster.alarms) == 2

    def test_the_last_phase_disarms_nothing_if_it_cannot_check_for_other_alarms(self, node, cluster):
        answered = iter([None])
        node.before_call("alarm list", lambda: next(answered, (1, "", "")))
        node.membership().blocked_by("NO_QUORUM")
        assert len(cluster.alarms) == 2

    @pytest.mark.parametrize("is_new_vm", [False, True])
    def test_a_member_that_lost_its_data_joins_with_the_same_quota(self, node, cluster, is_new_vm):
        set_sizes(cluster, 64)
        node.lose_data()
        if is_new_vm:
            node.remove("/etc/etcd/etcd.env")
        assert "promote controller-0" in node.converge().ok().actions


class TestCorruptAlarm:
    """The error names the alarm, instead of the unhealthy members that it causes."""

    @pytest.fixture(autouse=True)
    def corrupt(self, cluster):
        cluster.raise_alarm("CORRUPT")

    def test_in_converge_without_changes(self, node):
        node.converge().refused("ALARM_RAISED", "alarm:CORRUPT").untouched()

    def test_in_a_join(self, node):
        node.lose_data()
        node.converge().refused("ALARM_RAISED", "alarm:CORRUPT").untouched()

    def test_in_the_last_phase(self, node):
        node.membership().refused("ALARM_RAISED", "alarm:CORRUPT")

    def test_while_the_database_is_also_full(self, node, cluster):
        cluster.raise_alarm("NOSPACE")
        assert "alarm:NOSPACE" not in node.membership().refused("ALARM_RAISED", "alarm:CORRUPT").error


class TestQuotaBelowTheDatabaseSizeIsRefused:
    REASON = ("QUOTA_TOO_SMALL", "65 MiB", "quotaBackendBytes 67108864 is only 64 MiB")

    @pytest.fixture
    def node(self, deploy):
        node = deploy(env=quota(128))
        set_sizes(node.cluster, 65)
        node.declare(quota(64))
        return node

    def test_on_a_running_member(self, node):
        node.converge().blocked_by(self.REASON)

    def test_on_a_stopped_member(self, node):
        node.etcd.stop("failed")
        os.truncate(node.path(DATABASE), 65 * MIB)
        node.converge().blocked_by(self.REASON)

    def test_on_a_member_in_a_crash_loop_while_the_others_are_stopped(self, node, cluster):
        node.etcd.crash_loop()
        cluster[1].stop()
        cluster[2].stop()
        os.truncate(node.path(DATABASE), 65 * MIB)
        node.converge().blocked_by(self.REASON)

    def test_on_a_controller_that_has_lost_its_data(self, node):
        node.lose_data()
        node.converge().blocked_by(self.REASON)

    def test_on_a_new_vm(self, node):
        node.lose_data()
        node.remove("/etc/etcd/etcd.env")
        node.converge().blocked_by(self.REASON)
