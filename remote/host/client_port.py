"""
Blocks other hosts from a learner's client port. A learner answers with an error that only some client versions retry
elsewhere, whereas all of them skip a member that does not answer.
"""

from contextlib import contextmanager
from typing import Iterator

from host.process import run, succeeds
from host.warn import warn

# Blocks replies from the client port, except to this node's own addresses. The rule does not survive a reboot.
RULE = "pref 89 iif lo ipproto 6 sport 2379 prohibit".split()


def open_client_port() -> None:
    """Ignores the failure of `ip` when there is no such rule."""
    run("ip", "rule", "del", *RULE)


@contextmanager
def closed_client_port() -> Iterator[None]:
    try:
        if not succeeds("ip", "rule", "add", *RULE):
            warn("could not block the client port, so clients may get errors until this member has joined")
        yield
    finally:
        open_client_port()
