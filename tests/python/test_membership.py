"""The last phase removes members that are no longer declared, and prints the member list."""

import pytest
from fake_cluster import client_url, peer_url

THREE = ["controller-0", "controller-1", "controller-2"]


def listing(cluster, *names):
    """What `etcdctl member list` prints for the first three controllers, after the separator."""
    lines = [
        f"{cluster[index].member_id:x}, started, {name}, {peer_url(index)}, {client_url(index)}, false\n"
        for index, name in enumerate(names or THREE)
    ]
    return "\n\n" + "".join(lines)


def add_extra_members(cluster, *indexes, leader=1):
    cluster.grow(indexes)
    cluster.leader = cluster[leader].member_id


def test_it_prints_only_the_member_list_and_changes_nothing(node, cluster):
    assert node.membership().ok().untouched().stdout == listing(cluster)


def test_it_prints_only_the_member_list_after_removing_members(node, cluster):
    add_extra_members(cluster, 3, 4, leader=3)
    assert node.membership().ok().stdout == listing(cluster)


def test_an_unsafe_name_is_replaced_and_reported_but_blocks_nothing(node, cluster):
    add_extra_members(cluster, 3)
    cluster[2].member.name = "x, y\r::stop-commands::z"
    run = node.membership().ok()
    assert run.stdout == listing(cluster, "controller-0", "controller-1", "not-plain")
    run.warned("removed the member controller-3", "MEMBER_LIST_INVALID")


def test_it_prints_no_list_when_etcdctl_is_killed(node):
    node.before_call("member list", lambda: (-9, "", ""))
    assert node.membership().refused("CHECK_INTERRUPTED").untouched().stdout == ""


class TestUndeclaredMembers:
    def test_are_removed_and_the_declared_ones_stay(self, node, cluster):
        add_extra_members(cluster, 3, 4)
        assert node.membership().ok().actions == ["remove controller-3", "remove controller-4"]
        assert cluster.names() == THREE

    def test_are_removed_followers_first_and_the_leader_after_a_leadership_transfer(self, node, cluster):
        add_extra_members(cluster, 3, 4, leader=3)
        run = node.membership().ok()
        assert run.actions == ["remove controller-4", "move-leader controller-0", "remove controller-3"]
        assert f"--endpoints={client_url(3)} " in run.calls_with("move-leader")[0]

    def test_transfer_the_leadership_even_if_they_advertise_an_unsafe_client_url(self, node, cluster):
        add_extra_members(cluster, 3, leader=3)
        cluster[3].member.client_urls = ["https://odd_host:2379"]
        assert node.membership().ok().actions == ["move-leader controller-0", "remove controller-3"]

    def test_are_removed_although_they_no_longer_answer(self, node, cluster):
        add_extra_members(cluster, 3)
        cluster[3].hangs = True
        assert node.membership().ok().actions == ["remove controller-3"]

    def test_that_are_down_go_first_so_that_the_rest_keeps_its_quorum(self, node, cluster):
        cluster.leader = cluster[0].member_id
        cluster[2].stop()
        assert node.membership(size=1).ok().actions == ["remove controller-2", "remove controller-1"]

    def test_are_removed_although_a_declared_address_starts_with_theirs(self, node, cluster):
        add_extra_members(cluster, 3)
        cluster[3].member.peer_urls = ["https://10.240.0.1:2380"]
        assert node.membership().ok().actions == ["remove controller-3"]

    @pytest.mark.parametrize("request_", ["member remove", "move-leader"])
    def test_are_removed_although_an_answer_is_lost(self, node, cluster, request_):
        add_extra_members(cluster, 3, leader=3)
        cluster.lose_answer(request_)
        run = node.membership().ok()
        assert (run.actions, run.stdout) == (["move-leader controller-0", "remove controller-3"], listing(cluster))


class TestOneAtATime:
    @pytest.fixture(autouse=True)
    def five_members(self, cluster):
        add_extra_members(cluster, 3, 4)

    def test_every_declared_member_must_be_healthy_before_each_removal(self, node, cluster):
        node.before_call("member remove", lambda: node.clock.on_sleep(cluster[2].stop))
        run = node.membership().refused("MEMBER_UNHEALTHY", "controller-4")
        assert (run.actions, run.stdout) == (["remove controller-3"], "")

    def test_a_refused_removal_ends_the_phase(self, node, cluster):
        cluster.refuse("member remove", "etcdserver: re-configuration failed")
        assert node.membership().refused("MEMBER_CHANGE_REFUSED", "controller-3").actions == ["remove controller-3"]

    def test_a_missing_permission_is_reported_with_etcds_error(self, node, cluster):
        cluster.role = "none"
        run = node.membership().refused("MEMBER_CHANGE_REFUSED", "controller-3")
        assert "etcdserver: permission denied" in run.stderr
        assert len(cluster.members) == 5

    def test_a_killed_run_is_finished_by_the_next_one(self, node, cluster):
        node.kill_before(f"member remove {cluster[4].member_id:x}")
        assert node.membership().killed().actions == ["remove controller-3"]
        assert node.membership().ok().stdout == listing(cluster)


class TestNothingIsRemoved:
    @pytest.fixture(autouse=True)
    def five_members(self, cluster):
        add_extra_members(cluster, 3, 4, leader=4)

    def test_while_a_declared_member_is_unhealthy(self, node, cluster):
        cluster[1].hangs = True
        run = node.membership().refused("MEMBER_UNHEALTHY", ": controller-1", "status' prints the fix")
        assert "rejoin" not in run.stderr
        assert run.untouched().stdout == ""

    def test_while_this_controller_is_isolated_which_the_error_mentions(self, node):
        node.etcd.isolated = True
        node.membership().refused(
            "MEMBER_UNHEALTHY", "controller-1 controller-2 (as seen from controller-0"
        ).untouched()

    def test_while_a_member_runs_another_version(self, node, cluster):
        cluster[2].version = "3.4.9"
        node.membership().refused("OTHER_VERSION_RUNS", "3.4.10", "controller-2 3.4.9", "--replace").untouched()

    def test_while_the_members_disagree_on_the_member_list(self, node, cluster):
        cluster[2].stale_members = cluster.members[:3]
        node.membership().blocked_by("MEMBERS_DISAGREE")

    def test_while_a_member_has_a_peer_url_that_the_program_cannot_parse(self, node, cluster):
        cluster[3].member.peer_urls = ["https://[fd00::1]:2380"]
        node.membership().blocked_by("MEMBER_LIST_INVALID")

    def test_if_the_leadership_transfer_fails(self, node, cluster):
        cluster.remove(cluster[3].member)
        cluster.refuse("move-leader", "etcdserver: request timed out")
        run = node.membership().refused("LEADER_STAYS", "controller-4")
        assert (run.actions, run.stdout) == (["move-leader controller-0"], "")
