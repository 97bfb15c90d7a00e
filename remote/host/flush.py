"""Makes a phase's changes survive a power loss. Pulumi never repeats a phase that has reported success."""

import os
from pathlib import Path

from errors import Unanswered
from host.files import sync
from host.paths import BIN, BOOT_MOUNT, DECLARED, DISK_MOUNT, ETC, LIB, RELEASES, SSHD_SETTINGS, TMPFILES_RULES, UNITS

# Where the program, or systemctl on its behalf, creates, renames and removes files.
CHANGED_TREES = (
    BIN,
    DECLARED.parent,
    DISK_MOUNT,
    ETC,
    LIB,
    RELEASES,
    SSHD_SETTINGS.parent,
    TMPFILES_RULES.parent,
    UNITS,
)


def flush_directories() -> None:
    """
    A file's content is flushed when it is written, but its name is durable only once its directory is flushed too.

    Flushing the whole file system would also wait for every other program's writes, and etcd's own fsyncs would queue
    behind that burst.
    """
    below = {Path(directory) for tree in CHANGED_TREES for directory, _, _ in os.walk(tree)}
    above = {parent for tree in CHANGED_TREES for parent in tree.parents if parent.is_relative_to(BOOT_MOUNT)}
    for directory in sorted(below | above):
        try:
            sync(directory)
        except FileNotFoundError:
            # A new VM lacks some of them, and a starting etcd renames its own.
            continue
        except OSError as error:
            raise Unanswered(f"{directory} could not be flushed to its disk ({error}); see 'dmesg'") from error
