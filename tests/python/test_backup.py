"""Scheduled backups, the first backup to a new bucket, and what a member reports about them."""

import json
import os
import re
import shlex
from pathlib import Path

import pytest
from fake_storage import TOKEN
from test_report import REPORTS, failing

UNITS = "/etc/systemd/system"
STATE = "/var/lib/etcd-node"
BUCKET = "my-backups"
NAME = r"\d{8}T\d{6}Z-controller-0-3\.4\.10\.db"


@pytest.fixture
def node(deploy):
    node = deploy()
    node.converge(bucket=BUCKET).ok()
    return node


def back_up(node):
    return node.run("backup", {"name": node.name, "bucket": BUCKET})


def reported(node, field):
    return node.status()["backups"][field]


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

    def test_stays_removed_if_a_backup_was_running_at_the_time(self, node):
        node.before_call("snapshot save", lambda: node.remove(f"{STATE}/newest-backup"))
        back_up(node).ok()
        assert not node.exists(f"{STATE}/newest-backup")
        assert node.status()["backups"] is None
        assert "WARNING" not in node.membership().ok().stderr

    def test_a_requested_backup_says_that_the_bucket_was_removed_while_it_ran(self, node):
        node.before_call("snapshot save", lambda: node.remove(f"{STATE}/newest-backup"))
        answer = json.loads(node.run("backup-now", node.document()).ok().stdout)
        assert answer == {"address": None, "failure": "backupBucket was removed while the backup ran"}

    def test_an_empty_record_in_formats_b4a7ead_to_f8d4cd7d_is_deleted(self, deploy):
        node = deploy()
        node.write(f"{STATE}/newest-backup", "")
        node.converge().ok().untouched()
        assert node.status()["backups"] is None

    @pytest.mark.parametrize("size", [1, 3, 5, 7])
    def test_gives_the_members_their_turns_in_order_and_one_interval_apart(self, deploy, size):
        nodes = deploy(size=size).deployment.all()
        for interval in (15, 30, 60):
            day = []
            for index, node in enumerate(nodes):
                node.converge(bucket=BUCKET, interval=str(interval)).ok().untouched()
                text = node.read(f"{UNITS}/etcd-backup.timer")
                for first, step, minute in re.findall(r"^OnCalendar=\*-\*-\* (\d)/(\d):(\d\d) UTC$", text, re.M):
                    day += [(hour * 60 + int(minute), index) for hour in range(int(first), 24, int(step))]
            starts = range(17 % interval, 24 * 60, interval)
            assert sorted(day) == [(start, turn % size) for turn, start in enumerate(starts)]

    def test_keeps_the_schedule_of_format_b4a7ead_by_default(self, node):
        [line] = re.findall("OnCalendar.*", node.read(f"{UNITS}/etcd-backup.timer"))
        assert line == f"OnCalendar=*-*-* {node.name[-1]}/3:17 UTC"


class TestSnapshotBeforeAnUpgrade:
    def test_is_also_uploaded_with_the_name_of_a_backup(self, node):
        node.converge("3.5.33", bucket=BUCKET).ok()
        [name] = node.storage.objects
        assert re.fullmatch(NAME, name)

    def test_waits_for_the_version_that_the_name_needs(self, node, cluster):
        node.before_call("snapshot save", lambda: cluster.refuse("/version"))
        node.clock.on_sleep(cluster.refusals.clear)
        node.converge("3.5.33", bucket=BUCKET).ok()
        [name] = node.storage.objects
        assert re.fullmatch(NAME, name)

    def test_is_not_uploaded_under_a_name_without_a_version(self, node, cluster):
        node.before_call("snapshot save", lambda: cluster.refuse("/version"))
        node.before_call("systemctl restart", cluster.refusals.clear)
        node.converge("3.5.33", bucket=BUCKET).ok().warned("was not uploaded, and exists only on this controller")
        assert node.storage.objects == {}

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

    def test_names_the_vms_account_if_it_gets_no_token(self, node):
        del node.metadata["token"]
        self.assert_failed(node, "NO_METADATA", "etcd@p.iam.gserviceaccount.com", "deleted or disabled")

    def test_blames_the_network_if_the_metadata_server_answers_nothing(self, node):
        node.metadata.clear()
        self.assert_failed(node, "NO_METADATA", "firewall")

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


