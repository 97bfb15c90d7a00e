"""Delivering and renewing certificates. test_ca_rotation.py has the changes of the CA."""

import pki
import pytest
from phase_run import RESTARTED, STARTED

PKI = "/etc/etcd/pki"
FILES = ("ca.pem", "kubernetes.pem", "kubernetes-key.pem")


def directories(node):
    return [name for name in node.list(PKI) if name not in ("current", "declared")]


def put_in_use(node, certificates):
    node.write(f"{PKI}/current/kubernetes.pem", certificates.cert)
    node.write(f"{PKI}/current/kubernetes-key.pem", certificates.key)


class TestDelivery:
    @pytest.fixture
    def node(self, deploy):
        return deploy(stage="installed")

    def test_only_root_and_etcd_can_read_the_files(self, node):
        node.bootstrap().ok()
        assert node.access(f"{PKI}/declared") == "0750 root:etcd"
        assert {node.access(f"{PKI}/declared/{name}") for name in FILES} == {"0640 root:etcd"}
        assert node.read(f"{PKI}/declared/kubernetes-key.pem") == pki.issue().key

    def test_etcd_reads_them_through_links_into_one_directory(self, node):
        node.bootstrap().ok()
        assert [str(node.path(f"/etc/etcd/{name}").readlink()) for name in FILES] == [f"pki/current/{n}" for n in FILES]
        assert directories(node) == [str(node.path(f"{PKI}/current").readlink())]

    def test_only_changed_certificates_get_a_second_directory(self, node):
        counts = [
            node.bootstrap(pki.issue(name)).ok() and len(directories(node)) for name in ("first", "first", "renewed")
        ]
        assert counts == [1, 1, 2]

    def test_files_and_modes_that_were_changed_by_hand_are_restored(self, node):
        node.bootstrap().ok()
        node.write(f"{PKI}/declared/kubernetes-key.pem", "no key\n")
        node.path(f"{PKI}/declared").chmod(0o755)
        node.path(f"{PKI}/declared/ca.pem").chmod(0o644)
        node.bootstrap().ok()
        assert node.read(f"{PKI}/declared/kubernetes-key.pem") == pki.issue().key
        assert (node.access(f"{PKI}/declared"), node.access(f"{PKI}/declared/ca.pem")) == (
            "0750 root:etcd",
            "0640 root:etcd",
        )
        assert len(directories(node)) == 1

    def test_it_waits_for_a_clock_that_is_seconds_behind(self, node):
        assert "not valid yet" in node.bootstrap(pki.issue(period=(20, pki.DAY))).ok().stderr
        assert node.clock.elapsed >= 20

    @pytest.mark.parametrize(
        "change, code, text",
        [
            (lambda: {"key": pki.issue("renewed").key}, "CERTIFICATES_DAMAGED", "does not match kubernetes.pem"),
            (lambda: {"cert": "-----BEGIN CERTIFICATE-----\n"}, "CERTIFICATES_DAMAGED", "is not a certificate"),
            (lambda: {"key": ""}, "CERTIFICATES_DAMAGED", "kubernetes-key.pem did not arrive"),
            (lambda: {"key": f"{pki.issue().key}=== ../../passwd\nx\n"}, "CERTIFICATES_DAMAGED", "../../passwd"),
            (lambda: {"ca": pki.ca(2)}, "CERTIFICATE_NOT_VALID", "unable to get local issuer certificate"),
        ],
        ids=["another key", "no certificate", "missing file", "extra file", "another CA"],
    )
    def test_bad_files_are_refused_and_not_kept(self, node, change, code, text):
        run = node.bootstrap(pki.issue()._replace(**change())).refused(code, text).untouched()
        assert "clock" not in run.error
        assert node.list(PKI) == []

    @pytest.mark.parametrize("period, text", [(pki.EXPIRED, "has expired"), ((600, pki.DAY), "is not yet valid")])
    def test_a_certificate_that_is_not_valid_now_is_refused_with_its_period_and_the_time(self, node, period, text):
        run = node.bootstrap(pki.issue(period=period)).refused("CERTIFICATE_NOT_VALID", text).untouched()
        assert run.error.count(" UTC ") == 3
        # A certificate keeps its dates after the operator has corrected the clock that issued it.
        assert "correct it if needed, and then renew the certificate" in run.error
        assert node.list(PKI) == []


