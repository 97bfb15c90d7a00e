"""Observes and controls etcd's systemd unit, and reads its journal."""

import re
from typing import Mapping, Optional

from errors import Refusal, Unanswered, or_default
from host.log import log_output
from host.paths import PROCESSES
from host.process import TOO_LONG, output_of, run, run_or_refuse, succeeds

# The transient unit that stops etcd, defragments its database and starts it again.
DEFRAG_UNIT = "etcd-defrag"


def variables(text: str) -> Mapping[str, str]:
    """Parses an environment file, or the output of `systemctl show`."""
    return dict(re.findall(r"^(\w+)=(.*)$", text, re.M))


def etcd_state() -> str:
    """Returns systemd's ActiveState."""
    state = run("systemctl", "is-active", "etcd").output.strip()
    if not state:
        raise Unanswered("systemd did not report whether etcd is active")
    return state


def is_down() -> bool:
    """True if etcd is neither running nor starting."""
    return etcd_state() not in ("active", "activating", "reloading")


def is_awaiting_restart() -> bool:
    return etcd_property("SubState") == "auto-restart"


def is_defragmenting() -> bool:
    """systemd reports a unit that does not exist as dead."""
    state = output_of("systemctl", "show", DEFRAG_UNIT, "--property", "SubState", "--value").strip()
    return state not in ("dead", "failed")


def journal(*flags: str) -> str:
    """Returns at most 64 MiB, so pass `--reverse` to search the newest entries first."""
    call = ("journalctl", "--unit", "etcd", "--no-pager", "--output", "cat", *flags)
    # `bootstrap` reads the journal twice, and must finish within 120 s.
    status, text = run(*call, timeout_s=50, max_bytes=1 << 26)
    if status not in (0, TOO_LONG):
        raise Unanswered(f"journalctl exited with code {status}")
    return text


def show_journal() -> None:
    """Logs the last lines before an error. A journal that cannot be read must not hide that error."""
    text = or_default(lambda: journal("--lines", "15"), default="")
    log_output("\n".join(line[:400] for line in text.splitlines()))


def etcd_property(name: str) -> str:
    return output_of("systemctl", "show", "etcd", "--property", name, "--value").strip()


def etcd_environment() -> Optional[str]:
    """Returns the environment of the running process as NAME=VALUE lines, or None if there is no process."""
    pid = etcd_property("MainPID")
    if pid in ("", "0"):
        return None
    return (PROCESSES / pid / "environ").read_text(errors="replace").replace("\0", "\n")


def enable_etcd() -> None:
    """This also makes systemd reload the unit and its drop-in."""
    run_or_refuse("systemctl", "enable", "--quiet", "etcd")


def reset_failed_etcd() -> None:
    run("systemctl", "reset-failed", "etcd")


def start_etcd() -> None:
    """Does not wait: etcd only reports that it is ready once it has a quorum."""
    run_or_refuse("systemctl", "start", "--no-block", "etcd")


def restart_etcd() -> None:
    """Waits for a minute at most, because a member without a quorum never reports that it is ready."""
    reset_failed_etcd()
    succeeds("systemctl", "restart", "etcd", timeout_s=60)


def restart_etcd_without_waiting() -> None:
    run_or_refuse("systemctl", "restart", "--no-block", "etcd")


def stop_etcd(timeout_s: float) -> str:
    """Returns what systemctl printed. Its failure is not an error, because a new VM has no unit to stop."""
    return run("systemctl", "stop", "etcd", timeout_s=timeout_s, errors=True).output


def schedule_reboot() -> None:
    """Reboots after a second, so that the caller's SSH session can end first."""
    try:
        run_or_refuse("systemd-run", "--on-active=1", "--timer-property=AccuracySec=100ms", "systemctl", "reboot")
    except Refusal:
        # systemd accepts no new timer once another run's reboot has begun.
        if not is_shutting_down():
            raise


def is_shutting_down() -> bool:
    return run("systemctl", "is-system-running").output.strip() == "stopping"


def unit_state(unit: str) -> dict[str, str]:
    return dict(
        variables(output_of("systemctl", "show", unit, "--property", "ActiveState,SubState,UnitFileState,Result"))
    )


def is_timer_on(name: str) -> bool:
    timer = unit_state(name)
    return timer.get("ActiveState") == "active" and timer.get("UnitFileState") == "enabled"
