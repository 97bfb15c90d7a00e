"""Installing the program over one that has other files."""

from itertools import count

import pytest
from host import files, program

OLD = {"__main__.py": "import backup\n", "backup.py": "old\n", "etcd.py": "old\n", "start-guard.sh": "old\n"}
NEW = {"__main__.py": "import main\n", "main.py": "new\n", "backups/backup.py": "new\n", "start-guard.sh": "new\n"}


class Killed(BaseException):
    pass


@pytest.fixture
def lib(tmp_path, monkeypatch):
    monkeypatch.setattr(program, "LIB", tmp_path / "etcd-node")
    program.install_program(OLD)
    return program.LIB


def installed(lib):
    return {name: (lib / name).read_text() for name in program.files_in(lib)}


def test_no_module_of_the_replaced_program_stays(lib):
    program.install_program(NEW)
    assert installed(lib) == NEW
    assert list(lib.parent.iterdir()) == [lib]
    assert [(lib / name).stat().st_mode & 0o777 for name in ("main.py", "start-guard.sh")] == [0o644, 0o755]


def test_an_unchanged_program_is_not_written_again(lib):
    before = lib.stat().st_ino
    program.install_program(OLD)
    assert lib.stat().st_ino == before


def test_an_install_that_is_killed_at_any_step_leaves_one_complete_program(lib, monkeypatch):
    seen = []
    for last_step in count():
        program.install_program(OLD)
        steps = count()

        def step(_):
            if next(steps) == last_step:
                raise Killed

        with monkeypatch.context() as patch:
            patch.setattr(files, "sync", step)
            patch.setattr(program, "sync", step)
            # A killed process does not clean up.
            patch.setattr(program, "clear", step)
            try:
                program.install_program(NEW)
                break
            except Killed:
                seen.append(installed(lib))
    assert OLD in seen and NEW in seen
    assert all(found in (OLD, NEW) for found in seen)
