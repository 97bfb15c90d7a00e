"""A member notes when its cluster started empty or was restored, and uploads that as a marker with each backup."""

import re

import pytest
from fake_controller import DISK
from host.clock import format_utc
from test_backup import BUCKET, back_up, reported
from test_restore import BACKUP, NAME, SNAPSHOT, restore

ORIGIN = f"{DISK}/origin"
STARTED_EMPTY = "started-empty-20260101T000000Z"


@pytest.fixture
def founder(deploy):
    node = deploy()
    node.write(ORIGIN, STARTED_EMPTY)
    node.converge(bucket=BUCKET).ok()
    return node


def assert_just_noted(node, kind):
    """Returns the note."""
    note = node.read(ORIGIN)
    times = [format_utc("%Y%m%dT%H%M%SZ", node.clock.time() - ago_s) for ago_s in range(60)]
    assert note in [f"{kind}-{time}" for time in times]
    return note


def test_a_founder_notes_the_time_before_etcd_starts_and_keeps_it(deploy):
    node = deploy(stage="installed")
    noted = []
    node.before_call("systemctl start", lambda: noted.append(node.read(ORIGIN)))
    node.bootstrap().ok()
    expected = assert_just_noted(node, "started-empty")
    node.clock.sleep(3600)
    node.bootstrap(mode="update").ok()
    assert [noted[0], node.read(ORIGIN)] == [expected, expected]


def test_a_member_on_a_replaced_disk_does_not_make_the_cluster_a_new_one(deploy):
    node = deploy(stage="installed")
    node.cluster.grow([1, 2], "3.4.10")
    node.bootstrap().ok()
    node.converge(bucket=BUCKET).ok()
    back_up(node).ok()
    assert [name.endswith(".db") for name in node.storage.objects] == [True]


def test_a_restore_replaces_the_note_only_when_the_member_starts_on_the_restored_data(founder):
    for etcd in founder.cluster.etcds:
        etcd.stop()
    founder.storage.objects[NAME] = SNAPSHOT
    restore(founder).ok()
    assert founder.read(ORIGIN) == STARTED_EMPTY
    founder.bootstrap(mode="update", backup=BACKUP).ok()
    expected = assert_just_noted(founder, "restored")
    founder.clock.sleep(3600)
    founder.bootstrap(mode="update", backup=BACKUP).ok()
    assert founder.read(ORIGIN) == expected


def test_each_backup_follows_a_marker_with_a_new_name(founder):
    """So a new bucket gets one too, the lifecycle rule leaves one, and no upload needs permission to overwrite."""
    for _ in range(2):
        founder.clock.sleep(1)
        back_up(founder).ok()
    names = list(founder.storage.objects)
    assert names[0::2] == [f"origins/{name.removesuffix('.db')}.{STARTED_EMPTY}" for name in names[1::2]]
    assert len(founder.storage.requests) == len(names) == 4


def test_the_snapshot_before_an_upgrade_follows_a_marker_too(founder):
    founder.converge("3.5.33", bucket=BUCKET).ok()
    marker, snapshot = founder.storage.objects
    assert marker == f"origins/{snapshot.removesuffix('.db')}.{STARTED_EMPTY}"


def test_a_backup_fails_if_its_marker_cannot_be_uploaded(founder):
    founder.storage.fail(403, times=1)
    back_up(founder).refused("STORAGE_REFUSED", "objectCreator")
    assert founder.storage.objects == {}
    assert re.match(f"STORAGE_REFUSED: .* gs://{BUCKET}: 403 ", reported(founder, "failure"))
