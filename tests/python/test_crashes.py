"""Which entries of systemd's journal a controller reports as crashes and as clean stops."""

import errno
import os

import pki
import pytest

HOUR = 3600
# From `journalctl --list-catalog`.
MESSAGE_IDS = {
    "starting": "7d4958e842da4a758f6c1cdc7b36dcc5",
    "started": "39f53479d3a045ac8e11786248231fbf",
    "not-started": "be02cf6855d2428ba40df7e9d022f03d",
    "stopping": "de5b426a63be47a7b6ac3eaac82e2f6f",
    "stopped": "9d1aaa27d60140bd96365438aad20286",
    "succeeded": "7ad2d189f7e94e70a38c781354912448",
    "exited": "98e322203f7a4ed290d09fe03c09fe15",
    "failed": "d9b373ed55a64feb8242e02dbe79a49c",
    "restart-scheduled": "5eb03494b6584870a536b337290809b3",
}
# What systemd 252 logs in each case.
START = "starting started"
FAILED_START = "starting exited failed not-started restart-scheduled stopped"
STOP = "stopping succeeded stopped"
FAILED_STOP = "stopping exited failed stopped"
CRASH = "exited failed restart-scheduled stopped"


def log(node, *cases, hours_ago=1, unit="etcd.service", result="signal"):
    common = {"_PID": "1", "UNIT": unit, "__REALTIME_TIMESTAMP": str((pki.START - hours_ago * HOUR) * 1_000_000)}
    for event in " ".join(cases).split():
        details = {"UNIT_RESULT": result} if event == "failed" else {}
        node.systemd_journal.append({**common, "MESSAGE_ID": MESSAGE_IDS[event], **details})


HISTORIES = {
    "nothing happened": ([], 0),
    "a restart": ([STOP, START], 0),
    "a restart that had to kill etcd": ([FAILED_STOP, START], 0),
    "a change that was rolled back": ([STOP, FAILED_START, FAILED_START, START], 0),
    "a crash": ([CRASH, START], 1),
    "a crash, and several attempts to start": ([CRASH, FAILED_START, FAILED_START, START], 1),
    "a crash before a reboot": ([CRASH, START, STOP, START], 1),
    "a crash after every start": ([CRASH, START] * 3, 3),
}


@pytest.mark.parametrize("history, count", HISTORIES.values(), ids=HISTORIES)
def test_only_the_failure_of_a_running_etcd_is_a_crash(node, history, count):
    log(node, *history)
    assert node.status()["crashes"]["count"] == count


def test_crashes_are_reported_for_a_day_with_the_time_and_cause_of_the_last(node):
    log(node, CRASH, START, hours_ago=25)
    log(node, CRASH, START, hours_ago=23)
    log(node, CRASH, START, hours_ago=2, result="oom-kill")
    log(node, CRASH, START, unit="ssh.service")
    node.unit_properties["etcd"] = {"NRestarts": "3"}
    last = {"time": pki.START - 2 * HOUR, "result": "oom-kill"}
    assert node.status()["crashes"] == {"windowHours": 24, "count": 2, "last": last, "areAcknowledged": False}


@pytest.mark.parametrize("round", [FAILED_START, f"{START} {CRASH}"], ids=["failed starts", "crashes"])
def test_at_least_three_rounds_of_a_crash_loop_are_reported_with_their_cause(node, round):
    log(node, *[round] * 20, START, result="oom-kill")
    assert node.status()["failures"][-3:] == [{"time": pki.START - HOUR, "result": "oom-kill"}] * 3


def test_a_member_that_systemd_will_restart_is_told_from_one_that_stays_stopped(node):
    node.etcd.stop()
    assert node.status()["isRestarting"] is False
    node.unit_properties["etcd"] = {"SubState": "auto-restart"}
    assert [node.status()[field] for field in ("state", "isRestarting")] == ["stopped", True]


@pytest.mark.parametrize("code, is_read_only", [(errno.EROFS, True), (errno.ENOSPC, False)])
def test_a_read_only_disk_is_told_from_a_full_one(node, monkeypatch, code, is_read_only):
    real_open = os.open

    def open_on_broken_disk(path, flags, *args, **kwargs):
        if flags & os.O_WRONLY:
            raise OSError(code, os.strerror(code))
        return real_open(path, flags, *args, **kwargs)

    node.etcd.stop()
    assert node.status()["isDiskReadOnly"] is False
    monkeypatch.setattr(os, "open", open_on_broken_disk)
    assert node.status()["isDiskReadOnly"] is is_read_only


def test_a_journal_that_cannot_be_read_does_not_pass_for_an_empty_one(node):
    node.before_call("journalctl", lambda: (1, "", "Failed to open journal\n"))
    assert node.status()["crashes"] is None


STOPS = {
    "systemctl stop": ([START, STOP], True),
    "a stop after the journal has dropped the start": ([STOP], True),
    "a stop that had to kill etcd": ([START, FAILED_STOP], False),
    "a crash": ([START, CRASH], False),
    "a stop before it was ready": ([START, CRASH, "starting", STOP], False),
    "a start that the guard refused": ([START, STOP, "starting"], False),
    "an exit that nobody asked for": ([START, "succeeded"], False),
}


@pytest.mark.parametrize("history, is_clean", STOPS.values(), ids=STOPS)
def test_only_a_clean_stop_is_reported_with_its_time_however_old(node, history, is_clean):
    node.etcd.stop()
    log(node, *history, hours_ago=72)
    assert node.status()["stoppedAt"] == (pki.START - 72 * HOUR if is_clean else None)


def test_a_stop_for_a_defragmentation_is_not_reported(node):
    node.etcd.stop()
    log(node, START, STOP)
    node.unit_properties["etcd-defrag"] = {"SubState": "running"}
    assert node.status()["stoppedAt"] is None
