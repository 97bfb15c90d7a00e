"""
Installs this program. The backup timer and etcd's start guard can run at any moment, also after an install was killed, so
the whole directory is replaced in one step. That also removes files that the program no longer has, such as the shell
scripts of format f9972ad.
"""

import ctypes
import os
from pathlib import Path
from typing import Mapping

from host.files import clear, has_content, sync, write_file
from host.paths import LIB

# From <fcntl.h> and <linux/fs.h>.
AT_FDCWD = -100
RENAME_EXCHANGE = 2


def files_in(directory: Path) -> list[str]:
    """Returns relative paths, without Python's bytecode."""
    files = [path for path in directory.rglob("*") if not path.is_dir() and "__pycache__" not in path.parts]
    return sorted(str(path.relative_to(directory)) for path in files)


def install_program(files: Mapping[str, str]) -> None:
    """`files` maps relative paths to their content. Writes nothing if they are installed already."""
    staged = LIB.with_name(f"{LIB.name}.new")
    clear(staged)
    if files_in(LIB) == sorted(files) and all(has_content(LIB / name, files[name], mode_of(name)) for name in files):
        return
    try:
        for name, text in files.items():
            write_file(staged / name, text, mode_of(name))
        for directory in {(staged / name).parent for name in files}:
            sync(directory)
        LIB.mkdir(exist_ok=True)
        exchange(staged, LIB)
        sync(LIB.parent)
    finally:
        clear(staged)


def mode_of(name: str) -> int:
    return 0o755 if name.endswith(".sh") else 0o644


def exchange(first: Path, second: Path) -> None:
    """Swaps two directories atomically. `os.rename` cannot replace a directory that has files in it."""
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.renameat2(AT_FDCWD, bytes(first), AT_FDCWD, bytes(second), RENAME_EXCHANGE) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), str(second))
