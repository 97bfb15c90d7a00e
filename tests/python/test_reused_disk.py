"""A data disk that another VM has written, or that was recreated from a snapshot."""

import json
import os
from datetime import datetime

import pytest
from fake_cluster import CLUSTER_ID, wal_of
from fake_controller import DATABASE, DISK, WAL
from fake_programs import DEVICE, ext4_of
from phases import install as install_phase
from test_install import install

SUNDAY, MONDAY, FRIDAY = (f"2026-01-0{day}T00:00:00.000-08:00" for day in (4, 5, 9))


@pytest.fixture(autouse=True)
def attached_disk(node, monkeypatch):
    monkeypatch.setattr(install_phase, "install_sent_files", lambda: None)
    node.write(DEVICE, ext4_of(20))
    node.blkid = (0, "ext4")
    set_last_write(node, SUNDAY)


def set_last_write(node, time):
    seconds = datetime.fromisoformat(time).timestamp()
    for file in node.path(f"{DISK}/data/member/wal").iterdir():
        os.utime(file, (seconds, seconds))


def set_up_new_vm(node, copied):
    node.replace_vm()
    install(node, copied=copied).ok()
    node.bootstrap(mode="update").ok()


def test_a_member_rejoins_once_for_each_copy_of_its_disk(node):
    for copied, rejoins in [("", False), (MONDAY, True), (MONDAY, False), (FRIDAY, True)]:
        old_id = node.etcd.member_id
        set_last_write(node, SUNDAY)
        set_up_new_vm(node, copied)
        assert node.etcd.serves != rejoins
        node.converge().ok()
        assert node.etcd.serves
        assert (node.etcd.member_id != old_id) == rejoins


def test_a_copy_from_an_earlier_cluster_rejoins_and_a_warning_names_its_archive(node, cluster):
    node.write(WAL, wal_of(node.etcd.member_id, cluster_id=CLUSTER_ID - 1))
    cluster.remove(cluster[0].member)
    set_last_write(node, SUNDAY)
    set_up_new_vm(node, MONDAY)
    node.converge().ok().warned(node.archives()[0])
    assert node.etcd.serves


def test_a_copy_that_is_in_use_without_a_record_as_in_format_8b7490b2_keeps_its_member(node):
    set_last_write(node, FRIDAY)
    set_up_new_vm(node, MONDAY)
    assert node.etcd.serves


def test_a_member_that_panics_on_a_copy_that_was_attached_by_hand_rejoins(node):
    old_id = node.etcd.member_id
    set_last_write(node, FRIDAY)
    node.etcd.stop("failed")
    node.etcd.journal.append("panic: tocommit(90) is out of range [lastIndex(12)]")
    install(node, copied=MONDAY).ok()
    node.bootstrap(mode="update").ok()
    node.converge().ok()
    assert node.etcd.serves and node.etcd.member_id != old_id


def test_without_a_quorum_the_copy_is_kept_for_a_restore(node, cluster):
    cluster[1].stop()
    set_up_new_vm(node, MONDAY)
    assert node.converge().refused("DATA_ROLLED_BACK").actions == []
    assert node.starts == [] and node.exists(DATABASE)


def test_the_rollout_does_not_wait_for_the_member_to_start_by_itself(node):
    set_up_new_vm(node, MONDAY)
    assert json.loads(node.run("member-state", node.document()).ok().stdout)["hasData"] is False


def test_the_copy_is_marked_before_it_is_recorded_as_examined(node):
    node.replace_vm()
    steps = ["fsync /var/lib/etcd/member", f"fsync {DISK}/examined-copy"]
    assert install(node, copied=MONDAY).ok().order(*steps) == steps


def test_a_member_that_already_serves_from_a_copy_is_left_running(node):
    install(node, copied=MONDAY).ok()
    assert node.bootstrap(mode="update").ok().actions == []


@pytest.mark.parametrize("gib", [10, 20])
def test_a_resize2fs_that_is_too_old_matters_only_if_the_disk_has_grown(node, gib):
    node.write(DEVICE, ext4_of(gib))
    node.before_call("resize2fs", lambda: (1, "", "resize2fs: Filesystem has unsupported feature(s)"))
    if gib == 20:
        install(node).ok()
    else:
        install(node).refused("DISK_NOT_GROWN")
