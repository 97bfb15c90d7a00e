"""The stop lock, the questions that are asked around a VM change, and `reboot`. test_stop_rule.py has the rule itself."""

import json

import pytest
from cluster.stop_lock import KEY, TTL_S
from fake_cluster import CLUSTER_ID, client_url
from fake_controller import OTHER_ENV
from phase_run import RESTARTED


class TestLock:
    def test_is_taken_by_may_stop_and_released_only_by_its_holder(self, node, cluster):
        assert node.may_stop(holder="first") == {"answer": "yes", "reasons": [], "warning": "", "hasLock": True}
        assert node.actions == []
        node.run("unlock", node.document(holder="second")).ok()
        assert cluster.value_of(KEY) == f"{CLUSTER_ID:x}:first"
        node.run("unlock", node.document(holder="first")).ok()
        assert cluster.value_of(KEY) is None

    def test_is_released_through_another_member_if_this_one_is_down(self, node, cluster):
        cluster[0].stop()
        node.may_stop(holder="first")
        node.run("unlock", node.document(holder="first")).ok()
        assert cluster.value_of(KEY) is None

    @pytest.mark.parametrize("stalled", [0, 1, 2])
    def test_is_released_after_a_restart_although_the_reads_of_one_member_stall(self, node, cluster, stalled):
        restarted = node.deployment.controller(2)
        restarted.declare(OTHER_ENV)
        restarted.instead_of_start = lambda: (cluster[2].start(), cluster[stalled].stall_reads(7))
        restarted.converge().ok().without_warnings()
        assert cluster.value_of(KEY) is None

    def test_that_no_member_releases_after_a_restart_is_a_warning(self, node, cluster):
        node.declare(OTHER_ENV)
        node.before_call("systemctl restart", lambda: cluster.refuse("txn"))
        node.converge().ok().warned("the stop lock could not be released")

    def test_that_no_member_releases_on_request_is_reported(self, node, cluster):
        node.may_stop(holder="first")
        cluster.refuse("txn")
        assert node.run("unlock", node.document(holder="first")).answer() == {"isReleased": False}

    def test_that_a_full_database_refuses_to_delete_is_not_reported_as_released(self, node):
        # etcd 3.4.10 rejects every transaction once its file has reached the quota, even one that only deletes.
        node.may_stop(holder="first")
        node.before_call(" txn", lambda: (1, "", "Error: etcdserver: mvcc: database space exceeded"))
        assert node.run("unlock", node.document(holder="first")).answer() == {"isReleased": False}

    def test_that_the_members_user_may_not_read_needs_no_release(self, node, cluster):
        cluster.role = "none"
        assert node.run("unlock", node.document(holder="first")).answer() == {"isReleased": True}

    def test_that_was_renewed_between_the_read_and_the_write_is_still_released(self, node, cluster):
        node.may_stop(holder="first")

        def renew_once():
            node.hooks.clear()
            cluster.hold_lock("first")

        node.before_call(" txn", renew_once)
        assert node.run("unlock", node.document(holder="first")).answer() == {"isReleased": True}
        assert cluster.value_of(KEY) is None

    @pytest.mark.parametrize(
        "obstacle",
        [
            pytest.param(lambda cluster: setattr(cluster, "role", "none"), id="no permission"),
            pytest.param(lambda cluster: cluster.raise_alarm("NOSPACE"), id="full database"),
            pytest.param(lambda cluster: (cluster[0].stop(), cluster[1].stop()), id="no quorum"),
        ],
    )
    def test_that_could_not_be_taken_is_not_reported_as_held(self, node, cluster, obstacle):
        obstacle(cluster)
        verdict = node.may_stop(holder="first")
        assert (verdict["answer"], verdict["hasLock"]) == ("yes", False)

    def test_outlasts_its_lease_if_its_holder_renews_it(self, node, cluster):
        node.may_stop(holder="first")
        for holder in ("first", "second"):
            node.clock.elapsed += TTL_S * 0.75
            node.run("renew-lock", node.document(holder=holder)).ok()
            assert cluster.lock_holder == "first"

    def test_of_another_holder_means_wait_unless_it_is_from_before_a_restore(self, node, cluster):
        cluster.hold_lock("second")
        verdict = node.may_stop()
        assert verdict["answer"] == "wait" and "(second)" in verdict["reasons"][0]["message"]
        cluster.hold_lock("second", cluster_id=0xABC)
        assert node.may_stop()["answer"] == "yes"

    def test_without_a_lease_is_ignored_because_it_would_never_expire(self, node, cluster):
        cluster.put(KEY, f"{CLUSTER_ID:x}:by-hand")
        assert node.may_stop()["answer"] == "yes"

    def test_that_another_tool_takes_between_the_read_and_the_write_means_wait(self, node, cluster):
        node.before_call(" txn", lambda: cluster.hold_lock("second"))
        assert node.may_stop()["answer"] == "wait"
        assert cluster.value_of(KEY).endswith(":second")

    @pytest.mark.parametrize("error", ["etcdserver: mvcc: database space exceeded", "etcdserver: permission denied"])
    def test_that_cannot_be_written_is_skipped_with_a_warning(self, node, cluster, error):
        cluster.refuse("txn", error)
        verdict = node.may_stop()
        assert verdict["answer"] == "yes" and "without the lock" in verdict["warning"]

    def test_is_held_from_before_the_health_checks_until_the_restarted_member_is_healthy(self, node, cluster):
        node.declare(OTHER_ENV)
        steps = node.converge().ok().order(" txn", "endpoint health", "systemctl restart")
        assert steps[steps.index(" txn") :] == [
            " txn",
            *["endpoint health"] * 3,
            "systemctl restart",
            "endpoint health",
            " txn",
        ]
        assert cluster.value_of(KEY) is None

    def test_that_is_never_released_prevents_a_restart(self, node, cluster):
        node.declare(OTHER_ENV)
        cluster.hold_lock("reboot", seconds=3600)
        node.converge().blocked_by(("STOP_IN_PROGRESS", "(reboot)"))

    def test_of_a_killed_run_is_waited_out(self, node, cluster):
        node.declare(OTHER_ENV)
        cluster.hold_lock("reboot")
        assert node.converge().ok().actions == RESTARTED
        assert node.clock.elapsed >= TTL_S


