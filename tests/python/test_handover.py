"""Who takes over when the leader is about to stop, and how many elections a change to all members causes."""

import pytest
from fake_cluster import client_url
from fake_controller import ETCD_ENV, OTHER_ENV
from phase_run import RESTARTED


def make_leader(cluster, index):
    cluster.leader = cluster[index].member_id


def restart(node, env=OTHER_ENV):
    node.declare(env)
    return node.converge()


@pytest.fixture
def leader(node, cluster):
    make_leader(cluster, 0)
    return node


@pytest.mark.parametrize("size, elections", [(3, [[2, 1], [0], [2, 1]]), (5, [[4, 3], [2], [1]])])
@pytest.mark.parametrize("stall_s", [0, 7])
def test_rolling_restarts_cause_at_most_two_elections_each_and_leave_no_lock(deploy, size, elections, stall_s):
    first = deploy(size=size)
    cluster = first.cluster
    make_leader(cluster, 0)
    cluster.stall_after_election_s = stall_s
    for env, expected in zip((OTHER_ENV, ETCD_ENV, OTHER_ENV), elections):
        cluster.elections.clear()
        for node in first.deployment.all():
            assert restart(node, env).ok().without_warnings().actions[-2:] == RESTARTED
            assert cluster.lock_holder == ""
        assert cluster.elections == expected


def test_the_rule_is_asked_again_after_the_transfer_and_the_lock_is_kept_in_between(leader, cluster):
    holders = []
    leader.before_call("move-leader", lambda: holders.append(cluster.lock_holder))
    steps = restart(leader).ok().order("endpoint health", "move-leader", "systemctl enable", "systemctl restart")
    assert steps[steps.index("move-leader") :][:6] == [
        "move-leader",
        *["endpoint health"] * 3,
        "systemctl enable",
        "systemctl restart",
    ]
    assert holders == ["pulumi-up/controller-0"]


def test_the_former_leader_is_left_as_it_was_if_another_member_fails_during_the_transfer(leader, cluster):
    leader.before_call("move-leader", cluster[1].stop)
    run = restart(leader).refused("MEMBER_UNHEALTHY")
    assert run.reasons == [f"MEMBER_UNHEALTHY: {client_url(1)} is not healthy"]
    assert (run.actions, run.after) == (["move-leader controller-2"], run.before)
    assert cluster.lock_holder == ""


def test_the_leader_stays_if_the_rule_refuses_the_stop(leader, cluster):
    cluster[1].stop()
    restart(leader).blocked_by("MEMBER_UNHEALTHY")
    assert cluster.elections == []


def test_a_follower_is_checked_once_and_causes_no_election(node, cluster):
    assert len(restart(node).ok().calls_with("alarm list")) == 1
    assert cluster.elections == []


@pytest.mark.parametrize("lagging, successor", [([4], 3), ([4, 3], 2), ([3], 4)])
def test_a_member_that_has_not_caught_up_is_passed_over(deploy, lagging, successor):
    node = deploy(size=5)
    make_leader(node.cluster, 0)
    for index in lagging:
        node.cluster[index].lag = 1000
    restart(node).ok()
    assert node.cluster.elections == [successor]


def test_an_unhealthy_member_is_passed_over_when_an_unhealthy_leader_stops(deploy):
    node = deploy(size=5)
    make_leader(node.cluster, 0)
    for index in (0, 4):
        node.cluster[index].stall_reads(3600)
    assert node.deployment.controller(1).may_stop(target=0, expects_stop=True)["answer"] == "yes"
    assert node.cluster.elections == [3]


@pytest.mark.parametrize("listed, declared", [(5, 3), (3, 5)])
def test_a_member_that_is_about_to_leave_or_has_yet_to_join_is_passed_over(deploy, listed, declared):
    node = deploy(size=listed)
    make_leader(node.cluster, 0)
    node.declare(OTHER_ENV)
    node.converge(size=declared).ok()
    assert node.cluster.elections == [2]


def test_the_only_member_restarts_without_a_transfer(deploy):
    run = restart(deploy(size=1)).ok()
    assert (run.actions, run.calls_with("move-leader")) == (RESTARTED, [])


@pytest.mark.parametrize("result", [(1, "", "Error: etcdserver: permission denied"), (124, "", ""), (137, "", "")])
def test_a_transfer_that_fails_is_tried_once_and_does_not_fail_the_run(leader, result):
    leader.before_call("move-leader", lambda: result)
    run = restart(leader).ok().without_warnings()
    assert (run.actions, len(run.calls_with("move-leader"))) == (RESTARTED, 1)


def test_a_new_patch_release_is_a_routine_change(leader, cluster):
    leader.converge("3.4.23").ok()
    assert cluster.elections == [2]


def test_a_change_of_minor_version_leaves_the_choice_to_etcd(deploy):
    node = deploy("3.5.33")
    make_leader(node.cluster, 0)
    run = node.converge("3.6.17").ok()
    assert (run.actions, run.calls_with("move-leader")) == (RESTARTED, [])


class TestBeforeAVmChange:
    @pytest.mark.parametrize("asker", [1, 2])
    def test_the_leader_hands_over_whichever_controller_is_asked(self, node, cluster, asker):
        assert node.deployment.controller(asker).may_stop(target=1, expects_stop=True)["answer"] == "yes"
        assert (cluster.elections, cluster.lock_holder) == ([0], "up")

    def test_the_leader_stays_if_the_plan_does_not_expect_its_vm_to_stop(self, node, cluster):
        assert node.may_stop(target=1, expects_stop=False)["answer"] == "yes"
        assert cluster.elections == []

    def test_only_the_second_answer_counts(self, node, cluster):
        node.before_call("move-leader", cluster[2].stop)
        assert node.may_stop(target=1, expects_stop=True)["answer"] == "no"
        assert cluster.lock_holder == ""

    @pytest.mark.parametrize("upgraded", [[], [0], [1]])
    def test_a_change_of_minor_version_leaves_the_choice_to_etcd(self, deploy, upgraded):
        node = deploy("3.5.33")
        for index in upgraded:
            node.cluster[index].version = "3.6.17"
        assert node.may_stop(target=1, expects_stop=True, version="3.6.17")["answer"] == "yes"
        assert node.cluster.elections == []
