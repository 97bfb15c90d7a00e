"""
Posts this member's verdicts to Cloud Monitoring. core/alerts/reports.ts defines the metrics. A systemd timer runs this
every minute, and neither etcd nor any phase waits for it.
"""

import json
import sys
import time
from contextlib import closing
from http.client import HTTPException, HTTPSConnection
from typing import Mapping, Optional

import answers
from alerts.verdicts import verdicts
from errors import Refusal
from host import clock
from host.files import clear, put_file
from host.log import log
from host.metadata import required_metadata
from host.paths import LIB, RUN_DIR, UNITS
from host.process import run_or_refuse
from host.storage import error_message, token
from host.systemd import is_timer_on, unit_state
from inputs import Converge, Report

HOST = "monitoring.googleapis.com"
METRICS = "custom.googleapis.com/etcd_on_gce"
SERVICE = UNITS / "etcd-report.service"
TIMER = SERVICE.with_suffix(".timer")
# Exists while the reports fail. It is in memory, because a full boot disk must not stop them.
FAILURE = RUN_DIR / "report-failure"

TIMER_TEXT = """[Unit]
Description=Report etcd's health every minute
[Timer]
OnActiveSec=1s
OnUnitActiveSec=60s
AccuracySec=1s
[Install]
WantedBy=timers.target
"""


class Rejected(Exception):
    """Google has refused a report for a reason that someone has to fix."""


def schedule_reports(declared: Converge) -> None:
    """Installs or removes the timer."""
    if declared.reports:
        put_file(SERVICE, service(declared))
        put_file(TIMER, TIMER_TEXT)
        # This also reloads the units.
        run_or_refuse("systemctl", "enable", "--quiet", "--now", TIMER.name)
    elif TIMER.exists():
        run_or_refuse("systemctl", "disable", "--quiet", "--now", TIMER.name)
        for file in (FAILURE, SERVICE, TIMER):
            clear(file)


def service(declared: Converge) -> str:
    """
    The temporary files are in memory, because the boot disk may be full. The log levels keep two lines for each run out of
    the journal.
    """
    document = json.dumps({name: getattr(declared, name) for name in ("name", "version", "members", "reports")})
    return f"""[Unit]
Description=Report etcd's health to Cloud Monitoring
[Service]
Type=oneshot
ExecStart={sys.executable} -B {LIB} report '{document}'
Environment=TMPDIR=/run
TimeoutStartSec=3min
ProtectSystem=full
ProtectHome=yes
NoNewPrivileges=yes
Nice=10
SyslogLevel=notice
LogLevelMax=notice
"""


def report(member: Report) -> None:
    """A report that fails is not repeated, because Google refuses a point that it already has."""
    try:
        post(member, verdicts(member))
    except (Rejected, Refusal, OSError, HTTPException) as error:
        record_failure(str(error) or repr(error), is_refused=isinstance(error, (Rejected, Refusal)))
        log(f"the report did not arrive: {error}")
    else:
        clear(FAILURE)


def post(member: Report, results: Mapping[str, bool]) -> None:
    project = required_metadata("project/project-id", "project")
    cluster = {name: member.options[name] for name in ("location", "namespace")}
    resource = {"type": "generic_node", "labels": {"project_id": project, **cluster, "node_id": member.name}}
    interval = {"endTime": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(clock.now()))}

    def series(metric: str, value: int, **labels: str) -> dict[str, object]:
        points = [{"interval": interval, "value": {"int64Value": str(value)}}]
        return {"metric": {"type": f"{METRICS}/{metric}", "labels": labels}, "resource": resource, "points": points}

    checks = [series("ok", int(passed), check=name) for name, passed in results.items()]
    body = json.dumps({"timeSeries": [*checks, series("members", len(member.peer_urls))]})
    headers = {"Authorization": f"Bearer {token()}", "Content-Type": "application/json"}
    with closing(HTTPSConnection(HOST, timeout=20)) as connection:
        connection.request("POST", f"/v3/projects/{project}/timeSeries", body.encode(), headers)
        response = connection.getresponse()
        if response.status != 200:
            is_transient = response.status in (408, 429) or response.status >= 500
            raise (HTTPException if is_transient else Rejected)(f"{response.status} {error_message(response)}")


def record_failure(reason: str, is_refused: bool) -> None:
    """Keeps the time of the first failure, as long as each was of the same kind."""
    earlier = read_failure()
    since = earlier["since"] if earlier and earlier["isRefused"] == is_refused else int(clock.now())
    put_file(FAILURE, json.dumps({"reason": reason[:500], "isRefused": is_refused, "since": since}))


def read_failure() -> Optional[answers.ReportFailure]:
    failure: Optional[answers.ReportFailure] = json.loads(FAILURE.read_text()) if FAILURE.exists() else None
    return failure


def reports_status() -> Optional[answers.Reports]:
    """Returns None if alerts are off."""
    if not TIMER.exists():
        return None
    failure, result = read_failure(), unit_state(SERVICE.name).get("Result", "success")
    if result != "success":
        # A run that was killed, or has crashed, has recorded nothing.
        reason = f"systemd reports {result}; see 'journalctl -u {SERVICE.stem}'"
        failure = {"reason": reason, "isRefused": False, "since": int(clock.now())}
    return {"isTimerOn": is_timer_on(TIMER.name), "failure": failure}
