"""Scheduled backups, the first backup to a new bucket, and what `verify` reports about them."""

import os
import re
from pathlib import Path

import pytest
from fake_storage import TOKEN

UNITS = "/etc/systemd/system"
STATE = "/var/lib/etcd-node"
BUCKET = "my-backups"
NAME = r"\d{8}T\d{6}Z-controller-0-3\.4\.10\.db"
NONE_YET = "first backup: none yet"


@pytest.fixture
def node(deploy):
    node = deploy()
    node.converge(bucket=BUCKET).ok()
    return node


def back_up(node):
    return node.run("backup", {"name": node.name, "bucket": BUCKET})


def findings(node, bucket=BUCKET):
    return [f"{what}: {found}" for what, _, found in node.check(bucket=bucket)["backups"]]


class TestTimer:
    def test_exists_only_while_there_is_a_bucket(self, deploy):
        node = deploy()
        before = node.list(UNITS)
        assert node.converge().ok().calls_with("--now") == []
        run = node.converge(bucket=BUCKET).ok().untouched()
        assert run.calls_with("--now") == ["systemctl enable --quiet --now etcd-backup.timer"]
        units = [f"etcd-backup{retry}.{kind}" for retry in ("", "-retry") for kind in ("service", "timer")]
        assert node.list(UNITS) == sorted(before + units) and node.exists(f"{STATE}/newest-backup")
        run = node.converge().ok().untouched()
        assert run.calls_with("--now") == ["systemctl disable --quiet --now etcd-backup.timer"]
        assert node.list(UNITS) == before and not node.exists(f"{STATE}/newest-backup")

    @pytest.mark.parametrize("size", [1, 3, 5, 7])
    def test_gives_each_hour_to_exactly_one_member(self, deploy, size):
        hours = []
        for node in deploy(size=size).deployment.all():
            node.converge(bucket=BUCKET).ok()
            first, step = re.search(
                r"OnCalendar=\*-\*-\* (\d)/(\d):17 UTC", node.read(f"{UNITS}/etcd-backup.timer")
            ).groups()
            hours += range(int(first), 24, int(step))
        assert sorted(hours) == list(range(24))


class TestSnapshotBeforeAnUpgrade:
    def test_is_also_uploaded_with_the_name_of_a_backup(self, node):
        node.converge("3.5.33", bucket=BUCKET).ok()
        [name] = node.storage.objects
        assert re.fullmatch(NAME, name)

    def test_is_enough_if_that_upload_fails(self, node):
        node.storage.fail("cut")
        assert "STORAGE_UNREACHABLE" in node.converge("3.5.33", bucket=BUCKET).ok().stderr
        assert len(node.storage.requests) == 1


class TestBackup:
    @staticmethod
    def assert_failed(node, code, *fragments):
        back_up(node).refused(code, *fragments).untouched()
        assert (node.storage.objects, node.list("/var/tmp"), node.read(f"{STATE}/last-good-backup")) == ({}, [], "")

    def test_is_restored_as_a_test_and_then_uploaded_without_overwriting(self, node):
        run = back_up(node).ok().untouched()
        [name] = node.storage.objects
        assert re.fullmatch(NAME, name)
        assert run.order("snapshot save", "snapshot restore", "/token") == [
            "snapshot save",
            "snapshot restore",
            "/token",
        ]
        assert node.storage.requests == [
            f"POST /upload/storage/v1/b/{BUCKET}/o?uploadType=multipart&ifGenerationMatch=0&name={name}"
        ]
        assert TOKEN not in "".join([run.stdout, run.stderr, *run.calls])
        assert node.list("/var/tmp") == []

    @pytest.mark.parametrize(
        "fault, code, text",
        [
            (403, "STORAGE_REFUSED", f"gs://{BUCKET} --role=roles/storage.objectCreator --member=serviceAccount:etcd@"),
            ("cut", "STORAGE_UNREACHABLE", "storage.googleapis.com"),
            ("damaged", "BACKUP_DAMAGED", f"gs://{BUCKET}/"),
        ],
    )
    def test_fails_if_the_upload_does(self, node, fault, code, text):
        node.storage.fail(fault)
        self.assert_failed(node, code, text)

    def test_is_not_uploaded_if_it_cannot_be_restored(self, node, cluster):
        cluster.snapshot = b"wrong checksum".ljust(4128)
        self.assert_failed(node, "BACKUP_DAMAGED", "cannot be restored")

    def test_fails_if_etcd_returns_no_snapshot(self, node, cluster):
        cluster.refuse("snapshot save")
        self.assert_failed(node, "SNAPSHOT_FAILED")

    def test_is_not_taken_from_a_member_without_a_quorum(self, node):
        node.etcd.isolated = True
        self.assert_failed(node, "SELF_UNHEALTHY")

    def test_is_not_taken_without_space_for_two_copies(self, node):
        node.etcd.database_size = 5000 << 20
        self.assert_failed(node, "BOOT_DISK_FULL", "10258 MiB", "bootDiskSizeGb")

    @pytest.mark.parametrize("status", [401, 404, 412])
    def test_is_not_retried_after_a_permanent_error(self, node, status):
        node.storage.fail(status)
        self.assert_failed(node, "STORAGE_REFUSED", f"{status} Google's reason")
        assert len(node.storage.requests) == 1

    @pytest.mark.parametrize("fault", [429, 503, "damaged", "unanswered"])
    def test_is_stored_once_and_intact_after_a_transient_fault(self, node, cluster, fault):
        node.storage.fail(fault, times=2)
        back_up(node).ok()
        assert list(node.storage.objects.values()) == [cluster.snapshot]

    def test_is_retried_by_a_timer_until_it_succeeds(self, node):
        def setting(unit, name):
            return re.search(f"^{name}=(.*)$", node.read(f"{UNITS}/{unit}"), re.M)[1]

        assert setting("etcd-backup.timer", "Wants") == "etcd-backup-retry.timer"
        assert setting("etcd-backup-retry.service", "ExecStart") == "systemctl start --no-block etcd-backup.service"
        condition = Path(setting("etcd-backup-retry.service", "ConditionPathExists"))
        assert not condition.exists()
        node.storage.fail(404, times=1)
        back_up(node).refused("STORAGE_REFUSED")
        assert condition.exists()
        back_up(node).ok()
        assert not condition.exists()


