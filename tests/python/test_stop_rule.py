"""The rule that decides whether a member may stop, asked through the same code that observes the real cluster."""

from itertools import product

import inputs
import pytest
from cluster.live_cluster import LiveCluster
from cluster.stop_lock import TTL_S
from cluster.stop_rule import Stop, may_stop
from fake_cluster import client_url, peer_url

DECLARED = "/var/lib/etcd-node/declared"


def ask(node, target, asker=None, holder="up", **stop):
    """By default the target's own controller asks."""
    asking = node.deployment.controller(target if asker is None else asker)
    with asking.running("may-stop", ""):
        return may_stop(LiveCluster(inputs.Declared(**asking.document())), Stop(peer_url(target), holder, **stop))


def codes(verdict):
    return [reason.code for reason in verdict.reasons]


def stop(cluster, *indexes):
    for index in indexes:
        cluster[index].stop()


@pytest.mark.parametrize("size", [1, 3, 5, 7])
def test_a_member_of_a_healthy_cluster_may_stop_and_the_caller_holds_the_lock(deploy, size):
    node = deploy(size=size)
    assert ask(node, 0).answer == "yes"
    assert node.cluster.lock_holder == "up"


@pytest.mark.parametrize("size", [3, 5])
def test_in_no_state_of_the_cluster_may_a_serving_member_stop_while_another_is_down(deploy, size):
    node = deploy(size=size)
    # The other members are interchangeable, so one of them is enough as the second asker.
    for asker, states in product([0, 1], product(["serving", "stopped", "failing", "isolated"], repeat=size - 1)):
        for etcd, state in zip(node.cluster.etcds[1:], states):
            etcd.state = "inactive" if state == "stopped" else "active"
            etcd.fails_clients, etcd.isolated = state == "failing", state == "isolated"
        assert ask(node, 0, asker).answer == ("yes" if set(states) == {"serving"} else "no"), (states, asker)


def test_a_refusal_names_the_member_that_is_down_and_leaves_no_lock(node, cluster):
    stop(cluster, 2)
    assert list(map(str, ask(node, 0).reasons)) == [f"MEMBER_UNHEALTHY: {client_url(2)} is not healthy"]
    assert cluster.lock_holder == ""


def test_a_member_whose_etcd_is_stopped_may_stop_even_without_a_quorum(node, cluster):
    stop(cluster, 0, 1, 2)
    assert ask(node, 1).answer == "yes"


def test_a_stopped_member_waits_for_the_lock_because_its_holder_may_go_on_to_stop_another(node, cluster):
    stop(cluster, 0)
    cluster.hold_lock("defrag")
    assert ask(node, 0).answer == "wait"


def test_a_stopped_member_takes_the_lock_so_that_no_tool_stops_another_once_it_is_back(node, cluster):
    stop(cluster, 0)
    assert ask(node, 0).answer == "yes"
    assert cluster.lock_holder == "up"


def test_a_member_that_a_defragmentation_will_start_again_does_not_count_as_stopped(node, cluster):
    stop(cluster, 0, 1)
    node.unit_properties["etcd-defrag"] = {"SubState": "start"}
    assert ask(node, 0).answer == "no"


@pytest.mark.parametrize(
    "held_by, holder, answer",
    [
        ("up/controller-0/first", "up/controller-0/second", "wait"),
        ("up/controller-0", "up/controller-0/first", "wait"),
        ("up/controller-0/first", "up/controller-0", "yes"),
        ("up/controller-01", "up/controller-0", "wait"),
    ],
)
def test_only_a_restart_shares_the_lock_of_a_vm_change_and_leaves_it_in_place(node, cluster, held_by, holder, answer):
    cluster.hold_lock(held_by)
    assert ask(node, 0, holder=holder).answer == answer
    assert cluster.lock_holder == held_by


def test_another_controller_cannot_tell_that_without_a_quorum(node, cluster):
    stop(cluster, 0, 1)
    assert ask(node, 1, asker=2).answer == "no"


