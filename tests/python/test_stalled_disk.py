"""What a controller says while its data disk does not answer. The probes are real processes here."""

import io
import os
import select
import signal
import socket
import time

import pytest
from fake_controller import GUARD
from host import disk_probe, paths
from host.data_presence import DATA_DEVICE
from test_report import checks


class Stall:
    """Keeps each process that waits for the disk until `end`, whatever signal it gets, as the kernel does."""

    def __init__(self, patch, kind):
        self.test_end, self.probe_end = socket.socketpair()
        real_open, test_pid = os.open, os.getpid()

        def open_on_stalled_disk(path, flags, *arguments, **options):
            if path == paths.DATA_DIR and flags & os.O_WRONLY or path == DATA_DEVICE and kind == "reads":
                assert os.getpid() != test_pid, "the program itself would wait for the disk"
                signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())
                self.test_end.close()
                self.probe_end.send(f"{os.getpid()} ".encode())
                self.probe_end.recv(1)
            return real_open(path, flags, *arguments, **options)

        patch(os, "open", open_on_stalled_disk)
        patch(disk_probe, "LIMIT_S", 0.5)

    def stuck_processes(self):
        assert select.select([self.test_end], [], [], 60)[0]
        return self.test_end.recv(1000).decode().split()

    def end(self):
        self.test_end.close()


@pytest.fixture(params=["reads", "writes"])
def stall(request, node, monkeypatch):
    """Also fails the test if the program reads the disk, or the memory of an etcd that may be waiting for it."""
    node.check()
    stall = Stall(monkeypatch.setattr, request.param)
    stall.kind = request.param

    def forbid(module, name):
        real = getattr(module, name)

        def unless_stalled(path, *arguments, **options):
            places = tuple(f"{place}/" for place in (paths.DATA_DIR, paths.DISK_MOUNT, paths.PROCESSES))
            assert not (GUARD.is_on and f"{path}/".startswith(places)), f"{name} of {path} would wait for the disk"
            return real(path, *arguments, **options)

        monkeypatch.setattr(module, name, unless_stalled)

    for module, name in ((os, "stat"), (os, "listdir"), (os, "scandir"), (io, "open")):
        forbid(module, name)
    for program in ("etcdctl", "https://", "ipcent /var/lib/etcd", "grep", "cmp"):
        node.before_call(program, lambda: pytest.fail(f"{node.calls[-1]} would wait for the disk"))
    yield stall
    stall.end()
    monkeypatch.undo()


def test_the_status_names_the_stall_and_concludes_nothing_about_the_data(node, stall):
    status = node.run("status-with-probes", node.document()).answer()
    assert (status["diskStall"], status["state"], status["data"]) == (stall.kind, "unhealthy", "unknown")
    assert status["bootDisk"] and status["certificateExpiry"]
    node.etcd.stop()
    assert node.status()["state"] == "stopped"


def test_the_report_says_that_the_member_does_not_serve_and_nothing_about_that_disk(node, stall):
    reported = checks(node)
    assert [name for name, value in reported.items() if value == "0"] == ["serving"]
    assert "data-disk-full" not in reported


def test_verify_skips_the_checks_that_would_wait(node, stall):
    node.hooks.pop("cmp")
    assert node.check()["data disk"] == []


def test_only_one_probe_gets_stuck_and_it_keeps_no_ssh_session_open(node, stall):
    assert [node.status()["diskStall"] for _ in range(3)] == [stall.kind] * 3
    [pid] = stall.stuck_processes()
    descriptors = f"/proc/{pid}/fd"
    streams = {os.readlink(f"/proc/self/fd/{number}") for number in (1, 2)}
    assert not streams & {os.readlink(f"{descriptors}/{name}") for name in os.listdir(descriptors) if int(name) < 3}
    stall.end()
    deadline = time.monotonic() + 60
    while disk_probe.probe_data_disk().stall:
        assert time.monotonic() < deadline


def test_a_probe_that_was_killed_is_no_stall(node, monkeypatch):
    monkeypatch.setattr(disk_probe, "read_device", lambda: os.kill(os.getpid(), signal.SIGKILL))
    assert [node.status()[field] for field in ("diskStall", "state")] == [None, "serving"]