class TestVerifyReports:
    def test_a_bucket_that_converge_has_never_set_up(self, deploy):
        [finding] = findings(deploy())
        assert "newest-backup" in finding

    def test_no_backup_until_one_succeeds_and_again_after_the_bucket_changes(self, node):
        assert findings(node) == [NONE_YET]
        back_up(node).ok()
        assert findings(node) == []
        node.converge(bucket="other").ok()
        assert findings(node, "other") == [NONE_YET]

    def test_nothing_without_a_bucket(self, node):
        assert (findings(node), findings(node, "")) == ([NONE_YET], [])

    def test_a_failure_at_once_even_after_a_good_backup_until_one_succeeds(self, node):
        back_up(node).ok()
        node.storage.fail(404, times=1)
        back_up(node).refused("STORAGE_REFUSED")
        [finding] = findings(node)
        assert re.match("last backup: failed: STORAGE_REFUSED: .* 404 ", finding)
        back_up(node).ok()
        assert findings(node) == []

    def test_a_backup_that_was_killed_but_not_one_that_is_running(self, node):
        node.kill_before("snapshot save")
        back_up(node).killed()
        assert findings(node) == ["last backup: failed: it was interrupted", NONE_YET]
        node.unit_properties["etcd-backup.service"] = {"SubState": "start"}
        assert findings(node) == [f"{NONE_YET}, one is running"]

    @pytest.mark.parametrize(
        "unit, properties, finding",
        [
            ("etcd-backup.timer", {"ActiveState": "inactive"}, "backup timer: off"),
            ("etcd-backup.timer", {"UnitFileState": "disabled"}, "backup timer: off"),
            ("etcd-backup.service", {"Result": "exit-code"}, "last backup: failed: systemd reports exit-code"),
        ],
    )
    def test_the_state_of_the_units(self, node, unit, properties, finding):
        node.unit_properties[unit] = properties
        assert findings(node) == [finding, NONE_YET]

    @pytest.mark.parametrize("hours, is_too_old", [(8, False), (9, True), (-48, True)])
    def test_a_backup_that_is_older_than_two_turns_or_from_the_future(self, node, hours, is_too_old):
        back_up(node).ok()
        os.utime(node.path(f"{STATE}/newest-backup"), (0, node.clock.time() - hours * 3600))
        assert ["newest good backup: too old" in finding for finding in findings(node)] == [True] * is_too_old

    def test_a_backup_that_an_older_release_recorded_only_in_the_journal(self, node):
        node.remove(f"{STATE}/last-good-backup")
        assert findings(node) == [NONE_YET]
        node.backup_journal.append(f"backup: saved gs://{BUCKET}/20260131T120000Z-controller-0-3.4.10.db")
        assert findings(node) == []


class TestLastPhase:
    def test_makes_one_backup_to_a_new_bucket(self, node):
        runs = [node.membership().ok(), node.membership().ok()]
        assert [len(run.calls_with("snapshot save")) for run in runs] == [1, 0]
        assert len(node.storage.objects) == 1
        assert not any("WARNING" in run.stderr for run in runs)

    def test_warns_with_the_fix_if_that_backup_fails_and_still_succeeds(self, node):
        node.storage.fail(403)
        run = node.membership().ok()
        assert len(run.stdout.splitlines()) == 3
        assert re.search(
            f'WARNING at .*"{BUCKET}" failed: .* add-iam-policy-binding .* systemctl start etcd-backup', run.stderr
        )