def test_may_stop_counts_the_members_that_etcd_lists_although_only_one_is_declared(node, cluster):
    cluster[2].hangs = True
    [reason] = node.may_stop(size=1)["reasons"]
    assert reason == {"code": "MEMBER_UNHEALTHY", "message": f"{client_url(2)} is not healthy"}
    assert cluster.value_of(KEY) is None


@pytest.mark.parametrize(
    "change, state",
    [
        pytest.param(lambda cluster: None, "serving", id="healthy"),
        pytest.param(lambda cluster: cluster[0].stall_reads(8), "serving", id="stalled reads"),
        pytest.param(lambda cluster: cluster[0].stall_reads(3600), "unhealthy", id="no reads"),
        pytest.param(lambda cluster: setattr(cluster[0], "lag", 1000), "unhealthy", id="lagging"),
        pytest.param(lambda cluster: cluster[0].stop("failed"), "stopped", id="failed"),
        pytest.param(lambda cluster: cluster[0].crash_loop(), "stopped", id="crash loop"),
        pytest.param(lambda cluster: (cluster[1].stop(), cluster[2].stop()), "no-quorum", id="others stopped"),
    ],
)
def test_member_state(node, cluster, change, state):
    change(cluster)
    answer = node.run("member-state", node.document()).answer()
    assert answer == {"state": state, "hasData": True, "hasServed": True}


def test_may_restore_says_yes_only_while_etcd_is_stopped_everywhere_even_on_a_new_vm(node, cluster):
    def ask():
        verdict = node.run("may-restore", node.document()).answer()
        return verdict["answer"], [reason["code"] for reason in verdict["reasons"]]

    cluster[1].stop()
    cluster[2].stop()
    assert ask() == ("no", ["ETCD_RUNS"])
    node.replace_vm()
    assert ask() == ("yes", [])
    cluster[2].start()
    assert ask() == ("no", ["ETCD_RUNS"])


class TestReboot:
    @pytest.fixture(autouse=True)
    def reboot_required(self, node):
        node.write("/run/reboot-required", "")

    @staticmethod
    def reboot(node):
        return node.run("reboot", node.document(holder="reboot"))

    def test_happens_while_every_other_member_is_healthy_and_is_marked_as_begun(self, node):
        assert self.reboot(node).ok().actions == ["reboot"]
        assert node.exists("/run/etcd-node/reboot-begun")

    def test_is_skipped_if_another_run_has_just_rebooted_the_vm(self, node):
        node.remove("/run/reboot-required")
        self.reboot(node).ok().untouched()

    def test_succeeds_if_another_run_is_already_shutting_the_vm_down(self, node):
        node.system_state = "stopping"
        assert self.reboot(node).ok().actions == []

    def test_fails_if_systemd_cannot_schedule_it_for_another_reason(self, node):
        node.broken_units = {"reboot.timer"}
        self.reboot(node).refused("COMMAND_FAILED")

    def test_is_refused_while_another_member_is_unhealthy(self, node, cluster):
        cluster[2].hangs = True
        verdict = json.loads(self.reboot(node).ok().untouched().stdout)
        [reason] = verdict["reasons"]
        assert verdict["answer"] == "no"
        assert reason["code"] == "MEMBER_UNHEALTHY" and client_url(2) in reason["message"]


@pytest.mark.parametrize("request_", ["reboot", "defrag"])
def test_maintenance_is_refused_between_the_removal_of_a_lost_member_and_its_join(node, cluster, request_):
    node.write("/run/reboot-required", "")
    cluster.remove(cluster[2].member)
    verdict = json.loads(node.run(request_, node.document(holder=request_)).ok().untouched().stdout)
    assert (verdict["answer"], verdict["reasons"][0]["code"]) == ("no", "JOIN_UNFINISHED")
    assert cluster.value_of(KEY) is None
