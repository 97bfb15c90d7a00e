"""Temporary directories on the boot disk. They hold etcd's data, and may hold the member's key."""

import tempfile

from host.files import put_file
from host.paths import SCRATCH, TMPFILES_RULES

PREFIX = "etcd-temporary-"


def scratch_directory(kind: str) -> "tempfile.TemporaryDirectory[str]":
    return tempfile.TemporaryDirectory(prefix=f"{PREFIX}{kind}-", dir=SCRATCH)


def remove_scratch_at_boot() -> None:
    """A job cannot remove its directory if the VM is reset or loses power. The `!` limits the rule to the boot."""
    put_file(TMPFILES_RULES, f"R! {SCRATCH}/{PREFIX}*\n")