def test_a_member_that_the_quorum_runs_without_may_stop_although_a_second_is_down(deploy):
    node = deploy(size=5)
    node.etcd.isolated = True
    stop(node.cluster, 1)
    assert ask(node, 0, asker=2).answer == "yes"


def test_an_unhealthy_member_that_the_quorum_still_needs_must_not_stop(node, cluster):
    node.etcd.fails_clients = True
    stop(cluster, 2)
    assert ask(node, 0, asker=1).answer == "no"


@pytest.mark.parametrize("stopped, answer", [([0], "yes"), ([0, 1], "no"), ([0, 1, 2, 3, 4], "no")])
def test_the_data_of_a_stopped_member_may_only_be_deleted_while_all_others_are_healthy(deploy, stopped, answer):
    node = deploy(size=5)
    stop(node.cluster, *stopped)
    assert ask(node, 0, deletes_data=True).answer == answer


def test_a_controller_that_etcd_does_not_list_may_stop(node, cluster):
    stop(cluster, 2)
    assert ask(node, 3, asker=0).answer == "yes"


def test_a_member_that_is_listed_under_another_address_is_not_mistaken_for_a_non_member(node, cluster):
    cluster[0].member.peer_urls = ["https://controller-0:2380"]
    assert codes(ask(node, 0)) == ["PEER_URL_CHANGED"]


@pytest.mark.parametrize("is_learner", [True, False])
def test_no_member_stops_while_another_is_joining(node, cluster, is_learner):
    cluster.add(3, learner=is_learner)
    assert codes(ask(node, 0)) == ["JOIN_UNFINISHED"]


@pytest.mark.parametrize("size, is_maintenance, answer", [(3, True, "no"), (3, False, "yes"), (5, True, "yes")])
def test_after_a_member_was_removed_maintenance_must_leave_a_quorum(deploy, size, is_maintenance, answer):
    node = deploy(size=size)
    node.cluster.remove(node.cluster[2].member)
    assert ask(node, 0, is_maintenance=is_maintenance).answer == answer


def test_the_learner_itself_may_stop(node, cluster):
    cluster[2].member.is_learner = True
    assert ask(node, 2).answer == "yes"


def test_no_member_may_stop_while_the_members_disagree(node, cluster):
    cluster[2].stale_members = cluster.members[1:]
    assert codes(ask(node, 0)) == ["MEMBERS_DISAGREE"]


@pytest.mark.parametrize("request_", ["lease grant", "alarm list"])
def test_no_member_may_stop_if_none_answers(node, cluster, request_):
    cluster.refuse(request_)
    assert codes(ask(node, 0)) == ["NO_QUORUM"]


@pytest.mark.parametrize(
    "alarms, relieves_nospace, answer",
    [
        (["NOSPACE"], False, "no"),
        (["NOSPACE"], True, "yes"),
        (["CORRUPT"], True, "no"),
        (["NOSPACE", "CORRUPT"], True, "no"),
    ],
)
def test_an_alarm_blocks_a_stop_unless_the_change_relieves_it(node, cluster, alarms, relieves_nospace, answer):
    for alarm in alarms:
        cluster.raise_alarm(alarm)
    assert ask(node, 0, relieves_nospace=relieves_nospace).answer == answer


def test_without_permission_to_write_the_lock_it_warns_and_still_checks_health(node, cluster):
    cluster.role = "none"
    verdict = ask(node, 0)
    assert (verdict.answer, "permission denied" in verdict.warning) == ("yes", True)
    stop(cluster, 1)
    assert ask(node, 0).answer == "no"


def test_a_second_tool_waits_even_if_it_asks_in_the_middle_of_the_first_ones_check(node, cluster):
    second = []

    def ask_once():
        node.hooks.clear()
        second.append(ask(node, 1, asker=0, holder="reboot"))

    node.before_call("endpoint health", ask_once)
    assert ask(node, 0).answer == "yes"
    assert [verdict.answer for verdict in second] == ["wait"]
    assert cluster.lock_holder == "up"


