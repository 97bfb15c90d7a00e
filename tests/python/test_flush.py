"""A power loss must not undo what a phase or a request has reported as done."""

import errno
import os

import pki
import pytest
from fake_controller import DISK, OTHER_ENV, ROOT
from host import files
from test_install import install
from test_restore_requests import order

# These are in memory on a real controller.
VOLATILE = (f"{ROOT}/run", f"{ROOT}/proc")


def entries_of(directory):
    return {entry.name: entry.inode() for entry in os.scandir(directory)}


def directories():
    return {os.stat(path).st_ino: path for path, _, _ in os.walk(ROOT) if not path.startswith(VOLATILE)}


@pytest.fixture
def unflushed_after(monkeypatch):
    """Returns a function that runs a phase, and lists the directories that have changed since their last fsync."""

    def run(phase):
        on_disk = {inode: entries_of(path) for inode, path in directories().items()}

        def fsync(handle):
            if os.path.isdir(handle):
                on_disk[os.stat(handle).st_ino] = entries_of(handle)

        monkeypatch.setattr(files.os, "fsync", fsync)
        phase().ok()
        return [path for inode, path in directories().items() if entries_of(path) != on_disk.get(inode, {})]

    return run


def test_install(deploy, unflushed_after):
    node = deploy(stage="fresh")
    assert unflushed_after(lambda: install(node)) == []


def test_a_new_certificate(node, unflushed_after):
    assert unflushed_after(lambda: node.bootstrap(pki.issue("second"), mode="update")) == []
    assert unflushed_after(node.converge) == []


def test_a_new_release_with_new_settings_and_backups(node, unflushed_after):
    node.install_release("3.4.37")
    node.declare(OTHER_ENV)
    assert unflushed_after(lambda: node.converge("3.4.37", bucket="my-backups")) == []


def test_the_link_that_systemd_removes_when_a_restore_disables_etcd(node, unflushed_after):
    link = "/etc/systemd/system/multi-user.target.wants/etcd.service"
    node.write(link, "")
    node.before_call("systemctl disable", lambda: node.remove(link))
    assert unflushed_after(lambda: order(node, "disable-etcd")) == []
    assert not node.exists(link)


def test_a_disk_that_fails_is_named(node, monkeypatch):
    def fsync(handle):
        if os.path.samestat(os.stat(handle), node.path(DISK).stat()):
            raise OSError(errno.EIO, "Input/output error")

    monkeypatch.setattr(files.os, "fsync", fsync)
    order(node, "end-restore").refused("CHECK_INTERRUPTED", f"{DISK} could not be flushed")
