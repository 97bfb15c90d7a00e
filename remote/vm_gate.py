"""
Checks the cluster before the first VM is stopped or replaced; before every later one, converge of the member before it
does. Runs on a different node from the one whose VM goes, and is sent there, since `install`, which brings new programs,
comes after the VM.
"""

from pathlib import Path

from files import write_file
from inputs import Declared, VmGate
from node import DISK_MOUNT, ETC, Refusal, variables
from reasons import against_restart, against_running, refuse_on


def vm_gate(change: VmGate) -> None:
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


def has_passed(known: Path, turn: str) -> bool:
    """A turn is a VM's fingerprint, with a run's ID where a run was to change the VM: components/vmTurns.ts."""
    return known.exists() and set(turn.split()) <= set(known.read_text().split())