class TestStatusReports:
    def test_nothing_if_converge_has_never_set_up_a_bucket(self, deploy):
        assert deploy().status()["backups"] is None

    def test_no_backup_until_one_succeeds_and_again_after_the_bucket_changes(self, node):
        assert reported(node, "last") == ""
        back_up(node).ok()
        assert re.fullmatch(f"gs://{BUCKET}/{NAME}", reported(node, "last"))
        node.converge(bucket="other").ok()
        assert reported(node, "last") == ""

    def test_a_failure_at_once_even_after_a_good_backup_until_one_succeeds(self, node):
        back_up(node).ok()
        node.storage.fail(404, times=1)
        back_up(node).refused("STORAGE_REFUSED")
        assert re.match("STORAGE_REFUSED: .* 404 ", reported(node, "failure"))
        back_up(node).ok()
        assert reported(node, "failure") == ""

    def test_a_backup_that_was_killed_but_not_one_that_is_running(self, node):
        node.kill_before("snapshot save")
        back_up(node).killed()
        assert reported(node, "failure") == "it was interrupted"
        node.unit_properties["etcd-backup.service"] = {"SubState": "start"}
        assert reported(node, "failure") == ""

    @pytest.mark.parametrize(
        "unit, properties, expected",
        [
            ("etcd-backup.timer", {}, (True, "")),
            ("etcd-backup.timer", {"ActiveState": "inactive"}, (False, "")),
            ("etcd-backup.timer", {"UnitFileState": "disabled"}, (False, "")),
            ("etcd-backup.service", {"Result": "exit-code"}, (True, "systemd reports exit-code")),
        ],
    )
    def test_the_state_of_the_units(self, node, unit, properties, expected):
        node.unit_properties[unit] = properties
        assert (reported(node, "isTimerOn"), reported(node, "failure")) == expected

    @pytest.mark.parametrize("exhausted", ["mib", "inodes"])
    def test_a_boot_disk_that_is_too_full_for_the_record_is_named(self, node, exhausted):
        node.unit_properties["etcd-backup.service"] = {"Result": "exit-code"}
        setattr(node.free_on_boot_disk, exhausted, 0)
        assert reported(node, "failure").startswith("BOOT_DISK_FULL: ")

    @pytest.mark.parametrize("hours", [9, -48])
    def test_the_age_of_the_last_backup_and_one_from_the_future_as_just_as_old(self, node, hours):
        back_up(node).ok()
        os.utime(node.path(f"{STATE}/newest-backup"), (0, node.clock.time() - hours * 3600))
        assert round(reported(node, "ageSeconds") / 3600) == abs(hours)

    def test_a_backup_that_format_b4a7ead_records_only_in_the_journal(self, node):
        node.remove(f"{STATE}/last-good-backup")
        assert reported(node, "last") == ""
        address = f"gs://{BUCKET}/20260131T120000Z-controller-0-3.4.10.db"
        node.backup_journal.append(f"backup: saved {address}")
        assert reported(node, "last") == address


class TestAttemptThatNeverFinished:
    @staticmethod
    def kill(node):
        node.kill_before("snapshot save")
        back_up(node).killed()

    @staticmethod
    def end_unit(node):
        """Runs what systemd runs once the backup's process has gone, for whatever reason."""
        [command] = re.findall("^ExecStopPost=(.*)", node.read(f"{UNITS}/etcd-backup.service"), re.M)
        *_, name, document = shlex.split(command)
        node.run(name, json.loads(document)).ok()

    def failure_during_retry(self, node):
        self.kill(node)
        node.unit_properties["etcd-backup.service"] = {"SubState": "start"}
        return reported(node, "failure")

    def test_counts_while_the_retry_runs_even_after_a_power_loss_and_until_one_succeeds(self, node):
        self.kill(node)
        assert self.failure_during_retry(node) == "it did not finish"
        back_up(node).ok()
        assert reported(node, "failure") == ""

    def test_fails_the_alerts_check_during_the_retry_but_not_during_the_first_attempt(self, node):
        node.converge(bucket=BUCKET, reports=REPORTS).ok()
        for expected in ([], ["backup-failed"]):
            self.failure_during_retry(node)
            assert [check for check in failing(node) if "backup" in check] == expected

    @pytest.mark.parametrize("result", ["oom-kill", "timeout"])
    def test_keeps_the_reason_that_systemd_gave(self, node, monkeypatch, result):
        self.kill(node)
        monkeypatch.setenv("SERVICE_RESULT", result)
        self.end_unit(node)
        assert self.failure_during_retry(node) == f"it did not finish: systemd reports {result}"

    def test_does_not_count_if_the_vm_was_shut_down_but_is_still_retried(self, node):
        self.kill(node)
        node.system_state = "stopping"
        self.end_unit(node)
        assert (reported(node, "failure"), node.exists(f"{STATE}/last-backup-failure")) == ("", True)
        assert self.failure_during_retry(node) == ""
        node.unit_properties.clear()
        assert reported(node, "failure") == "it was interrupted"

    def test_is_not_forgiven_by_a_shutdown_during_its_retry(self, node):
        self.kill(node)
        self.kill(node)
        node.system_state = "stopping"
        self.end_unit(node)
        assert reported(node, "failure") == "it did not finish"

    def test_does_not_count_if_the_last_phase_has_restarted_it(self, node):
        assert self.failure_during_retry(node) == ""
        node.skipped_units.add("etcd-backup.service")
        node.membership().ok()
        self.end_unit(node)
        assert self.failure_during_retry(node) == ""

    def test_counts_if_its_error_has_no_text(self, node, monkeypatch):
        def fail(_):
            raise TimeoutError

        monkeypatch.setattr("backups.backup.save_and_upload", fail)
        back_up(node)
        self.end_unit(node)
        assert reported(node, "failure") == "TimeoutError()"

    def test_is_not_seen_in_a_backup_that_has_succeeded(self, node):
        back_up(node).ok()
        self.end_unit(node)
        assert not node.exists(f"{STATE}/last-backup-failure")


