"""After `etcdctl member update`, a member has a peer URL that is not declared. It must not be mistaken for a non-member."""

import pytest
from fake_cluster import peer_url
from fake_controller import OTHER_ENV

BY_NAME = "https://controller-0:2380"


def update(cluster, index, urls):
    """Changes the peer URLs, and returns the reason that the program should give."""
    member = cluster[index].member
    member.peer_urls = urls.split(",")
    fix = f"'npx --no etcd-on-gce etcdctl member update {member.id:x} --peer-urls={peer_url(index)}'"
    return "PEER_URL_CHANGED", f"controller-{index} with the peer URL {urls}", fix


@pytest.mark.parametrize(
    "urls",
    [
        BY_NAME,
        "https://CONTROLLER-0.internal:2380",
        "https://10.240.0.10:2390",
        f"{peer_url(0)},{BY_NAME}",
        f"{BY_NAME},{peer_url(0)}",
    ],
)
def test_the_member_keeps_running_and_the_error_has_the_command_that_reverts_the_change(node, cluster, urls):
    reason = update(cluster, 0, urls)
    node.converge().blocked_by(reason)


def test_a_member_that_also_has_another_name_is_recognised_by_its_id(node, cluster):
    reason = update(cluster, 0, BY_NAME)
    cluster[0].member.name = "somebody"
    node.converge().blocked_by(reason)


def test_a_member_that_does_not_answer_is_recognised_by_its_name(node, cluster):
    reason = update(cluster, 0, BY_NAME)
    node.etcd.stay_activating()
    node.converge().blocked_by(reason)


def test_another_members_changed_url_blocks_a_restart(node, cluster):
    reason = update(cluster, 2, f"{peer_url(2)},https://controller-2:2380")
    node.declare(OTHER_ENV)
    node.converge().blocked_by(reason)


@pytest.mark.parametrize("url", ["https://[fd00::10]:2380", "HTTPS://10.240.0.10:2380", "https://10.240.0.10:2380/"])
def test_a_member_whose_url_the_program_cannot_parse_keeps_running(node, cluster, url):
    update(cluster, 0, url)
    node.converge().untouched()


def test_a_different_name_alone_is_no_problem(node, cluster):
    cluster[0].member.name = "somebody"
    node.converge().ok().untouched()


def test_a_member_without_data_does_not_join_a_second_time(node, cluster):
    reason = update(cluster, 0, BY_NAME)
    node.lose_data()
    node.converge().blocked_by(reason)


def test_the_last_phase_does_not_remove_the_member(node, cluster):
    reason = update(cluster, 2, "https://controller-2:2380")
    node.membership().blocked_by(reason)


def test_no_vm_may_stop(node, cluster):
    code, *_ = update(cluster, 2, "https://controller-2:2380")
    conflict, unhealthy = node.may_stop(target=1)["reasons"]
    assert conflict["code"] == code
    # The fake has no DNS.
    assert unhealthy == {"code": "MEMBER_UNHEALTHY", "message": "https://controller-2:2379 is not healthy"}


def test_a_declared_controller_that_is_stopped_and_not_listed_is_no_conflict(node, cluster):
    cluster.remove(cluster[2].member)
    node.converge().ok().untouched()
