"""
What an operator must still know after a run: someone has to act, a safeguard was skipped, or the phase did something to
data or members that the preview may not have announced. `pulumi up` repeats these lines when the phase ends.
"""

from host import clock
from host.log import log


def warn(text: str) -> None:
    """core/controller/warnings.ts finds this line in the phase's stderr, and uses the time to skip those of earlier runs."""
    log(f"WARNING at {clock.format_utc('%Y-%m-%dT%H:%M:%SZ', clock.now())}: {text}")
