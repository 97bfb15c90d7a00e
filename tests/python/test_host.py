"""Processes, files and the controller's lock. These tests use the real ones, and not the fake controller."""

import subprocess
import sys
import syslog
from pathlib import Path
from types import SimpleNamespace

import main
import pytest
from errors import Interrupted, Refusal
from fake_cluster import Clock
from host import clock, files
from host.process import run


@pytest.fixture(autouse=True)
def no_waiting_and_no_journal(monkeypatch):
    fake = Clock()
    monkeypatch.setattr(clock, "time", SimpleNamespace(monotonic=fake.monotonic, sleep=fake.sleep))
    monkeypatch.setattr(syslog, "syslog", lambda _text: None)


def python(script, *arguments):
    command = [sys.executable, "-B", "-c", script, *map(str, arguments)]
    return subprocess.run(command, cwd=Path(main.__file__).parent, capture_output=True, text=True, timeout=120)


class TestRun:
    @pytest.mark.parametrize(
        "script, result",
        [
            ("true", (0, "")),
            ("false", (1, "")),
            (r"printf 'a\n b\n'", (0, "a\n b\n")),
            ("echo a; exit 7", (7, "a\n")),
            pytest.param("yes", (1, "y\n" * 50), id="endless output"),
            ("exec no-such-program", (127, "")),
        ],
    )
    def test_returns_the_exit_code_and_limited_output(self, script, result):
        assert run("bash", "-c", script, max_bytes=100) == result

    @pytest.mark.parametrize("signal", ["KILL", "TERM"])
    def test_a_killed_program_gives_no_result_and_satisfies_no_condition(self, signal):
        def killed():
            return run("bash", "-c", f"echo a; kill -{signal} $$")

        with pytest.raises(Interrupted, match="bash was killed"):
            killed()
        assert not clock.wait_until(0.2, "it succeeds", killed)

    def test_a_program_that_takes_too_long_fails(self):
        assert run("sleep", "600", timeout_s=0.1) == (124, "")


class TestLock:
    @pytest.fixture(autouse=True)
    def own_lock(self, tmp_path, monkeypatch):
        monkeypatch.setattr(files, "RUN_DIR", tmp_path)
        monkeypatch.setattr(files, "LOCK", tmp_path / "lock")

    def test_admits_one_phase_at_a_time_and_only_its_owner_can_open_it(self):
        files.take_lock()
        with pytest.raises(Refusal, match=f"NODE_BUSY: .* 100 s.*'fuser {files.LOCK}'"):
            files.take_lock()
        assert files.LOCK.stat().st_mode & 0o777 == 0o600

    def test_is_released_when_its_phase_is_killed_although_a_child_lives_on(self, tmp_path):
        script = """import os, pathlib, subprocess, sys
from host import files
files.RUN_DIR = pathlib.Path(sys.argv[1])
files.LOCK = files.RUN_DIR / "lock"
files.take_lock()
subprocess.Popen(["cat"], stdout=subprocess.DEVNULL)
os.kill(os.getpid(), 9)"""
        command = [sys.executable, "-B", "-c", script, tmp_path]
        # `cat` lives until the end of this block closes its stdin.
        with subprocess.Popen(command, cwd=Path(main.__file__).parent, stdin=subprocess.PIPE) as phase:
            assert phase.wait() == -9
            files.take_lock()


class TestWriteFile:
    @pytest.mark.parametrize(
        "leave",
        [
            pytest.param(lambda new: new.write_text("a longer text of another run"), id="a file"),
            pytest.param(lambda new: new.symlink_to(new.with_name("other")), id="a link"),
            pytest.param(lambda new: (new / "in").mkdir(parents=True), id="a directory"),
        ],
    )
    def test_replaces_whatever_a_killed_run_has_left(self, tmp_path, leave):
        file = tmp_path / "file"
        leave(tmp_path / "file.new")
        files.write_file(file, "new\n", 0o640)
        assert (file.read_text(), file.stat().st_mode & 0o777, list(tmp_path.iterdir())) == ("new\n", 0o640, [file])

    def test_put_file_writes_only_if_the_content_differs(self, tmp_path):
        texts = ["a\n", "a\n", "a\n\n", "a\r\n", "a\n"]
        assert [files.put_file(tmp_path / "file", text) for text in texts] == [True, False, True, True, True]


def test_file_contains_searches_binary_data_for_a_fixed_string(tmp_path):
    (tmp_path / "db").write_bytes(b"\0\xffpage1fremoved\0\n")
    assert [files.file_contains(text, tmp_path / "db") for text in ("1fremoved", "1.removed")] == [True, False]


class TestThrottle:
    @staticmethod
    def throttled(statements, directory):
        script = f"""import os, pathlib, subprocess, sys
from backups import throttle
os.fdatasync = lambda fd: print("flushed", os.fstat(fd).st_size, flush=True)
cancel = pathlib.Path(sys.argv[1], "cancel")
throttle.continue_throttled(cancel.parent, cancel.exists)
{statements}"""
        return python(script, directory)

    def test_a_child_program_is_paused_repeatedly_and_its_file_is_flushed_meanwhile(self, tmp_path):
        program = "head -c 5 /dev/zero >part; n=0; trap 'n=$((n + 1))' CONT; while [ $n -lt 5 ]; do :; done"
        result = self.throttled(
            f"subprocess.run(['bash', '-c', {program!r}], cwd=sys.argv[1]); print('done')", tmp_path
        )
        assert result.returncode == 0 and result.stdout.endswith("flushed 5\ndone\n")

    @pytest.mark.parametrize("statement, exit_code", [("sys.exit(3)", 3), ("os.kill(os.getpid(), 9)", 137)])
    def test_systemd_sees_the_failure_of_a_throttled_backup(self, tmp_path, statement, exit_code):
        assert self.throttled(statement, tmp_path).returncode == exit_code

    @pytest.mark.parametrize("ending", ["cancel.touch(); program.wait()", "os.kill(os.getpid(), 9)"])
    def test_cancelled_or_killed_work_leaves_no_program_or_file(self, tmp_path, ending):
        result = self.throttled(f"program = subprocess.Popen(['sh', '-c', 'sleep 5; echo left']); {ending}", tmp_path)
        assert (result.returncode, result.stdout.count("left"), tmp_path.exists()) == (137, 0, False)
