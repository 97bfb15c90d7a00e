"""`bootstrap` delivers the certificates and starts etcd. It creates a cluster only once."""

import re
from dataclasses import replace

import pki
import pytest
from fake_cluster import client_url, initial_cluster
from fake_controller import DISK, ETCD_ENV, PERMIT
from phase_run import RUN_ID, STARTED

FOUNDED = ["start", "etcd new"]
MARKER = f"{DISK}/member-was-here"
UNIT = "/etc/systemd/system/etcd.service"


@pytest.fixture
def node(deploy):
    return deploy(stage="installed")


def start_other_founders(cluster):
    """They list controller-0 as a member that has not started."""
    cluster.add(0, named=True)
    cluster.grow([1, 2], "3.4.10")


def assert_not_started(node, run):
    assert run.ok().actions == []
    assert not node.exists(PERMIT)
    return run


class TestFounder:
    def test_starts_etcd_as_a_new_cluster_with_a_permit_that_is_used_up(self, node):
        node.bootstrap().ok()
        assert node.starts == [("new", initial_cluster(3))]
        assert not node.exists(PERMIT)
        assert "INITIAL_CLUSTER_STATE=existing\n" in node.read("/etc/etcd/node.env")

    def test_does_not_wait_for_a_quorum(self, node):
        assert node.bootstrap().ok().calls_with("systemctl start") == ["systemctl start --no-block etcd"]
        assert node.etcd.state == "activating"

    def test_enables_the_unit_before_it_starts_it(self, node):
        steps = ["systemctl enable", "systemctl start"]
        assert node.bootstrap().ok().order(*steps) == steps

    def test_leaves_out_controllers_that_were_declared_later(self, node):
        node.bootstrap(size=5).ok()
        assert node.starts == [("new", initial_cluster(3))]

    def test_starts_beside_founders_that_are_waiting_for_it(self, node, cluster):
        start_other_founders(cluster)
        assert node.bootstrap().ok().actions == FOUNDED
        assert node.etcd.serves

    def test_does_not_start_while_a_running_member_does_not_list_its_members(self, node, cluster):
        start_other_founders(cluster)
        cluster.refuse("/members", at=1)
        assert node.bootstrap().refused("CHECK_INTERRUPTED").actions == []

    def test_fails_if_etcd_does_not_start_and_may_try_again(self, node):
        node.instead_of_start = lambda: node.etcd.stop("failed")
        run = node.bootstrap().refused("ETCD_NOT_STARTED", "'journalctl -u etcd' on controller-0")
        assert len(run.calls_with("journalctl --unit etcd")) == 1
        node.instead_of_start = None
        assert node.bootstrap().ok().actions == FOUNDED

    @pytest.mark.parametrize("mode", ["create", "update"])
    def test_writes_nothing_while_its_disk_is_not_mounted(self, node, mode):
        node.is_mounted = False
        node.bootstrap(mode=mode).refused("DISK_NOT_MOUNTED").untouched()
        assert not node.exists("/etc/etcd") and not node.exists(MARKER)

    def test_starts_once_its_disk_is_mounted(self, node):
        node.is_mounted = False
        node.bootstrap().refused("DISK_NOT_MOUNTED")
        node.is_mounted = True
        assert node.bootstrap().ok().actions == FOUNDED


