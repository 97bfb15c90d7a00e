"""What a controller posts to Cloud Monitoring, and what it records when that fails."""

import json
import shlex

import pytest
from fake_controller import ETCD_ENV
from fake_storage import TOKEN
from test_crashes import CRASH, START, log

UNITS = "/etc/systemd/system"
MIB = 1 << 20
# The tests' certificates last a day, so the notice is shorter here.
LIMITS = "nearlyFullPercent=80,dataDiskFreePercent=5,bootDiskFreePercent=10,repeatedCrashes=2,backupAgeSeconds=3600"
REPORTS = f"location=us-west1,namespace=etcd,{LIMITS},certificateHours=0,caHours=0"


@pytest.fixture
def node(deploy):
    node = deploy("3.5.33", env=f"{ETCD_ENV}ETCD_QUOTA_BACKEND_BYTES={100 * MIB}\n")
    node.converge(bucket="my-backups", reports=REPORTS).ok().untouched()
    return node


def report(node, reports=REPORTS):
    return node.run("report", node.document(reports=reports)).ok().untouched()


def checks(node, reports=REPORTS):
    report(node, reports)
    *series, _ = node.deployment.monitoring.requests[-1]
    return {one["metric"]["labels"]["check"]: one["points"][0]["value"]["int64Value"] for one in series}


def failing(node, reports=REPORTS):
    return [name for name, value in checks(node, reports).items() if value == "0"]


def test_the_timer_exists_only_while_alerts_are_on(deploy):
    node = deploy()
    before = node.list(UNITS)
    assert node.status()["reports"] is None
    run = node.converge(reports=REPORTS).ok().untouched()
    assert run.calls_with("--now") == ["systemctl enable --quiet --now etcd-report.timer"]
    assert node.status()["reports"] == {"isTimerOn": True, "failure": None}
    assert node.deployment.monitoring.requests == []
    run = node.converge().ok().untouched()
    assert run.calls_with("--now") == ["systemctl disable --quiet --now etcd-report.timer"]
    assert node.list(UNITS) == before


def test_the_units_command_posts_a_report_without_showing_the_token(node):
    [line] = [line for line in node.read(f"{UNITS}/etcd-report.service").splitlines() if line.startswith("ExecStart=")]
    run = node.run("report", json.loads(shlex.split(line)[-1])).ok()
    *series, members = node.deployment.monitoring.requests[0]
    labels = {"project_id": "p", "location": "us-west1", "namespace": "etcd", "node_id": "controller-0"}
    assert members["resource"] == {"type": "generic_node", "labels": labels}
    assert members["points"][0]["value"] == {"int64Value": "3"}
    assert [one["points"][0]["value"] for one in series] == [{"int64Value": "1"}] * 9
    assert TOKEN not in "".join([run.stdout, run.stderr, *run.calls])


def test_a_member_without_a_quorum_does_not_serve(node, cluster):
    cluster[1].stop()
    assert failing(node) == []
    cluster[2].stop()
    assert failing(node) == ["serving"]


def test_a_stopped_member_says_nothing_about_its_database(node):
    node.etcd.stop()
    assert failing(node) == ["serving"]
    assert "database-nearly-full" not in checks(node)


@pytest.mark.parametrize("alarm", ["NOSPACE", "CORRUPT"])
def test_a_member_does_not_serve_during_an_alarm(node, cluster, alarm):
    cluster.raise_alarm(alarm)
    assert failing(node) == ["serving"]


@pytest.mark.parametrize("size, expected", [(80 * MIB - 1, []), (80 * MIB, ["database-nearly-full"])])
def test_the_database_is_nearly_full_from_the_limit_on(node, size, expected):
    node.etcd.database_size = size
    assert failing(node) == expected


@pytest.mark.parametrize(
    "boot, data, expected",
    [("90% 90%", "95% 95%", []), ("91% 1%", "1% 1%", ["boot-disk-full"]), ("1% 1%", "1% 96%", ["data-disk-full"])],
)
def test_a_disk_is_full_below_its_share_of_free_space_or_inodes(node, boot, data, expected):
    node.boot_disk_use, node.data_disk_use = boot, data
    assert failing(node) == expected


def test_a_check_that_cannot_be_made_fails_only_while_the_member_serves(node):
    node.boot_disk_use = "unreadable"
    assert failing(node) == ["boot-disk-full"]
    node.etcd.stop()
    assert "boot-disk-full" not in checks(node)


def test_repeated_crashes_fail_until_they_are_acknowledged(node):
    node.unit_properties["etcd"] = {"NRestarts": "2"}
    log(node, CRASH, START)
    assert failing(node) == []
    log(node, CRASH, START)
    assert failing(node) == ["member-crashed"]
    node.unit_properties["etcd"] = {"NRestarts": "0"}
    assert failing(node) == []


def test_a_certificate_and_a_ca_fail_once_they_end_within_the_notice(node):
    assert failing(node, REPORTS.replace("Hours=0", "Hours=48")) == ["certificate-expiring", "ca-expiring"]


def test_backups_fail_when_the_last_has_failed_or_none_is_coming(node):
    node.storage.fail(403)
    node.run("backup", {"name": node.name, "bucket": "my-backups"})
    assert failing(node) == ["backup-failed"]
    node.storage.fail(None)
    node.run("backup", {"name": node.name, "bucket": "my-backups"}).ok()
    assert failing(node) == []
    assert failing(node, REPORTS.replace("=3600", "=0")) == ["backup-overdue"]
    node.unit_properties["etcd-backup.timer"] = {"ActiveState": "inactive"}
    assert failing(node) == ["backup-overdue"]


def test_a_member_without_a_bucket_says_nothing_about_backups(node):
    node.converge(reports=REPORTS).ok()
    assert [name for name in checks(node) if "backup" in name] == []


@pytest.mark.parametrize("fault, is_refused", [(403, True), (400, True), (429, False), (503, False), ("cut", False)])
def test_a_failure_is_recorded_from_its_first_time_until_a_report_arrives(node, fault, is_refused):
    node.deployment.monitoring.fail(fault)
    report(node)
    first = int(node.clock.time())
    node.clock.sleep(60)
    report(node)
    failure = node.status()["reports"]["failure"]
    assert (failure["isRefused"], failure["since"]) == (is_refused, first)
    assert len(node.deployment.monitoring.requests) == 2
    node.deployment.monitoring.fail(None)
    report(node)
    assert node.status()["reports"]["failure"] is None


def test_a_refusal_after_an_outage_counts_from_its_own_start(node):
    node.deployment.monitoring.fail(503)
    report(node)
    node.clock.sleep(3600)
    node.deployment.monitoring.fail(403)
    report(node)
    now = int(node.clock.time())
    assert node.status()["reports"]["failure"] == {"reason": "403 Google's reason", "isRefused": True, "since": now}


def test_a_run_that_was_killed_counts_as_a_failure(node):
    node.unit_properties["etcd-report.service"] = {"Result": "timeout"}
    assert "timeout" in node.status()["reports"]["failure"]["reason"]
