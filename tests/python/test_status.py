"""The facts that a controller reports to the command-line tool."""

import os

import pki
import pytest
from cluster.rolled_back import mark_if_rolled_back
from fake_cluster import CLUSTER_ID
from fake_controller import DATABASE


def ids_of(cluster):
    return {f"controller-{index}": f"{cluster[index].member_id:x}" for index in range(3)}


def test_a_healthy_member_reports_who_holds_the_stop_lock(node, cluster):
    assert node.status()["lockHolder"] == ""
    cluster.hold_lock("defrag-1/controller-2")
    assert node.status()["lockHolder"] == "defrag-1/controller-2"


@pytest.mark.parametrize("role, holder, is_denied", [("none", None, True), ("root", "", False)])
def test_a_member_reports_whether_authentication_denies_it_access(node, cluster, role, holder, is_denied):
    cluster.role = role
    report = node.status()
    assert (report["state"], report["lockHolder"], report["isAccessDenied"]) == ("serving", holder, is_denied)


def test_a_member_without_a_quorum_reports_its_revision_and_the_ids_of_all_members(deploy):
    node = deploy("3.5.33")
    for index in (1, 2):
        node.cluster[index].stop()
    report = node.status()
    assert (report["state"], report["revision"]) == ("no-quorum", node.cluster.revision)
    assert (report["memberIds"], report["lockHolder"], report["alarms"]) == (ids_of(node.cluster), None, None)


def test_a_member_that_only_reaches_the_client_ports_is_unhealthy_and_reports_that_it_has_no_leader(node, monkeypatch):
    monkeypatch.setattr(type(node.etcd), "has_quorum", False)
    report = node.status()
    assert (report["state"], report["hasLeader"]) == ("unhealthy", False)


def test_a_member_without_a_leader_does_not_wait_for_the_list_of_alarms(node, monkeypatch):
    monkeypatch.setattr(type(node.etcd), "has_quorum", False)
    node.before_call("alarm list", lambda: pytest.fail("it asked for the alarms"))
    assert node.status()["alarms"] is None


def test_a_controller_reports_its_time(node):
    assert node.status()["time"] == int(node.clock.time())


def test_a_failed_backup_is_reported_with_the_time_of_its_record(node):
    node.write("/var/lib/etcd-node/newest-backup", "backups")
    assert node.status()["backups"]["failureTime"] is None
    node.write("/var/lib/etcd-node/last-backup-failure", "it failed")
    os.utime(node.path("/var/lib/etcd-node/last-backup-failure"), (1000, 1000))
    assert node.status()["backups"]["failureTime"] == 1000


def test_a_stopped_member_reports_what_is_on_its_disks(node):
    node.etcd.stop()
    report = node.status()
    assert (report["state"], report["data"], report["certificateExpiry"]) == (
        "stopped",
        "readable",
        pki.START + pki.DAY,
    )
    assert (report["memberIds"], report["walFsync"]) == (None, None)


@pytest.mark.parametrize(
    "fsyncs, p99_ms",
    [
        ({0.0005: 100}, 1.0),
        # The mean is 2 ms. The 99th percentile is halfway through the bucket from 32 to 64 ms.
        ({0.001: 980, 0.05: 20}, 48.0),
        ({0.003: 2_000_000}, 4.0),
        ({60: 10}, 8192.0),
    ],
)
def test_the_99th_percentile_of_fsync_times_comes_from_etcds_histogram(node, fsyncs, p99_ms):
    node.etcd.fsyncs = fsyncs
    assert node.status()["walFsync"] == {"p99Ms": p99_ms, "samples": sum(fsyncs.values())}


@pytest.mark.parametrize("revision, reported", [(-1, 0), (42, 42), (1_234_567, 1_234_567)])
def test_a_member_reports_the_revision_of_its_last_compaction(node, revision, reported):
    node.etcd.compacted_revision = revision
    assert node.status()["compactedRevision"] == reported


def test_there_is_no_percentile_before_the_first_fsync(node):
    node.etcd.fsyncs = {}
    assert node.status()["walFsync"] is None


def test_the_expiry_of_the_ca_is_that_of_the_issuer_not_of_another_trusted_ca(node):
    issuer, other = pki.ca(1, (-pki.DAY, 3600)), pki.ca(2, (-pki.DAY, 600))
    node.write("/etc/etcd/ca.pem", other + issuer + pki.ca(3))
    report = node.status()
    assert (report["certificateExpiry"], report["caExpiry"]) == (pki.START + pki.DAY, pki.START + 3600)


def test_a_new_kernel_and_updated_packages_are_reasons_to_reboot(node):
    assert (node.status()["rebootReasons"], node.status()["isRebooting"]) == ([], False)
    node.remove("/vmlinuz")
    node.path("/vmlinuz").symlink_to("boot/vmlinuz-0.0.0-32-cloud-amd64")
    node.write("/run/reboot-required", "")
    kernel, packages = node.status()["rebootReasons"]
    assert "kernel 0.0.0-32-cloud-amd64 is installed" in kernel and "packages" in packages


def test_a_member_that_still_serves_reports_that_its_reboot_has_begun(node):
    node.write("/run/reboot-required", "")
    node.run("reboot", node.document(holder="reboot")).ok()
    report = node.status()
    assert (report["state"], report["isRebooting"]) == ("serving", True)


def test_a_member_reports_the_id_of_its_cluster(node):
    assert node.status()["clusterId"] == f"{CLUSTER_ID:x}"


def test_each_disk_reports_its_space_and_its_inodes_if_it_counts_them(node):
    node.boot_disk_use, node.data_disk_use = " 12%  100%", " 97%     -"
    report = node.status()
    assert report["bootDisk"] == {"spacePercent": 12, "inodesPercent": 100}
    assert report["dataDisk"] == {"spacePercent": 97, "inodesPercent": 0}


def test_the_boot_disk_is_not_mistaken_for_a_data_disk_that_is_not_mounted(node):
    node.is_mounted = False
    assert node.status()["dataDisk"] is None


def test_data_from_a_disk_snapshot_is_reported_and_still_counts_as_data(node):
    node.etcd.stop()
    assert node.status()["isRolledBack"] is False
    mark_if_rolled_back("2999-01-01T00:00:00Z")
    report = node.status()
    assert (report["isRolledBack"], report["data"]) == (True, "readable")


@pytest.mark.parametrize("content, revision", [("revision=82", 82), ("revision=0", 0), ("garbled", None)])
def test_the_stored_revision_tells_an_empty_database_from_a_damaged_one(node, cluster, content, revision):
    cluster[0].stop()
    node.write(DATABASE, content)
    assert node.run("stored-revision", node.document()).answer() == {"revision": revision}
