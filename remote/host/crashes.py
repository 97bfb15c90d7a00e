"""
Finds etcd's crashes and clean stops in what systemd has logged about its unit.

A crash is a failure of a process that was ready, and that nobody had asked to stop. A start that fails is not another
crash, and neither is a stop that ends badly. systemd's own counter, NRestarts, cannot tell these apart. It also has no
times, and a reboot resets it.
"""

import json
from typing import NamedTuple, Optional

from host import clock
from host.process import output_of
from host.systemd import etcd_property

# Long enough for a nightly check to see every crash.
WINDOW_HOURS = 24

# Enough for three rounds of a crash loop, in which etcd is starting, has started and has failed.
LATEST_EVENTS = 10

# IDs from `journalctl --list-catalog`. Unlike the messages' wording, they are the same in every version of systemd.
STARTING = "7d4958e842da4a758f6c1cdc7b36dcc5"
STARTED = "39f53479d3a045ac8e11786248231fbf"
STOPPING = "de5b426a63be47a7b6ac3eaac82e2f6f"
FAILED = "d9b373ed55a64feb8242e02dbe79a49c"


class Crash(NamedTuple):
    """`result` is systemd's word for the cause, such as `exit-code`, `signal` or `oom-kill`."""

    unix_time: int
    result: str


def recent_crashes() -> list[Crash]:
    """Returns the oldest first."""
    crashes = []
    # etcd has usually been running since before the first entry.
    is_ready = True
    # A whole day of failed starts takes about 15 MB.
    for entry in unit_events(f"--since=-{WINDOW_HOURS}h"):
        if is_ready and entry["MESSAGE_ID"] == FAILED:
            crashes.append(Crash(time_of(entry), entry["UNIT_RESULT"]))
        is_ready = entry["MESSAGE_ID"] == STARTED
    return crashes


def latest_failures() -> list[Crash]:
    """Includes the starts that have failed, and returns the oldest first."""
    events = unit_events(f"--lines={LATEST_EVENTS}")
    return [Crash(time_of(entry), entry["UNIT_RESULT"]) for entry in events if entry["MESSAGE_ID"] == FAILED]


def will_crash_again(failure_count: int, max_interval_s: int) -> bool:
    """
    True if a running etcd has failed this many times at short intervals, and the next failure is not overdue.
    `isInCrashLoop` in cli/health/crashes.ts has the same rule.
    """
    if are_crashes_acknowledged():
        return False
    times = [failure.unix_time for failure in latest_failures()[-failure_count:]]
    if len(times) < failure_count:
        return False
    interval_s = max(later - earlier for earlier, later in zip(times, times[1:]))
    if interval_s > max_interval_s or int(clock.now()) - max(times) > 2 * interval_s:
        return False
    # If it was the starts that failed, the one that has succeeded ends the loop. etcd may have crashed again since the
    # first read of the journal.
    return any(crash.unix_time >= max(times) for crash in recent_crashes())


def clean_stop_time() -> Optional[int]:
    """
    Returns when systemd was asked to stop a running etcd, unless it has failed or been started since. etcd's own log
    cannot tell, because it has errors after every stop.
    """
    last = unit_events("--lines=2")
    # If etcd has run for months, the journal no longer has its start.
    is_clean = [entry["MESSAGE_ID"] for entry in last] in ([STARTED, STOPPING], [STOPPING])
    return time_of(last[-1]) if is_clean else None


def time_of(entry: dict[str, str]) -> int:
    return int(entry["__REALTIME_TIMESTAMP"]) // 1_000_000


def unit_events(limit: str) -> list[dict[str, str]]:
    matches = ["_PID=1", "UNIT=etcd.service", *(f"MESSAGE_ID={each}" for each in (STARTING, STARTED, STOPPING, FAILED))]
    flags = ["--quiet", limit, "--output=json", "--output-fields=MESSAGE_ID,UNIT_RESULT"]
    text = output_of("journalctl", *flags, *matches, timeout_s=10, max_bytes=1 << 25)
    return [json.loads(line) for line in text.splitlines()]


def are_crashes_acknowledged() -> bool:
    """True if someone has restarted etcd or the VM, or run `systemctl reset-failed`, since systemd last restarted etcd."""
    return etcd_property("NRestarts") == "0"
