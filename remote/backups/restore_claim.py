"""
Keeps two runs of the `restore` command apart. A run claims a controller before it changes anything there, and only the
last run to do so is obeyed. This is a fencing token and not a lock, so a run that was killed blocks nobody.
"""

from backups.restore_records import CLAIM, claimed_by, restore_state
from errors import Refusal
from host.files import write_file


def claim(run: str, fingerprint: str) -> None:
    """`fingerprint` stands for the records that the run has seen, and that its operator has confirmed."""
    if fingerprint != restore_state()["fingerprint"]:
        raise overtaken()
    write_file(CLAIM, run)


def require_claim(run: str) -> None:
    if claimed_by() != run:
        raise overtaken()


def overtaken() -> Refusal:
    what = "since this command began, someone else has started, continued or aborted a restore, or the VM has restarted"
    return Refusal("RESTORE_IN_PROGRESS", what, "'npx --no etcd-on-gce status' shows where the restore stands")
