"""Runs a phase or a request by its name, prints its answer, and turns a failure into an error with a code."""

import errno
import json
import traceback
import uuid
from typing import Any, Callable, Mapping, Optional

import inputs
from alerts.report import report
from answers import Failure, reason_for
from backups.backup import backup, backup_ended
from backups.restore_records import refuse_during_restore
from cluster.blockers import log_health_of_others
from cluster.lag import advance_log
from errors import NoMemberList, Refusal, Unknown
from host.client_port import open_client_port
from host.files import take_lock
from host.flush import flush_directories
from host.log import log, log_output
from phases.bootstrap import bootstrap
from phases.converge import converge
from phases.install import install
from phases.membership import membership
from phases.restore import restore
from requests.backup import back_up_now, send_data
from requests.check import check
from requests.defrag import clear_nospace, compact, defrag
from requests.hashes import report_hashes
from requests.read_backup import read_backup
from requests.reboot import reboot
from requests.restore import abort_restore, begin_restore, check_access, check_room, claim_restore
from requests.restore import disable_etcd, end_restore, prepare_restore, report_restore_state, try_restore
from requests.rollout import answer_may_restore, answer_may_stop, answer_member_state, renew_lock, unlock
from requests.status import report_status, report_status_with_probes, report_stored_revision

# Each has the type of its input, from inputs.py, and a function. A request's function returns a type from answers.py,
# or None if it has nothing to report.
EntryPoints = dict[str, tuple[type[Any], Callable[[Any], Optional[Mapping[str, object]]]]]

PHASES: EntryPoints = {
    "install": (inputs.Install, install),
    "restore": (inputs.RestoreRun, restore),
    "bootstrap": (inputs.Bootstrap, bootstrap),
    "converge": (inputs.Converge, converge),
    "membership": (inputs.Declared, membership),
}
# Like the phases, these run one at a time, under the controller's own lock.
EXCLUSIVE_REQUESTS: EntryPoints = {
    "reboot": (inputs.Reboot, reboot),
    "defrag": (inputs.Defrag, defrag),
    "claim-restore": (inputs.ClaimRestore, claim_restore),
    "prepare-restore": (inputs.PrepareRestore, prepare_restore),
    "begin-restore": (inputs.BeginRestore, begin_restore),
    "disable-etcd": (inputs.Claimed, disable_etcd),
    "abort-restore": (inputs.Claimed, abort_restore),
    "end-restore": (inputs.Claimed, end_restore),
}
# These change nothing that a phase works on, so they do not wait for that lock.
CONCURRENT_REQUESTS: EntryPoints = {
    "check": (inputs.Check, check),
    "may-stop": (inputs.MayStop, answer_may_stop),
    "may-restore": (inputs.Declared, answer_may_restore),
    "member-state": (inputs.Declared, answer_member_state),
    "advance-log": (inputs.Declared, advance_log),
    "renew-lock": (inputs.Lock, renew_lock),
    "unlock": (inputs.Lock, unlock),
    "status": (inputs.Declared, report_status),
    "status-with-probes": (inputs.Declared, report_status_with_probes),
    "hash-data": (inputs.HashData, report_hashes),
    "stored-revision": (inputs.Declared, report_stored_revision),
    "backup-now": (inputs.Declared, back_up_now),
    "test-restore": (inputs.SizedRestore, try_restore),
    "check-room": (inputs.SizedRestore, check_room),
    "restore-state": (inputs.Declared, report_restore_state),
    "check-access": (inputs.Declared, check_access),
    "compact": (inputs.Declared, compact),
    "clear-nospace": (inputs.Declared, clear_nospace),
}
# client/requests.ts has the same table.
REQUESTS: EntryPoints = {**EXCLUSIVE_REQUESTS, **CONCURRENT_REQUESTS}
ENTRY_POINTS: EntryPoints = {
    **PHASES,
    **REQUESTS,
    # These write a database, or etcdctl's output, to stdout instead of an answer.
    "send-data": (inputs.Declared, send_data),
    "read-backup": (inputs.ReadBackup, read_backup),
    # The timers' units run these.
    "backup": (inputs.Backup, backup),
    "backup-ended": (inputs.Backup, backup_ended),
    "report": (inputs.Report, report),
}


def run_entry_point(name: str, document: str) -> None:
    kind, run = ENTRY_POINTS[name]
    given = inputs.read(kind, document)
    is_exclusive = name in PHASES or name in EXCLUSIVE_REQUESTS
    if is_exclusive:
        take_lock()
        # A join that was killed leaves the client port closed.
        open_client_port()
    if name in ("converge", "membership", "reboot", "defrag"):
        refuse_during_restore()
    try:
        answer = run(given)
    except (Refusal, Unknown):
        # Another member may be the cause.
        if name in ("converge", "membership"):
            log_health_of_others(given)
        raise
    # A reboot flushes everything itself, and leaves only a second to send the answer.
    if is_exclusive and name != "reboot":
        flush_directories()
    if name in REQUESTS:
        print(json.dumps(answer or {}))
    elif name in ("install", "restore", "bootstrap", "converge"):
        # The next phase gets this ID on stdin, so Pulumi runs it whenever this one has run. Otherwise, reverting the
        # settings after a failure would not run the failed phase again.
        print(f"run {uuid.uuid4()}")


def main(name: str, document: str) -> int:
    """Returns the exit code."""
    try:
        run_entry_point(name, document)
        return 0
    except Exception as error:
        refusal = refusal_for(error)
        log(f"ERROR {refusal}")
        if name in REQUESTS:
            print(json.dumps(Failure(error=reason_for(refusal))))
        return 1


def refusal_for(error: Exception) -> Refusal:
    if isinstance(error, Refusal):
        return error
    if isinstance(error, NoMemberList):
        return error.refusal
    if isinstance(error, OSError) and error.errno in (errno.ENOSPC, errno.EDQUOT):
        fix = "check 'df -h' and 'df -hi', and free some space"
        return Refusal("DISK_FULL", f"a file could not be written: {error}", fix)
    if not isinstance(error, (Unknown, OSError)):
        log_output(traceback.format_exc())
    what = f"the phase stopped because a check could not be completed: {error}"
    return Refusal("CHECK_INTERRUPTED", what, "Run the command again")
