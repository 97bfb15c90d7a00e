"""
The health check before a VM is stopped or replaced. Each is for a turn: the VM's fingerprint, with a run's ID where a run
was to change the VM (components/vmTurns.ts).
"""

from dataclasses import replace
from pathlib import Path

from files import write_file
from inputs import Converge, Declared, VmGate
from node import DISK_MOUNT, ETC, Refusal, has_wal, variables
from reasons import against_restart, against_running, refuse_on, self_is_healthy

# The last turn of the next controller's VM that has passed here.
NEXT_VM = DISK_MOUNT / "next-vm"


def vm_gate(change: VmGate) -> None:
    """Before the first VM, on another node. It is sent there: `install`, which brings new programs, comes after the VM."""
    # Judged on the members that the last run has declared. A VM that no run has finished has none.
    live = ETC / "node.env"
    members = variables(live.read_text()).get("INITIAL_CLUSTER") if live.exists() else None
    if change.restores:
        # All VMs change at once.
        declared = Declared(name=change.name, version="", members=members or change.members)
        refuse_on(declared, against_running(declared), "no VM was touched")
        return
    if not members:
        words = "this VM is new, and the 'pulumi up' that made it has not finished here, so no VM was touched"
        how = "Set the settings of that run again and run 'pulumi up'; change them when it has succeeded"
        raise Refusal(f"VM_CHANGE_UNFINISHED: {words}. {how}")
    known = DISK_MOUNT / "first-vm"
    if has_passed(known, change.vm):
        return
    declared = Declared(name=change.name, version="", members=members)
    # Larger disks may have to come before a larger quota.
    refuse_on(declared, against_restart(declared, but="NOSPACE"), "no VM was touched")
    write_file(known, f"{change.vm}\n")


def note_empty_disk(declared: Converge) -> None:
    """Without the file no check is made, as in a new cluster; but a disk that a change has replaced has none either."""
    has_run_id = len(declared.next.split()) > 1
    if has_run_id and not has_wal() and not NEXT_VM.exists():
        write_file(NEXT_VM, "")


def refuse_before_next_vm(declared: Converge) -> None:
    """Before every later VM, which goes when converge of the member before it has succeeded."""
    if has_passed(NEXT_VM, declared.next):
        return
    if NEXT_VM.exists():
        # A change that has begun goes on when only the member that it stops next is unhealthy.
        names = list(declared.peer_urls)
        has_begun = has_passed(NEXT_VM, declared.next.split()[0])
        spared = names[names.index(declared.name) + 1] if has_begun else declared.name
        ill = [] if self_is_healthy() else ["SELF_UNHEALTHY: this member is not healthy"]
        # Larger disks may have to come before a larger quota.
        refuse_on(declared, [*against_restart(replace(declared, name=spared), but="NOSPACE"), *ill])
    write_file(NEXT_VM, f"{declared.next}\n")


def has_passed(known: Path, turn: str) -> bool:
    return known.exists() and set(turn.split()) <= set(known.read_text().split())
