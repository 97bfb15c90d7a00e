"""
Usage: closing_terminal.py foreground|disowned COMMAND...

Runs the command on a new terminal, closes the terminal when the command has printed "ready", and prints the command's
exit code, which is negative for a signal. The kernel sends SIGHUP only to a command in the foreground.
"""

import fcntl
import os
import subprocess
import sys
import termios


def enter_session() -> None:
    os.setsid()
    if sys.argv[1] == "foreground":
        fcntl.ioctl(0, termios.TIOCSCTTY, 0)


window, terminal = os.openpty()
command = subprocess.Popen(sys.argv[2:], stdin=terminal, stdout=terminal, stderr=terminal, preexec_fn=enter_session)
os.close(terminal)
shown = b""
while b"ready" not in shown:
    shown += os.read(window, 4096)
os.close(window)
print(command.wait())
