"""A CA is replaced in three steps. No member takes a step before every member has completed the previous one."""

import pki
import pytest
from fake_cluster import client_url
from phase_run import RESTARTED

# caActive and caTrusted.
OLD, BOTH, SIGNED, NEW = (1, [1]), (1, [1, 2]), (2, [1, 2]), (2, [2])


def certificates(step):
    """A certificate from another CA has another key."""
    return pki.issue("first" if step[0] == 1 else "second", active=step[0], trusted=step[1])


@pytest.fixture
def at(deploy):
    return lambda step, **options: deploy(certificates=certificates(step), **options)


def take(node, step):
    node.bootstrap(certificates(step)).ok()
    return node.converge()


def on(code, *indexes):
    return [(code, client_url(index)) for index in indexes or range(3)]


@pytest.mark.parametrize("ahead", [[], [1], [1, 2]], ids=["first member", "second member", "last member"])
@pytest.mark.parametrize(
    "before, step, actions",
    [(OLD, BOTH, RESTARTED), (BOTH, SIGNED, []), (SIGNED, NEW, RESTARTED)],
    ids=["trust both", "sign with the new one", "trust only the new one"],
)
def test_each_step_is_taken_once_the_previous_one_is_complete(at, before, step, actions, ahead):
    node = at(before)
    for index in ahead:
        node.cluster[index].use(certificates(step))
    assert take(node, step).ok().actions == actions
    assert (node.etcd.trusted, node.etcd.certificate()) == certificates(step)[:2]


def test_the_new_ca_may_sign_for_a_new_key_as_after_a_leak(at):
    node, new = at(BOTH), pki.issue("second", *SIGNED)
    node.bootstrap(new).ok()
    node.converge().ok()
    assert node.etcd.certificate() == new.cert


class TestRefused:
    def test_replacing_the_ca_in_one_step(self, at):
        take(at(OLD), NEW).blocked_by(*on("CA_STILL_USED"))

    def test_a_new_ca_in_place_of_a_lost_one_and_the_error_names_the_ways_out(self, at):
        reason = (
            "CA_STILL_USED",
            "is gone",
            "older state",
            "restore controller-N",
            "certificates.md#if-the-ca-is-lost",
        )
        take(at(OLD), NEW).blocked_by(reason, reason, reason)

    def test_signing_with_a_ca_in_the_step_that_adds_it(self, at):
        take(at(OLD), SIGNED).blocked_by(*on("CA_NOT_TRUSTED"))

    def test_a_ca_that_etcd_does_not_accept_and_the_error_has_its_reason(self, at):
        node = at(OLD, size=1)
        logged = '{"level":"warn","error":"latest balancer error: \\"remote error: tls: bad certificate\\""}'
        answers = iter([(1, "", f"{logged}\nError: context deadline exceeded\n")])
        node.bootstrap(certificates(SIGNED)).ok()
        node.before_call("member list", lambda: next(answers, None))
        node.converge().blocked_by(("CA_NOT_TRUSTED", "(etcdctl says: tls: bad certificate)"))

    def test_dropping_the_old_ca_while_all_members_use_it(self, at):
        run = take(at(BOTH), NEW).blocked_by(*on("CA_STILL_USED"))
        assert "put that CA back into caTrusted" in run.reasons[0]

    def test_dropping_the_old_ca_while_one_member_uses_it(self, at):
        node = at(SIGNED)
        node.cluster[1].use(certificates(BOTH))
        take(node, NEW).blocked_by(*on("CA_STILL_USED", 1))

    def test_dropping_the_new_ca_while_the_members_use_it(self, at):
        take(at(SIGNED), OLD).blocked_by(*on("CA_STILL_USED"))

    def test_signing_with_a_ca_that_one_member_does_not_trust_yet(self, at):
        node = at(BOTH)
        node.cluster[2].use(certificates(OLD))
        take(node, SIGNED).blocked_by(*on("CA_NOT_TRUSTED", 2))

    def test_signing_with_a_ca_that_the_only_member_does_not_trust_yet(self, at):
        take(at(OLD, size=1), SIGNED).blocked_by(*on("CA_NOT_TRUSTED", 0))

    def test_signing_with_a_ca_that_is_in_the_bundle_but_not_loaded_by_the_process(self, at):
        node = at(OLD)
        node.kill_before("systemctl restart")
        take(node, BOTH).killed()
        take(node, SIGNED).blocked_by(*on("CA_NOT_TRUSTED"))

    def test_any_change_while_a_member_is_stopped(self, node, cluster):
        cluster[2].stop()
        take(node, BOTH).blocked_by(("MEMBER_UNHEALTHY", client_url(2), "which CAs it trusts"))

    def test_any_change_while_a_member_completes_no_handshake(self, node, cluster):
        cluster[1].hangs = True
        take(node, BOTH).blocked_by(("MEMBER_UNHEALTHY", client_url(1), "which CAs it trusts"))

    def test_any_change_while_the_members_answer_no_client(self, node, cluster):
        cluster.refuse("endpoint health")
        cluster.refuse("member list")
        take(node, BOTH).blocked_by(*on("MEMBER_UNHEALTHY", 1, 2))


class TestOnAMemberThatIsDown:
    """test_rollback.py shows that it can take a step. It still cannot take an unsafe one."""

    @pytest.mark.parametrize("step, code", [(NEW, "CA_STILL_USED"), (SIGNED, "CA_NOT_TRUSTED")])
    def test_no_step_is_skipped_even_without_another_member_to_object(self, at, step, code):
        node = at(OLD, size=1)
        node.bootstrap(certificates(step)).ok()
        node.etcd.crash_loop()
        node.converge().blocked_by((code, node.name))

    def test_every_other_member_has_to_answer_and_to_accept_the_step(self, at):
        node = at(BOTH)
        node.bootstrap(certificates(OLD)).ok()
        node.etcd.crash_loop()
        node.cluster[1].use(certificates(SIGNED))
        node.cluster[2].stop()
        node.converge().blocked_by(*on("CA_STILL_USED", 1), *on("MEMBER_UNHEALTHY", 2))


class TestInterrupted:
    @pytest.mark.parametrize("call", ["systemctl enable", "systemctl restart"])
    def test_by_a_kill_it_continues_with_the_restart(self, node, call):
        node.kill_before(call)
        take(node, BOTH).killed()
        assert node.converge().ok().actions == RESTARTED
        assert node.etcd.trusted == certificates(BOTH).ca

    @pytest.mark.parametrize("then", [SIGNED, BOTH], ids=["run again", "reverted"])
    def test_by_a_kill_the_second_step_never_leaves_a_certificate_with_another_key(self, at, then):
        def installed(node):
            return (node.read("/etc/etcd/kubernetes.pem"), node.read("/etc/etcd/kubernetes-key.pem"))

        calls = [call for call in take(at(BOTH), SIGNED).ok().calls if not call.startswith(("fsync", "take the lock"))]
        seen = set()
        for position in range(len(calls)):
            node = at(BOTH)
            node.bootstrap(certificates(SIGNED)).ok()
            node.kill_before("", skip=position)
            node.converge().killed()
            seen.add(installed(node))
            assert take(node, then).ok().actions == []
            assert installed(node) == certificates(then)[1:]
        assert seen == {certificates(BOTH)[1:], certificates(SIGNED)[1:]}

    def test_by_a_stopped_member_it_continues_when_that_is_back(self, node, cluster):
        cluster[2].stop()
        take(node, BOTH).refused("MEMBER_UNHEALTHY")
        cluster[2].start()
        assert node.converge().ok().actions == RESTARTED