class TestNoClusterIsCreated:
    @pytest.mark.parametrize("founders", ["controller-1,controller-2", "controller-01,controller-2"])
    def test_by_a_controller_that_is_not_a_founder(self, node, founders):
        assert "learner" in assert_not_started(node, node.bootstrap(founders=founders)).stderr

    def test_by_any_run_after_the_first_successful_one(self, node):
        assert "learner" in assert_not_started(node, node.bootstrap(mode="update")).stderr

    def test_on_a_disk_that_has_held_a_member(self, node):
        node.write(MARKER, "")
        assert "belonged to a member" in assert_not_started(node, node.bootstrap()).stderr

    def test_while_restore_from_is_set(self, node):
        run = node.bootstrap(backup="gs://b/20260131T120000Z-controller-0-3.4.10.db")
        assert "restoreFrom" in assert_not_started(node, run).stderr

    def test_beside_a_cluster_in_which_this_member_has_started(self, node, cluster):
        start_other_founders(cluster)
        cluster[0].member.client_urls = [client_url(0)]
        assert client_url(1) in assert_not_started(node, node.bootstrap()).stderr

    def test_beside_a_cluster_that_does_not_list_this_member(self, node, cluster):
        cluster.grow([1, 2], "3.4.10")
        assert client_url(1) in assert_not_started(node, node.bootstrap()).stderr

    @pytest.mark.parametrize("learner", [False, True])
    def test_beside_a_cluster_to_which_this_member_was_added_by_hand(self, node, cluster, learner):
        start_other_founders(cluster)
        cluster.add_again(0, learner)
        assert client_url(1) in assert_not_started(node, node.bootstrap()).stderr
        node.converge().ok()
        assert node.etcd.serves

    def test_although_one_member_does_not_know_yet_that_this_one_has_started(self, node, cluster):
        start_other_founders(cluster)
        cluster[1].stale_members = [replace(member) for member in cluster.members]
        cluster[0].member.client_urls = [client_url(0)]
        assert_not_started(node, node.bootstrap())


class TestLostData:
    @pytest.mark.parametrize("mode", ["create", "update"])
    @pytest.mark.parametrize("stopped", [[], [2], [1, 2]], ids=["both others run", "one other runs", "no other runs"])
    def test_a_member_is_not_started(self, deploy, mode, stopped):
        node = deploy()
        node.lose_data()
        for index in stopped:
            node.cluster[index].stop()
        assert_not_started(node, node.bootstrap(mode=mode))

    def test_a_member_is_not_started_on_a_new_vm_where_only_the_disk_remembers_it(self, deploy):
        node = deploy(size=1)
        node.lose_data()
        node.replace_vm()
        assert_not_started(node, node.bootstrap())

    def test_a_member_that_only_converge_has_seen_is_not_started(self, deploy):
        node = deploy(size=1)
        node.remove(MARKER)
        node.converge().ok()
        node.lose_data()
        for mode in ("create", "update"):
            assert_not_started(node, node.bootstrap(mode=mode))

    def test_a_founder_is_not_started_again_while_the_others_run(self, node, cluster):
        start_other_founders(cluster)
        node.bootstrap().ok()
        node.lose_data()
        assert_not_started(node, node.bootstrap())

    def test_a_founder_is_not_started_again_while_no_other_runs(self, node):
        node.bootstrap().ok()
        node.lose_data()
        assert_not_started(node, node.bootstrap())


class TestPermitOfAKilledRun:
    @pytest.fixture(autouse=True)
    def unused_permit(self, node):
        node.kill_before("systemctl start")
        node.bootstrap().killed()
        assert "INITIAL_CLUSTER_STATE=new\n" in node.read(PERMIT)

    def test_creates_the_cluster_once_when_the_run_is_repeated(self, node):
        node.bootstrap().ok()
        node.lose_data()
        node.start_etcd()
        assert [state for state, _ in node.starts] == ["new"]

    def test_is_withdrawn_by_a_run_that_must_not_create_the_cluster(self, node, cluster):
        cluster.grow([1, 2], "3.4.10")
        assert_not_started(node, node.bootstrap())


class TestExistingMember:
    def test_nothing_that_a_running_etcd_uses_is_changed(self, deploy):
        node = deploy()
        run = node.bootstrap(pki.issue("renewed")).ok().untouched()
        assert run.order("systemctl enable", "systemctl daemon-reload") == []
        assert node.read("/etc/etcd/pki/declared/kubernetes.pem") == pki.issue("renewed").cert

    def test_a_stopped_member_is_started_on_its_data_and_its_disk_is_marked(self, deploy):
        node = deploy()
        node.etcd.stop()
        node.remove(MARKER)
        assert node.bootstrap().ok().actions == STARTED
        assert node.exists(MARKER)

    def test_a_rebooted_vm_starts_the_version_that_it_ran_before(self, deploy):
        node = deploy()
        node.etcd.stop()
        node.install_release("3.6.14")
        assert node.bootstrap(mode="update", version="3.6.14").ok().actions == STARTED
        assert node.etcd.version == "3.4.10"


