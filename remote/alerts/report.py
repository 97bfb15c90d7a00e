"""
Posts this member's verdicts to Cloud Monitoring. core/alerts/reports.ts defines the metrics. A systemd timer runs this
every minute, and neither etcd nor any phase waits for it.
"""

import json
import sys
import time
from contextlib import closing
from email.utils import mktime_tz, parsedate_tz
from http.client import HTTPException, HTTPResponse, HTTPSConnection
from typing import Mapping

from alerts.delivery import ARRIVALS, FAILURE, INTERVAL_S, RUN_LIMIT_S, SERVICE, TIMER, cause_of_status
from alerts.delivery import record_arrival, record_failure, record_start
from alerts.verdicts import verdicts
from answers import ReportCause
from errors import Refusal, or_null
from host import clock
from host.files import clear, put_file
from host.log import log
from host.metadata import required_metadata
from host.paths import LIB
from host.process import run_or_refuse
from host.reboot_need import DUE_SINCE, record_reboot_need
from host.storage import error_message, token
from inputs import Converge, Report

HOST = "monitoring.googleapis.com"
METRICS = "custom.googleapis.com/etcd_on_gce"
# Google rejects a point that is five minutes ahead. It accepts one that is as far behind, but the alerts' shortest
# window has then nearly passed.
MAX_CLOCK_ERROR_S = 240

TIMER_TEXT = f"""[Unit]
Description=Report etcd's health every minute
[Timer]
OnActiveSec=1s
OnUnitActiveSec={INTERVAL_S}s
AccuracySec=1s
[Install]
WantedBy=timers.target
"""


class NotCounted(Exception):
    """Google has answered, but the alerts will not see the report."""

    def __init__(self, cause: ReportCause, reason: str) -> None:
        super().__init__(reason)
        self.cause = cause


def schedule_reports(declared: Converge) -> None:
    """Installs or removes the timer."""
    if declared.reports:
        put_file(SERVICE, service(declared))
        put_file(TIMER, TIMER_TEXT)
        # This also reloads the units.
        run_or_refuse("systemctl", "enable", "--quiet", "--now", TIMER.name)
    elif TIMER.exists():
        run_or_refuse("systemctl", "disable", "--quiet", "--now", TIMER.name)
        for file in (ARRIVALS, DUE_SINCE, FAILURE, SERVICE, TIMER):
            clear(file)


def service(declared: Converge) -> str:
    """
    The temporary files are in memory, because the boot disk may be full. The log levels keep two lines for each run out of
    the journal. With the default KillMode, a probe that is stuck on the data disk would hold up the next reports.
    """
    document = json.dumps({name: getattr(declared, name) for name in ("name", "version", "members", "reports")})
    return f"""[Unit]
Description=Report etcd's health to Cloud Monitoring
[Service]
Type=oneshot
ExecStart={sys.executable} -B {LIB} report '{document}'
Environment=TMPDIR=/run
TimeoutStartSec={RUN_LIMIT_S}s
KillMode=process
ProtectSystem=full
ProtectHome=yes
NoNewPrivileges=yes
Nice=10
SyslogLevel=notice
LogLevelMax=notice
"""


def report(member: Report) -> None:
    """A report that fails is not repeated, because Google refuses a point that it already has."""
    record_start()
    or_null(record_reboot_need)
    try:
        post(member, verdicts(member))
    except NotCounted as error:
        fail(error.cause, error)
    except Refusal as error:
        fail("no-token", error)
    except (OSError, HTTPException) as error:
        fail("unreachable", error)
    else:
        record_arrival()


def fail(cause: ReportCause, error: Exception) -> None:
    record_failure(cause, str(error) or repr(error))
    log(f"the report did not arrive: {error}")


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
        require_counted(connection.getresponse())


def require_counted(response: HTTPResponse) -> None:
    date = parsedate_tz(response.getheader("Date", ""))
    ahead_s = clock.now() - mktime_tz(date) if date else 0
    is_too_early = response.status == 400 and ahead_s > MAX_CLOCK_ERROR_S
    is_too_late = response.status in (200, 400) and -ahead_s > MAX_CLOCK_ERROR_S
    if is_too_early or is_too_late:
        direction = "ahead of" if is_too_early else "behind"
        raise NotCounted("clock", f"the VM's clock is {abs(ahead_s) / 60:.0f} minutes {direction} Google's")
    if response.status != 200:
        raise NotCounted(cause_of_status(response.status), f"{response.status} {error_message(response)}")
