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
    assert node.status()["reports"] == {"isTimerOn": True, "failure": None, "missedCount": 0}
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


def test_a_crash_between_two_reads_of_the_journal_does_not_end_a_crash_loop(node):
    def crash_after_the_first_read():
        if any("--lines=10" in call for call in node.calls):
            log(node, CRASH, hours_ago=0)

    node.unit_properties["etcd"] = {"NRestarts": "3"}
    for minutes in (3, 2, 1):
        log(node, CRASH, START, hours_ago=0)
        for entry in node.systemd_journal[-len(f"{CRASH} {START}".split()) :]:
            entry["__REALTIME_TIMESTAMP"] = str(int(entry["__REALTIME_TIMESTAMP"]) - minutes * 60_000_000)
    node.before_call("--since=-24h", crash_after_the_first_read)
    assert "serving" in failing(node, f"{REPORTS},crashLoopFailures=3,crashLoopSeconds=300")


def test_the_unit_of_format_35132126_has_no_limits_for_a_crash_loop_and_still_reports(node):
    node.unit_properties["etcd"] = {"NRestarts": "3"}
    log(node, *[CRASH, START] * 3)
    assert failing(node) == ["member-crashed"]


def test_a_certificate_and_a_ca_fail_once_they_end_within_the_notice(node):
    assert failing(node, REPORTS.replace("Hours=0", "Hours=48")) == ["certificate-expiring", "ca-expiring"]


class TestReboot:
    DAY_S = 86400
    REPORTS = f"{REPORTS.replace('=3600', '=31536000')},rebootSeconds={30 * DAY_S}"

    def fails_after(self, node, days):
        node.clock.elapsed += days * self.DAY_S
        return checks(node, self.REPORTS)["reboot-due"] == "0"

    def install_kernel(self, node, release):
        node.remove("/vmlinuz")
        node.path("/vmlinuz").symlink_to(f"boot/vmlinuz-{release}")
        node.remove("/run/reboot-required")
        node.write("/run/reboot-required", "")

    def test_it_is_overdue_30_days_after_it_was_first_seen_despite_newer_kernels(self, node):
        assert not self.fails_after(node, 40)
        self.install_kernel(node, "0.0.1")
        assert not self.fails_after(node, 40)
        self.install_kernel(node, "0.0.2")
        assert not self.fails_after(node, 29)
        assert self.fails_after(node, 1)
        assert node.status()["rebootDueSeconds"] // self.DAY_S == 30

    def test_the_count_starts_again_once_no_reboot_was_needed(self, node):
        node.write("/run/reboot-required", "")
        assert not self.fails_after(node, 0)
        node.remove("/run/reboot-required")
        assert not self.fails_after(node, 40)
        node.write("/run/reboot-required", "")
        assert not self.fails_after(node, 1)

    def test_status_does_not_start_the_count(self, node):
        node.write("/run/reboot-required", "")
        assert node.status()["rebootDueSeconds"] is None
        assert not self.fails_after(node, 40)

    def test_the_unit_of_format_5644450f_has_no_limit_and_raises_no_alarm(self, node):
        node.write("/run/reboot-required", "")
        assert failing(node) == []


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


def report_every_minute(node, *faults):
    """Returns what `status` gets just before the next report."""
    start = node.clock.elapsed
    for minute, fault in enumerate(faults):
        node.clock.elapsed = start + 60 * minute
        node.deployment.monitoring.fail(fault)
        report(node)
    node.clock.elapsed += 55
    return node.status()["reports"]


CAUSES = {403: "denied", 401: "no-token", 400: "rejected", 429: "outage", 503: "outage", "cut": "unreachable"}


@pytest.mark.parametrize("fault, cause", CAUSES.items())
def test_a_failure_is_recorded_from_its_first_time_until_a_report_arrives(node, fault, cause):
    first = int(node.clock.time()) + 1
    failure = report_every_minute(node, fault, fault)["failure"]
    assert (failure["cause"], failure["since"]) == (cause, first)
    assert len(node.deployment.monitoring.requests) == 2
    assert report_every_minute(node, None)["failure"] is None


def test_a_refusal_after_an_outage_counts_from_its_own_start_but_the_missed_reports_add_up(node):
    report_every_minute(node, *[503] * 4)
    now = int(node.clock.time()) + 1
    reports = report_every_minute(node, 403)
    assert reports["failure"] == {"cause": "denied", "reason": "403 Google's reason", "since": now}
    assert reports["missedCount"] == 4


@pytest.mark.parametrize("latest, missed", [([], 0), ([503], 1), ([503] * 3, 3), ([503, 503, None, 503], 3)])
def test_reports_count_as_missed_even_if_some_arrive_between_them(node, latest, missed):
    assert report_every_minute(node, *[None] * 6, *latest)["missedCount"] == missed


def test_a_missing_token_is_told_from_a_missing_role(node):
    del node.metadata["token"]
    assert report_every_minute(node, None)["failure"]["cause"] == "no-token"


@pytest.mark.parametrize("minutes, error", [(6, "6 minutes ahead of"), (-6, "6 minutes behind"), (4.5, ""), (-3, "")])
def test_a_clock_is_wrong_if_google_rejects_its_reports_or_the_alerts_would_not_see_them(node, minutes, error):
    node.deployment.monitoring.clock_ahead_s = 60 * minutes
    failure = report_every_minute(node, None)["failure"]
    expected = ("clock", f"the VM's clock is {error} Google's") if error else None
    assert (failure and (failure["cause"], failure["reason"])) == expected


def test_a_run_that_was_killed_counts_as_a_failure(node):
    node.unit_properties["etcd-report.service"] = {"Result": "timeout"}
    assert "timeout" in node.status()["reports"]["failure"]["reason"]


def test_runs_that_hang_or_never_start_count_as_a_failure_although_systemd_reports_none(node):
    arrival = int(node.clock.time()) + 1
    report(node)
    node.clock.sleep(240)
    assert node.status()["reports"]["failure"] == {
        "cause": "unfinished",
        "reason": "no run has finished",
        "since": arrival,
    }


@pytest.mark.parametrize(
    "reason, is_refused, cause",
    [
        ("403 Permission monitoring.timeSeries.create denied", True, "denied"),
        ("400 Data points cannot be written more than 5m in the future.", True, "clock"),
        ("400 Points must be written in order.", True, "rejected"),
        ("NO_METADATA: the metadata server did not return a token", True, "no-token"),
        ("503 The service is currently unavailable.", False, "outage"),
        ("[Errno 101] Network is unreachable", False, "unreachable"),
    ],
)
def test_a_failure_in_format_35132126_gets_its_cause_and_its_count(node, reason, is_refused, cause):
    since = int(node.clock.time()) - 360
    node.write("/run/etcd-node/report-failure", json.dumps({"reason": reason, "isRefused": is_refused, "since": since}))
    reports = node.status()["reports"]
    assert (reports["failure"], reports["missedCount"]) == ({"cause": cause, "reason": reason, "since": since}, 6)