class TestNewVmWithTheOldDisk:
    @pytest.fixture
    def node(self, deploy):
        node = deploy("3.5.33")
        node.replace_vm()
        node.install_release("3.6.14")
        return node

    def test_gets_the_declared_configuration_even_if_the_disk_has_no_marker(self, node):
        node.remove(MARKER)
        assert node.bootstrap(mode="update").ok().actions == STARTED
        assert node.read("/etc/etcd/etcd.env") == ETCD_ENV

    def test_starts_with_the_minor_version_that_ran_on_the_disk(self, node):
        assert node.bootstrap(mode="update").ok().actions == STARTED

    def test_does_not_start_with_a_newer_one(self, node):
        node.bootstrap(mode="update", version="3.6.14").refused("UPGRADE_TOO_EARLY", "etcdVersion 3.5.33").untouched()

    def test_starts_once_the_version_is_reverted(self, node):
        node.bootstrap(mode="update", version="3.6.14").refused("UPGRADE_TOO_EARLY")
        assert node.bootstrap(mode="update").ok().actions == STARTED

    def test_does_not_start_with_an_older_one(self, node):
        node.write(MARKER, "3.6.14\n")
        node.bootstrap(mode="update").refused("UPGRADE_TOO_EARLY", "etcdVersion 3.6.14").untouched()

    def test_asks_the_cluster_because_format_f9972ad_does_not_record_the_version(self, node):
        node.write(MARKER, "")
        node.bootstrap(mode="update", version="3.6.14").refused("UPGRADE_TOO_EARLY", "etcd 3.5,").untouched()
        assert node.bootstrap(mode="update").ok().actions == STARTED

    def test_recovers_from_a_run_that_was_killed_before_it_wrote_the_unit(self, node):
        node.kill_before("systemctl enable")
        node.bootstrap(mode="update").killed()
        node.remove(UNIT)
        assert node.bootstrap(mode="update").ok().actions == STARTED
        assert node.exists(UNIT)


class TestRefusals:
    def test_the_release_is_not_installed(self, node):
        node.bootstrap(version="3.4.27").refused("RELEASE_MISSING", "3.4.27").untouched()

    def test_the_metadata_server_does_not_answer(self, node):
        del node.metadata["ip"]
        node.bootstrap().refused("NO_METADATA", "address").untouched()

    def test_the_vm_has_another_address(self, node):
        node.metadata["ip"] = "10.240.0.99"
        node.bootstrap().refused("WRONG_VM", "10.240.0.99", "10.240.0.10").untouched()

    def test_the_document_has_an_unknown_field(self, node):
        node.bootstrap(colour="red").refused("OPTIONS_MISMATCH", "colour").untouched()


class TestRunId:
    def test_differs_in_every_run_whatever_the_state_of_etcd(self, node, cluster):
        start_other_founders(cluster)
        runs = [node.bootstrap(), node.bootstrap()]
        node.etcd.stop()
        runs.append(node.bootstrap(mode="update"))
        node.lose_data()
        ids = {run.ok().stdout for run in [*runs, node.bootstrap(mode="update")]}
        assert len(ids) == 4 and all(re.fullmatch(RUN_ID, each) for each in ids)

    def test_of_the_previous_phase_is_not_mistaken_for_part_of_a_certificate(self, node):
        node.bootstrap(stdin="run 5d4c1c3e-1111-4222-8333-444455556666\n").ok()
        assert node.read("/etc/etcd/ca.pem") == pki.ca()
