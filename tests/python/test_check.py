"""What a controller reports about itself to `verify`."""

import shutil

import pytest
from fake_controller import DATABASE

LIB = "/usr/local/lib/etcd-node"
METADATA_UNIT = "etcd-node-metadata.service"
SSHD_SETTINGS = "/etc/ssh/sshd_config.d/10-etcd-node.conf"


@pytest.fixture(autouse=True)
def database_belongs_to_etcd(node):
    shutil.chown(node.path(DATABASE), "etcd", "etcd")


def differences(node):
    return [f"{check}: {what}" for check, found in node.check().items() for _, what, _, _ in found]


def link(node, path, target):
    node.remove(path)
    node.path(path).symlink_to(target)


CHANGES = {
    "VM: instance ID": lambda node: node.metadata.update(id="101"),
    f"files: {LIB}/main.py": lambda node: node.write(f"{LIB}/main.py", "other\n"),
    f"files: {LIB}/phases/converge.py": lambda node: node.remove(f"{LIB}/phases/converge.py"),
    "files: /etc/etcd/node.env": lambda node: node.write("/etc/etcd/node.env", "other\n"),
    "files: /etc/etcd/ca.pem": lambda node: node.path("/etc/etcd/ca.pem").chmod(0o644),
    "unit: unit SubState": lambda node: node.unit_properties.update(etcd={"SubState": "auto-restart"}),
    "unit: unit DropInPaths": lambda node: node.write("/etc/systemd/system/etcd.service.d/x.conf", ""),
    "release: /usr/local/bin/etcdctl": lambda node: link(node, "/usr/local/bin/etcdctl", "etcd"),
    "process: configuration of the running process": lambda node: node.write("/run/etcd-node/started-with", "other\n"),
    "certificates: /etc/etcd/kubernetes-key.pem": lambda node: node.path("/etc/etcd/kubernetes-key.pem").chmod(0o644),
    "data disk: /var/lib/etcd": lambda node: node.path("/var/lib/etcd").chmod(0o755),
    "hardening: routing rule 90 for the metadata server": lambda node: node.routing_rules.pop("90"),
    "hardening: routing rule 91 for the metadata server": lambda node: node.routing_rules.pop("91"),
    f"hardening: {METADATA_UNIT}": lambda node: node.unit_properties.update(
        {METADATA_UNIT: {"UnitFileState": "disabled"}}
    ),
    f"hardening: {SSHD_SETTINGS}": lambda node: node.write(SSHD_SETTINGS, "PermitRootLogin yes\n"),
    "version: etcd server": lambda node: setattr(node.etcd, "version", "3.4.9"),
    "health: members marked as removed in its data": lambda node: node.write(
        DATABASE, f"page{node.cluster[1].member_id:x}removedpage"
    ),
}


def test_a_controller_that_matches_the_settings_has_no_differences(node):
    assert differences(node) == []


@pytest.mark.parametrize("difference", CHANGES)
def test_each_change_is_reported_as_exactly_one_difference(node, difference):
    node.check()
    CHANGES[difference](node)
    assert differences(node) == [difference]


def test_a_check_without_an_answer_is_a_difference_and_hides_no_other(node):
    node.etcd.stop("failed")
    node.remove(DATABASE)
    assert {"unit: unit ActiveState", "version: version"} <= set(differences(node))


def test_a_stopped_member_reports_a_database_that_etcd_does_not_own(node):
    node.etcd.stop("failed")
    assert node.check()["data disk"] == []
    shutil.chown(node.path(DATABASE), "root", "root")
    assert [(declared, found) for _, _, declared, found in node.check()["data disk"]] == [("etcd:etcd", "root:root")]


def test_a_member_that_exited_as_removed_is_reported(node):
    node.etcd.exit_as_removed()
    assert [difference[0] for difference in node.check()["health"]] == ["exited-as-removed"]


def test_the_log_on_an_unmounted_disk_is_not_reported_as_missing(node):
    node.lose_data()
    node.is_mounted = False
    assert [difference[0] for difference in node.check()["data disk"]] == ["data-disk-unmounted"]
