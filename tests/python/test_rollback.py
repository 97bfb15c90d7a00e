"""
Each kind of change that can be rolled back breaks each member in turn. Restoring the old settings must then be enough,
without repairing that member first. The fixture fails a test in which a member is stopped while another one is down.
"""

from typing import NamedTuple

import pki
import pytest
from fake_cluster import Etcd, minor
from fake_controller import ETCD_ENV, OTHER_ENV


class Settings(NamedTuple):
    version: str = "3.5.33"
    env: str = ETCD_ENV
    ca_active: int = 1
    ca_trusted: tuple = (1,)
    certificate: str = "first"

    @property
    def certificates(self):
        return pki.issue(self.certificate, self.ca_active, self.ca_trusted)


def quota(gib):
    return Settings(env=f"{ETCD_ENV}ETCD_QUOTA_BACKEND_BYTES={gib << 30}\n")


TRUSTS_BOTH, SIGNED_BY_NEW = Settings(ca_trusted=(1, 2)), Settings(ca_active=2, ca_trusted=(1, 2))
# The settings before and after each change.
RESTARTS = {
    "a flag": (Settings(), Settings(env=OTHER_ENV)),
    "a larger quota": (quota(2), quota(4)),
    "a smaller quota": (quota(4), quota(2)),
    "a patch release": (Settings("3.5.32"), Settings("3.5.33")),
    "3.4 to 3.5": (Settings("3.4.10"), Settings("3.5.33")),
    "3.5 to 3.6": (Settings("3.5.33"), Settings("3.6.14")),
    "3.6 to 3.7": (Settings("3.6.14"), Settings("3.7.3")),
    "3.7 to 3.6": (Settings("3.7.3"), Settings("3.6.14")),
    "3.6 to 3.5": (Settings("3.6.14"), Settings("3.5.33")),
    "CA step 1": (Settings(), TRUSTS_BOTH),
    "CA step 3": (SIGNED_BY_NEW, Settings(ca_active=2, ca_trusted=(2,))),
}
RELOADS = {"CA step 2": (TRUSTS_BOTH, SIGNED_BY_NEW), "a certificate": (Settings(), Settings(certificate="second"))}

on_each_member = pytest.mark.parametrize(
    "size, index", [(3, 0), (3, 1), (3, 2), (1, 0)], ids=["first", "second", "last", "only"]
)


@pytest.fixture
def running(deploy):
    def create(settings, size):
        return deploy(settings.version, size, env=settings.env, certificates=settings.certificates).deployment.all()

    return create


def up(nodes, settings):
    """Runs the phases in the order of components/rollout/rollout.ts, and returns the one that failed, or the last."""
    declared = {"version": settings.version, "size": len(nodes)}
    for node in nodes:
        node.install_release(settings.version)
        node.declare(settings.env)
        node.bootstrap(settings.certificates, mode="update", **declared).ok()
    for node in sorted(nodes, key=lambda node: node.etcd.serves or not node.etcd.member):
        if (run := node.converge(**declared)).exit_code != 0:
            return run
    return nodes[0].membership(**declared)


def uses(node, settings):
    found = (node.etcd.version, node.read("/etc/etcd/etcd.env"), node.etcd.trusted, node.etcd.certificate())
    return found == (settings.version, settings.env, *settings.certificates[:2])


def break_with(settings, nodes, index, fail=Etcd.crash_loop):
    """Applies settings that one member cannot start with."""
    node = nodes[index]
    node.instead_of_start = lambda: fail(node.etcd) if uses(node, settings) else node.etcd.start()
    up(nodes, settings).refused("SELF_UNHEALTHY", node.name)


def assert_rolls_back(nodes, settings):
    up(nodes, settings).ok()
    assert [node.name for node in nodes if not (node.etcd.serves and uses(node, settings))] == []
    cluster = nodes[0].cluster
    assert (len(cluster.members), cluster.minor, cluster.downgrade) == (len(nodes), minor(settings.version), None)
    # No member has had to rejoin.
    assert not any(node.archives() for node in nodes)


@on_each_member
@pytest.mark.parametrize("change", RESTARTS)
def test_a_change_that_makes_etcd_crash_at_every_start(running, change, size, index):
    old, new = RESTARTS[change]
    nodes = running(old, size)
    break_with(new, nodes, index)
    assert_rolls_back(nodes, old)


@pytest.mark.parametrize("fail", [Etcd.stop, Etcd.stay_activating], ids=["exits for good", "never gets ready"])
@pytest.mark.parametrize("change", ["a flag", "3.5 to 3.6", "3.6 to 3.5", "CA step 1"])
def test_a_change_that_breaks_etcd_in_another_way(running, change, fail):
    old, new = RESTARTS[change]
    nodes = running(old, 3)
    break_with(new, nodes, 1, fail)
    assert_rolls_back(nodes, old)


@on_each_member
@pytest.mark.parametrize("change", RELOADS)
def test_a_certificate_with_which_the_member_serves_no_client(running, change, size, index):
    old, new = RELOADS[change]
    nodes = running(old, size)
    node = nodes[index]
    node.before_call("", lambda: setattr(node.etcd, "fails_clients", uses(node, new)))
    up(nodes, new).refused("SELF_UNHEALTHY", node.name)
    assert_rolls_back(nodes, old)


@on_each_member
def test_a_new_vm_on_which_etcd_does_not_start(running, size, index):
    nodes = running(Settings(), size)
    node = nodes[index]
    node.replace_vm()
    node.instead_of_start = node.etcd.crash_loop
    assert up(nodes, Settings()).exit_code == 1
    assert node.may_stop(target=index)["answer"] == "yes"
    node.replace_vm()
    node.instead_of_start = None
    assert_rolls_back(nodes, Settings())


@pytest.mark.parametrize("size, index", [(1, 1), (1, 2), (3, 3), (3, 4)])
def test_a_new_member_that_does_not_start(running, size, index):
    nodes = running(Settings(), size)
    grown = [nodes[0].deployment.controller(each) for each in range(size + 2)]
    grown[index].instead_of_start = grown[index].etcd.crash_loop
    assert up(grown, Settings()).exit_code == 1
    assert len(nodes[0].cluster.members) == index + 1
    assert_rolls_back(nodes, Settings())


def test_the_only_member_has_to_be_stopped_first_if_it_hangs(running):
    """A member that does not answer cannot confirm that it is the only one."""
    old, new = RESTARTS["a flag"]
    [node] = running(old, 1)
    break_with(new, [node], 0, Etcd.stay_activating)
    [reason] = up([node], old).refused("MEMBERS_DISAGREE").reasons
    assert "no member answers" in reason and "sudo systemctl stop etcd" in reason
    node.etcd.stop()
    node.converge().ok()
    assert node.etcd.serves and uses(node, old)


def test_an_upgrade_is_not_rolled_back_once_the_last_member_has_raised_the_cluster_version(running):
    old, new = RESTARTS["3.5 to 3.6"]
    nodes = running(old, 3)
    break_with(new, nodes, 2, Etcd.stay_activating)
    up(nodes, old).refused("UPGRADE_TOO_EARLY").untouched()
