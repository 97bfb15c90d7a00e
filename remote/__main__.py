"""Runs one phase: `python3 /usr/local/lib/etcd-node PHASE JSON`."""

import errno
import os
import signal
import sys
import traceback
import uuid
from typing import Any, Callable

import inputs
from backup import backup
from bootstrap import bootstrap
from check import check
from client_port import open_client_port
from converge import converge
from etcd import NoMemberList
from files import take_lock
from install import install
from membership import membership
from node import Refusal, Unknown, log, show
from reasons import log_others
from reboot import reboot
from restore import restore
from rollout import answer_may_restore, answer_may_stop, answer_member_state, unlock

PHASES: dict[str, tuple[type[Any], Callable[[Any], None]]] = {
    "install": (inputs.Install, install),
    "restore": (inputs.RestoreRun, restore),
    "bootstrap": (inputs.Bootstrap, bootstrap),
    "converge": (inputs.Converge, converge),
    "membership": (inputs.Declared, membership),
    "reboot": (inputs.Reboot, reboot),
}
# These change nothing that a phase works on, so they do not wait for the node's lock.
UNLOCKED: dict[str, tuple[type[Any], Callable[[Any], None]]] = {
    "check": (inputs.Check, check),
    "backup": (inputs.Backup, backup),
    "may-stop": (inputs.MayStop, answer_may_stop),
    "may-restore": (inputs.Declared, answer_may_restore),
    "member-state": (inputs.Declared, answer_member_state),
    "unlock": (inputs.Unlock, unlock),
}


def main(phase: str, document: str) -> None:
    kind, run = {**PHASES, **UNLOCKED}[phase]
    given = inputs.read(kind, document)
    if phase in PHASES:
        take_lock()
        # A join that was killed leaves it closed.
        open_client_port()
    try:
        run(given)
    except (Refusal, Unknown):
        # Another member may be the cause.
        if phase in ("converge", "membership"):
            log_others(given)
        raise
    if phase in ("install", "restore", "bootstrap", "converge"):
        # The next phase gets it on stdin, and runs whenever this one has: otherwise, after a failure, settings that are
        # reverted would find nothing to do where it failed.
        print(f"run {uuid.uuid4()}")


# Whatever the image and the login have set.
os.umask(0o022)
os.environ.update(LC_ALL="C", ETCDCTL_API="3")
# `timeout` ends a phase by this signal: what is to be cleaned up is.
signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
try:
    main(*sys.argv[1:])
except (Refusal, NoMemberList) as refusal:
    log(f"ERROR {refusal}")
    sys.exit(1)
except Exception as error:
    if isinstance(error, OSError) and error.errno in (errno.ENOSPC, errno.EDQUOT):
        log(f"ERROR DISK_FULL: a file could not be written: {error}; look at df -h and df -hi, and free some space")
        sys.exit(1)
    if not isinstance(error, (Unknown, OSError)):
        show(traceback.format_exc())
    log(f"ERROR CHECK_INTERRUPTED: a check was interrupted, and the phase ended there: {error}. Run 'pulumi up' again")
    sys.exit(1)
