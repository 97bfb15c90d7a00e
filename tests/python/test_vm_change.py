"""
What the Pulumi program is told when it asks controller-0 whether controller-1's VM may stop. test_stop_rule.py tests the
rule itself.
"""


def ask(node):
    """Returns the answer, followed by the code of each reason."""
    verdict = node.may_stop(target=1)
    assert node.actions == []
    return [verdict["answer"], *(reason["code"] for reason in verdict["reasons"])]


def test_is_allowed_if_its_own_member_is_the_one_that_is_down(node, cluster):
    cluster[1].stop()
    assert ask(node) == ["yes"]


def test_is_refused_in_every_run_while_another_member_is_down_and_allowed_once_it_is_back(node, cluster):
    cluster[2].stop()
    assert ask(node) == ask(node) == ["no", "MEMBER_UNHEALTHY"]
    cluster[2].start()
    assert ask(node) == ["yes"]


def test_is_refused_while_a_learner_has_not_been_promoted(node, cluster):
    cluster[2].member.is_learner = True
    assert ask(node) == ["no", "JOIN_UNFINISHED"]


def test_is_refused_for_an_alarm_except_nospace(node, cluster):
    """A full database may need larger disks before it can get a larger quota."""
    cluster.raise_alarm("NOSPACE")
    assert ask(node) == ["yes"]
    cluster.raise_alarm("CORRUPT")
    assert ask(node) == ["no", "ALARM_RAISED"]


def test_is_refused_while_the_controller_that_is_asked_waits_for_a_quorum(node, cluster):
    cluster[1].stop()
    cluster[2].stop()
    node.etcd.start()
    assert ask(node)[0] == "no"


def test_is_refused_by_a_new_vm_that_has_no_certificates_yet(node):
    node.replace_vm()
    assert ask(node)[0] == "no"
