"""The parts of `etcdctl --backup` that need no real etcd. tests/soak/readBackup.test.ts covers the sandbox."""

import fcntl
import tempfile

import pytest
from backups.temporary_copy import locked, remove_abandoned_copies
from errors import Refusal
from host.paths import RELEASES, SCRATCH
from requests.read_backup import release_for, show_errors

PREFIX = "etcd-temporary-copy-"


@pytest.fixture
def upgraded(deploy):
    deploy("3.6.18")
    for name in ("v3.5.9", "v3.5.37", ".old.1"):
        (RELEASES / name).mkdir()


@pytest.mark.parametrize("written_by, release", [("3.4.10", "3.5.37"), ("3.5.9", "3.5.37"), ("3.6.20", "3.6.18")])
def test_a_backup_is_read_by_the_closest_minor_version(upgraded, written_by, release):
    assert release_for(written_by) == release


def test_a_backup_of_a_newer_minor_version_is_refused(upgraded):
    with pytest.raises(Refusal, match="no release of 3.7 or later"):
        release_for("3.7.0")


def test_only_abandoned_copies_are_removed(node):
    names = [f"{PREFIX}abandoned", f"{PREFIX}in-use", "other"]
    for name in names:
        (SCRATCH / name / "data").mkdir(parents=True)
    (SCRATCH / f"{PREFIX}link").symlink_to("other")
    (SCRATCH / f"{PREFIX}new").mkdir()
    with locked(SCRATCH / f"{PREFIX}in-use", fcntl.LOCK_SH):
        remove_abandoned_copies()
    assert sorted(path.name.removeprefix(PREFIX) for path in SCRATCH.iterdir()) == ["in-use", "link", "new", "other"]
    assert (SCRATCH / "other/data").exists()


def test_etcdctls_errors_are_shown_line_by_line_but_not_its_crash_for_lack_of_memory(capfd):
    shown, outputs = 0, []
    with tempfile.TemporaryFile(buffering=0) as errors:
        for text in (b"watch was canceled\nfatal err", b"or: out of memory\n", b"\ngoroutine 1 [running]:\n"):
            errors.write(text)
            shown = show_errors(errors, shown)
            outputs.append(capfd.readouterr().err)
    assert outputs == ["watch was canceled\n", "", ""]
