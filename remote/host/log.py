"""Logs progress to stderr and to the journal. In a terminal, `pulumi up` shows each line only until the next one."""

import re
import socket
import sys
import syslog

syslog.openlog("etcd-node")


def sanitize(text: str) -> str:
    """Neutralises control characters and GitHub workflow commands, which a terminal or a CI log would obey."""
    plain = re.sub(r"[^\n\t -~]", "?", text).replace("##[", "## [")
    return re.sub(r"^[ \t]*::", " : :", plain, flags=re.M)


def log_output(text: str, prefix: str = "") -> None:
    """Logs another program's output to stderr and to the journal, where the `logs` command finds it."""
    if text.strip():
        print(sanitize(prefix + text).rstrip(), file=sys.stderr, flush=True)
        syslog.syslog(sanitize(text).rstrip())


def log(text: str) -> None:
    phase = sys.argv[1] if len(sys.argv) > 1 else "python"
    node = f"etcd-node: {socket.gethostname().split('.')[0]}: "
    log_output(f"{phase}: " + text[:4000].replace("\n", " | "), prefix=node)