def test_once_a_killed_runs_lock_has_expired_the_health_check_still_protects_the_cluster(node, cluster):
    ask(node, 0)
    stop(cluster, 0)
    node.clock.elapsed += TTL_S
    assert codes(ask(node, 1, holder="reboot")) == ["MEMBER_UNHEALTHY"]


def test_a_holder_may_ask_again_and_is_checked_again(node, cluster):
    assert [ask(node, 0).answer, ask(node, 0).answer] == ["yes", "yes"]
    stop(cluster, 1)
    assert ask(node, 0).answer == "no"


class TestReadsThatStallAfterALeadershipTransfer:
    @staticmethod
    def stall_at_the_health_check(node, indexes, seconds=7):
        def stall():
            del node.hooks["endpoint health"]
            for index in indexes:
                node.cluster[index].stall_reads(seconds)

        node.before_call("endpoint health", stall)

    @pytest.mark.parametrize("stalled", [[0], [1], [2], [0, 1, 2]])
    def test_they_are_waited_for(self, node, cluster, stalled):
        self.stall_at_the_health_check(node, stalled)
        assert ask(node, 0).answer == "yes"
        assert all(cluster[index].reads_stall_until <= node.clock.elapsed for index in stalled)

    def test_a_stalled_target_does_not_count_as_down_so_a_member_that_is_down_still_blocks_it(self, deploy):
        node = deploy(size=5)
        stop(node.cluster, 4)
        self.stall_at_the_health_check(node, [0])
        assert list(map(str, ask(node, 0).reasons)) == [f"MEMBER_UNHEALTHY: {client_url(4)} is not healthy"]

    def test_that_also_holds_if_the_election_was_still_going_on_when_the_checks_began(self, deploy):
        node = deploy(size=5)
        stop(node.cluster, 4)
        self.stall_at_the_health_check(node, [0])
        no_leader = iter([(0, '"Leader" : 0\n', "")] * 3)
        node.before_call("endpoint status", lambda: next(no_leader, None))
        assert codes(ask(node, 0)) == ["MEMBER_UNHEALTHY"]

    def test_every_member_is_checked_again_after_the_wait(self, node, cluster):
        self.stall_at_the_health_check(node, [1])
        node.clock.on_sleep(cluster[2].stop)
        assert list(map(str, ask(node, 0).reasons)) == [f"MEMBER_UNHEALTHY: {client_url(2)} is not healthy"]

    def test_the_lock_is_taken_although_they_stalled_on_every_member_when_it_was_requested(self, node, cluster):
        for index in range(3):
            cluster[index].stall_reads(15)
        assert (ask(node, 0).answer, cluster.lock_holder) == ("yes", "up")

    @pytest.mark.parametrize("timeout_in, answer", [("", "no"), ("/etc/etcd", "yes"), (DECLARED, "yes")])
    def test_the_wait_grows_with_the_old_or_the_new_election_timeout(self, node, cluster, timeout_in, answer):
        if timeout_in:
            node.write(f"{timeout_in}/etcd.env", "ETCD_ELECTION_TIMEOUT=5000\n")
        # Each failed check takes no time here, so that only the rule's own waiting counts.
        cluster.refuse("endpoint health", at=1)
        ends = node.clock.elapsed + 15
        node.before_call("alarm list", lambda: cluster.refusals.clear() if node.clock.elapsed >= ends else None)
        assert ask(node, 0).answer == answer

    def test_a_member_whose_reads_never_recover_is_down(self, node, cluster):
        cluster[1].stall_reads(3600)
        assert codes(ask(node, 0)) == ["MEMBER_UNHEALTHY"]
        assert ask(node, 1).answer == "yes"

    @pytest.mark.parametrize(
        "fault",
        [
            pytest.param(lambda etcd: etcd.stop(), id="stopped"),
            pytest.param(lambda etcd: etcd.crash_loop(), id="crashing"),
            pytest.param(lambda etcd: setattr(etcd, "hangs", True), id="frozen"),
        ],
    )
    @pytest.mark.parametrize("target, answer", [(0, "no"), (2, "yes")])
    def test_a_member_that_does_not_answer_is_not_waited_for(self, node, cluster, fault, target, answer):
        fault(cluster[2])
        node.clock.on_sleep(lambda: pytest.fail("it waited"))
        assert ask(node, target, asker=0).answer == answer
        # These two questions are asked at once, and each further one would cost another timeout.
        checks = [call.partition(f"{client_url(2)} endpoint ")[2] for call in node.calls]
        assert list(filter(None, checks)) == ["status -w fields", "health"]

    @pytest.mark.parametrize("leader", [0, 0xABC])
    def test_a_member_that_names_no_leader_or_another_one_is_not_waited_for(self, node, cluster, leader):
        cluster.refuse("endpoint health", at=2)
        node.before_call(f"{client_url(2)} endpoint status", lambda: (0, f'"Leader" : {leader}\n', ""))
        node.clock.on_sleep(lambda: pytest.fail("it waited"))
        assert codes(ask(node, 0)) == ["MEMBER_UNHEALTHY"]

    def test_members_without_a_quorum_are_not_waited_for(self, deploy):
        node = deploy(size=5)
        stop(node.cluster, 2, 3, 4)
        node.clock.on_sleep(lambda: pytest.fail("it waited"))
        assert ask(node, 0).answer == "no"