class TestLastPhase:
    def test_makes_one_backup_to_a_new_bucket(self, node):
        runs = [node.membership().ok(), node.membership().ok()]
        assert [len(run.calls_with("snapshot save")) for run in runs] == [1, 0]
        assert len(node.storage.objects) == 1
        assert not any("WARNING" in run.stderr for run in runs)

    def test_warns_with_the_fix_if_that_backup_fails_and_still_succeeds(self, node):
        node.storage.fail(403)
        run = node.membership().ok()
        assert len(run.stdout.lstrip().splitlines()) == 3
        assert re.search(
            f'WARNING at .*"{BUCKET}" failed: .* add-iam-policy-binding .* systemctl start etcd-backup', run.stderr
        )


class TestAnotherServiceAccount:
    OTHER = "other@p.iam.gserviceaccount.com"

    @pytest.fixture(autouse=True)
    def with_a_good_backup(self, node):
        back_up(node).ok()

    @staticmethod
    def backups_made(node):
        return len(node.membership().ok().without_warnings().calls_with("snapshot save"))

    def test_is_tested_by_one_backup(self, node):
        node.metadata["email"] = self.OTHER
        assert [self.backups_made(node), self.backups_made(node)] == [1, 0]

    def test_is_named_with_the_grant_that_it_lacks_until_a_backup_succeeds(self, node):
        node.metadata["email"] = self.OTHER
        node.storage.fail(403, times=2)
        for _ in range(2):
            run = node.membership().ok().warned(f"objectCreator --member=serviceAccount:{self.OTHER}")
            assert "by the VMs' new service account failed" in run.stderr
        assert self.backups_made(node) == 1

    def test_is_not_tested_again_if_the_timer_has_made_a_backup_with_it(self, node):
        node.metadata["email"] = self.OTHER
        back_up(node).ok()
        assert self.backups_made(node) == 0

    def test_the_earlier_account_is_tested_after_a_revert_because_it_may_have_been_recreated(self, node):
        earlier, node.metadata["email"] = node.metadata["email"], self.OTHER
        node.storage.fail(403)
        node.membership().ok()
        node.metadata["email"] = earlier
        node.membership().ok().warned(f"--member=serviceAccount:{earlier}")

    def test_a_takeover_makes_no_backup_but_a_change_right_after_it_does(self, node):
        node.remove(f"{STATE}/backup-account")
        assert self.backups_made(node) == 0
        node.metadata["email"] = self.OTHER
        assert self.backups_made(node) == 1

    def test_the_last_good_backup_stays_a_plain_address_as_in_format_9ceef1f(self, node):
        assert re.fullmatch(f"gs://{BUCKET}/{NAME}", node.read(f"{STATE}/last-good-backup"))

    def test_an_account_that_cannot_be_read_is_a_warning(self, node):
        del node.metadata["email"]
        node.membership().ok().warned("could not check whether backups work")

    def test_is_forgotten_with_the_bucket(self, node):
        assert node.read(f"{STATE}/backup-account") == node.metadata["email"]
        node.converge().ok()
        assert not node.exists(f"{STATE}/backup-account")
