"""
States in which one of two members, CAs or files differs from the other. Only such a state tells "all" from "any", or the
first from the last.
"""

import os

import pki
import pytest
from backups.restore_records import may_have_new_writes, record_stop
from cluster import lag
from cluster.blockers import MEMBER_DOWN_ADVICE, refuse_on
from cluster.consistency import Round
from cluster.rolled_back import is_in_use
from errors import Refusal
from fake_cluster import client_url, wal_of
from fake_controller import WAL
from host.openssl import validity_period
from host.wal import ids_in_wal
from inputs import Declared

PKI = "/etc/etcd/pki"
NO_ANSWER = (1, "", "context deadline exceeded")


class TestMembers:
    def test_one_that_reports_authentication_blocks_the_upgrade_although_another_does_not_say(self, node, cluster):
        cluster.role = "root"
        node.before_call(f"{client_url(2)} --user=etcd-on-gce-probe", lambda: NO_ANSWER)
        run = node.converge("3.5.33").blocked_by("AUTH_ENABLED")
        assert run.calls_with(f"{client_url(2)} --user=etcd-on-gce-probe")

    def test_a_refusal_has_the_advice_for_a_member_that_is_down_beside_another_reason(self, node):
        reasons = [Refusal("ALARM_RAISED", "an alarm is raised"), Refusal("MEMBER_UNHEALTHY", "a member is down")]
        with pytest.raises(Refusal) as raised:
            refuse_on(Declared(**node.document()), reasons)
        assert MEMBER_DOWN_ADVICE in raised.value.fix

    def test_a_learner_is_as_far_behind_as_the_most_advanced_one_is_ahead(self, node, monkeypatch):
        indexes = {client_url(1): 5000, client_url(2): 100}
        monkeypatch.setattr(lag, "status", lambda at=None: {"RaftAppliedIndex": 90, "RaftIndex": indexes.get(at)})
        assert lag.entries_behind(Declared(**node.document())) == 4910

    def test_one_that_applies_writes_late_catches_up_although_only_one_other_is_ahead(self, node, cluster):
        cluster.revision, node.etcd.skipped, cluster[2].skipped = 52, 1, 1

        def catch_up_at_next_health_check():
            node.before_call("endpoint health", lambda: setattr(node.etcd, "skipped", 0))

        node.before_call(f"{client_url(1)} endpoint status", catch_up_at_next_health_check)
        report = node.run("status-with-probes", node.document()).answer()
        assert report["isBehind"] == {"controller-1": False, "controller-2": False}

    def test_a_round_of_hashes_counts_its_largest_comparable_group(self):
        hashes = {name: {"compactRevision": at, "revision": 52} for name, at in {"a": 0, "b": 40, "c": 40}.items()}
        assert Round(hashes, {}).comparable == 2


class TestCertificates:
    def test_a_renewal_while_two_cas_are_trusted_is_no_change_of_the_ca(self, deploy):
        node = deploy(certificates=pki.issue(trusted=[1, 2]))
        node.cluster[2].stop()
        node.bootstrap(pki.issue("renewed", trusted=[1, 2])).ok()
        assert node.converge().ok().actions == []

    def test_etcd_is_not_restarted_without_asking_while_one_of_its_cas_is_still_valid(self, node):
        node.write(f"{PKI}/current/ca.pem", pki.ca(period=pki.EXPIRED) + pki.ca(2))
        node.bootstrap(pki.issue("renewed", active=2)).refused("CERTIFICATE_NOT_VALID", "caTrusted").untouched()

    def test_a_port_that_serves_none_is_a_difference_although_the_other_serves_the_right_one(self, node):
        assert "a different one, or none" not in str(node.check())
        node.before_call(f"-connect {node.ip}:2380", lambda: (1, "", ""))
        assert "a different one, or none" in str(node.check())

    def test_a_chain_is_valid_from_its_latest_start_to_its_earliest_end(self, node):
        node.write("/etc/etcd/ca.pem", pki.ca(period=(-10, 20)))
        node.write("/etc/etcd/kubernetes.pem", pki.issue(period=(-20, 10)).cert)
        assert validity_period(node.path("/etc/etcd")) == (pki.START - 10, pki.START + 10)

    def test_a_ca_that_was_reissued_with_its_key_expires_with_its_later_certificate(self, node):
        node.write("/etc/etcd/ca.pem", pki.ca() + pki.ca(period=(-pki.DAY, 9 * pki.DAY)))
        assert node.status()["caExpiry"] == pki.START + 9 * pki.DAY


class TestAnOldAndANewWalFile:
    NEW_WAL = WAL.replace("0.wal", "1.wal")

    def write_new_wal(self, node, written_at):
        os.utime(node.path(WAL), (0, 0))
        node.write(self.NEW_WAL, wal_of(node.etcd.member_id))
        os.utime(node.path(self.NEW_WAL), (written_at, written_at))

    def test_a_write_to_the_new_one_after_a_restore_has_stopped_etcd_is_noticed(self, node):
        self.write_new_wal(node, 1000)
        record_stop()
        assert not may_have_new_writes()
        self.write_new_wal(node, 2000)
        assert may_have_new_writes()

    def test_a_copied_disk_is_in_use_if_only_the_new_one_was_written_since_the_copy(self, node):
        node.etcd.stop()
        self.write_new_wal(node, pki.START)
        assert is_in_use("2020-01-01T00:00:00Z")

    def test_the_ids_come_from_the_new_one_because_etcd_may_be_deleting_the_old_one(self, node):
        self.write_new_wal(node, 1000)
        node.write(WAL, "")
        assert ids_in_wal().member == node.etcd.member_id
