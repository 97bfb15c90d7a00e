"""Records whether this member's reports reach Cloud Monitoring, and reads that record for `status` and `verify`."""

import json
from typing import Optional

import answers
from host import clock
from host.files import clear, put_file
from host.paths import RUN_DIR, UNITS
from host.systemd import is_timer_on, unit_state

SERVICE = UNITS / "etcd-report.service"
TIMER = SERVICE.with_suffix(".timer")
INTERVAL_S = 60
RUN_LIMIT_S = 180
# Exists while the reports fail. Both records are in memory, because a full boot disk must not stop the reports.
FAILURE = RUN_DIR / "report-failure"
# Lists when the latest reports arrived, by the monotonic clock, because the other one may be what is wrong.
ARRIVALS = RUN_DIR / "report-arrivals"
# With only the last arrival, reports that fail most of the time would look like a single failure.
KEPT_ARRIVALS = 5


def cause_of_status(status: int) -> answers.ReportCause:
    if status in (408, 429) or status >= 500:
        return "outage"
    return "no-token" if status == 401 else "denied" if status == 403 else "rejected"


def record_start() -> None:
    """Gives a member whose reports have never arrived a time to count from."""
    if not ARRIVALS.exists():
        put_file(ARRIVALS, json.dumps([clock.monotonic()]))


def record_arrival() -> None:
    put_file(ARRIVALS, json.dumps([*read_arrivals(), clock.monotonic()][-KEPT_ARRIVALS:]))
    clear(FAILURE)


def record_failure(cause: answers.ReportCause, reason: str) -> None:
    """Keeps the time of the first failure, as long as each had the same cause."""
    earlier = read_failure()
    since = earlier["since"] if earlier and earlier["cause"] == cause else int(clock.now())
    # Without `isRefused`, a colleague's 0.15.0 would reject this controller's whole status.
    is_refused = cause not in ("outage", "unreachable")
    put_file(FAILURE, json.dumps({"cause": cause, "reason": reason[:500], "since": since, "isRefused": is_refused}))


def read_arrivals() -> list[float]:
    return list(json.loads(ARRIVALS.read_text())) if ARRIVALS.exists() else []


def read_failure() -> Optional[answers.ReportFailure]:
    try:
        record = json.loads(FAILURE.read_text())
    except FileNotFoundError:
        return None
    cause = record.get("cause") or cause_in(record["reason"])
    return {"cause": cause, "reason": record["reason"], "since": record["since"]}


def cause_in(reason: str) -> answers.ReportCause:
    """Format 35132126 records no cause. Its reason begins with Google's status or an error code, if there was one."""
    code = reason.partition(" ")[0]
    if code == "400" and "in the future" in reason:
        return "clock"
    return cause_of_status(int(code)) if code.isdigit() else "no-token" if code == "NO_METADATA:" else "unreachable"


def reports_status() -> Optional[answers.Reports]:
    """Returns None if there is no timer, as when alerts are off."""
    if not TIMER.exists():
        return None
    now, arrivals, failure = clock.now(), read_arrivals(), read_failure()
    silent_s = clock.monotonic() - arrivals[-1] if arrivals else 0
    result = unit_state(SERVICE.name).get("Result", "success")
    # A run that was killed, or has crashed, has recorded nothing. systemd forgets its result when the next one starts.
    if result != "success" or (not failure and silent_s > RUN_LIMIT_S):
        reason = "no run has finished" if result == "success" else f"systemd reports {result}"
        failure = {"cause": "unfinished", "reason": reason, "since": int(now - silent_s)}
    if arrivals:
        missed = (clock.monotonic() - arrivals[0]) // INTERVAL_S - len(arrivals) + 1
    else:
        # Format 35132126 records no arrivals.
        missed = (now - failure["since"]) // INTERVAL_S if failure else 0
    return {"isTimerOn": is_timer_on(TIMER.name), "failure": failure, "missedCount": max(0, int(missed))}