def disconnect(cluster, *pairs):
    for one, other in pairs:
        cluster[one].lost_peers.add(other)
        cluster[other].lost_peers.add(one)


class TestPathsBetweenTheRemainingMembers:
    def test_the_only_member_that_both_others_reach_must_not_stop(self, node, cluster):
        disconnect(cluster, (0, 2))
        verdict = ask(node, 1)
        assert (codes(verdict), cluster.lock_holder) == (["PEERS_DISCONNECTED"], "")
        assert f"{peer_url(0)} and {peer_url(2)}" in verdict.reasons[0].what
        assert ask(node, 0).answer == "yes"

    def test_that_also_holds_if_it_only_votes(self, node, cluster):
        disconnect(cluster, (0, 2))
        cluster[1].fails_clients = True
        assert codes(ask(node, 1)) == ["PEERS_DISCONNECTED"]

    @pytest.mark.parametrize("last, answer", [((3, 4), "yes"), ((2, 4), "no")])
    def test_of_five_members_one_that_remains_must_reach_two_others(self, deploy, last, answer):
        node = deploy(size=5)
        disconnect(node.cluster, (0, 3), (0, 4), (2, 3), last)
        assert ask(node, 1).answer == answer

    def test_a_member_that_has_had_no_contact_since_its_restart_overrules_a_stale_gauge(self, node, cluster):
        cluster[0].unseen_peers.add(2)
        assert codes(ask(node, 1)) == ["PEERS_DISCONNECTED"]

    def test_a_member_that_is_reconnecting_is_waited_for(self, node, cluster):
        disconnect(cluster, (0, 2))
        node.clock.on_sleep(lambda: None, cluster[0].lost_peers.clear)
        assert (ask(node, 1).answer, node.clock.events) == ("yes", [])

    def test_health_is_checked_again_after_that_wait(self, node, cluster):
        disconnect(cluster, (0, 2))
        node.clock.on_sleep(cluster[2].stop)
        assert codes(ask(node, 1)) == ["MEMBER_UNHEALTHY"]

    def test_a_path_that_cannot_be_checked_does_not_block(self, node, cluster):
        disconnect(cluster, (0, 2))
        cluster.refuse("/metrics")
        assert ask(node, 1).answer == "yes"

    def test_a_stopped_member_is_not_held_back(self, node, cluster):
        disconnect(cluster, (0, 2))
        stop(cluster, 1)
        assert ask(node, 1).answer == "yes"