class TestRenewal:
    """A certificate from the same CA is safe in any state of the cluster, and needs no restart."""

    @staticmethod
    def renew(node):
        renewed = pki.issue("renewed")
        runs = [node.bootstrap(renewed).ok(), node.converge().ok()]
        assert (node.read("/etc/etcd/kubernetes.pem"), node.read("/etc/etcd/kubernetes-key.pem")) == renewed[1:]
        assert [run.actions for run in runs] == [[], []]
        return runs[1]

    def test_does_not_check_the_other_members(self, node):
        assert all(f"-connect {node.ip}:" in call for call in self.renew(node).calls_with("s_client"))

    def test_works_while_another_member_is_down(self, node, cluster):
        cluster[2].stop()
        self.renew(node)

    def test_deletes_the_old_key_and_what_a_killed_run_has_left(self, node):
        [old] = directories(node)
        node.write(f"{PKI}/.new.Ab12Cd/kubernetes-key.pem", "key")
        self.renew(node)
        assert directories(node) == [str(node.path(f"{PKI}/current").readlink())] != [old]

    def test_is_left_to_converge_while_the_old_certificate_is_valid(self, node):
        node.bootstrap(pki.issue("renewed")).ok().untouched()

    def test_is_not_half_applied_while_the_metadata_server_is_down(self, node):
        node.bootstrap(pki.issue("renewed")).ok()
        address = node.metadata.pop("ip")
        assert "controller-0: converge: ERROR" in node.converge().refused("NO_METADATA").untouched().stderr
        node.metadata["ip"] = address
        node.converge().ok()
        assert node.read("/etc/etcd/kubernetes.pem") == pki.issue("renewed").cert

    @pytest.fixture(params=[{"period": pki.EXPIRED}, {"active": 3}], ids=["expired", "untrusted"])
    def unusable(self, node, request):
        put_in_use(node, pki.issue(**request.param))

    def test_replaces_an_unusable_certificate(self, node, unusable):
        self.renew(node)

    def test_replaces_it_although_the_other_members_certificates_have_expired(self, node, cluster, unusable):
        for index in (1, 2):
            cluster[index].use(pki.issue(period=pki.EXPIRED))
        self.renew(node)

    def test_replaces_it_before_a_stopped_member_is_started(self, node, unusable):
        node.etcd.stop("failed")
        served = []
        node.instead_of_start = lambda: served.append(node.etcd.certificate())
        assert node.bootstrap(pki.issue("renewed")).ok().actions == STARTED
        assert served == [pki.issue("renewed").cert]

    def test_does_not_replace_it_with_one_of_another_ca(self, node, unusable):
        node.bootstrap(pki.issue(active=2)).refused("CERTIFICATE_NOT_VALID", "caTrusted and caActive").untouched()

    def test_does_not_replace_an_expired_one_while_a_ca_is_added(self, node):
        put_in_use(node, pki.issue(period=pki.EXPIRED))
        node.bootstrap(pki.issue(trusted=[1, 2])).refused("CERTIFICATE_NOT_VALID", "caTrusted and caActive").untouched()


def test_once_every_ca_has_expired_bootstrap_restarts_etcd_with_the_new_one_without_asking(node, cluster):
    expired = pki.ca(period=pki.EXPIRED)
    node.write(f"{PKI}/current/ca.pem", expired)
    for etcd in cluster.etcds:
        etcd.trusted = expired
    run = node.bootstrap(pki.issue("renewed")).ok().warned("every installed CA has expired")
    assert (run.actions, run.calls_with("systemctl restart")) == (RESTARTED, ["systemctl restart --no-block etcd"])
    assert node.etcd.trusted == pki.ca()
