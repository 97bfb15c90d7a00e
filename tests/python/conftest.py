"""
The program runs unmodified, in this process, against a fake controller and a fake cluster.
docs/develop/testing.md#test-the-controllers-program explains how to write a test.
"""

import atexit
import os
import shutil
import tempfile
from pathlib import Path

import pytest
from host import paths

# Every test creates and deletes a controller's directories, which is much faster in memory.
IN_MEMORY = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
# The other modules copy these paths when they are imported, so this has to come first.
WORK = Path(tempfile.mkdtemp(prefix="etcd-pytest-", dir=IN_MEMORY)).resolve()
atexit.register(shutil.rmtree, WORK, ignore_errors=True)
for name, value in list(vars(paths).items()):
    if isinstance(value, Path):
        setattr(paths, name, WORK / "root" / value.relative_to("/"))
os.umask(0o022)
pytest.register_assert_rewrite("fake_cluster", "fake_controller", "fake_programs", "phase_run")


def pytest_addoption(parser):
    parser.addoption("--real-etcd", action="store_true", help="also run test_fake_cluster.py against real etcd")


def pytest_terminal_summary(terminalreporter):
    """Reports each skipped test in the form that lab/bin/test and .ci/run look for."""
    for report in terminalreporter.stats.get("skipped", []):
        terminalreporter.write_line(f"not run: {report.nodeid}: {report.longrepr[2].removeprefix('Skipped: ')}")


@pytest.fixture
def deploy(monkeypatch):
    """Returns a function that creates a cluster and returns its first controller. Only the last one can be used."""
    from fake_controller import Deployment

    made = []

    def create(version="3.4.10", size=3, stage="running", **options):
        if made:
            made[-1].close()
        made.append(Deployment(monkeypatch, version, size, stage, **options))
        return made[-1].controller(0)

    yield create
    if made:
        made[-1].close()
    assert [stop for each in made for stop in each.cluster.unsafe_stops] == []


@pytest.fixture
def node(deploy):
    """controller-0 of a healthy cluster of three, which controller-1 leads."""
    return deploy()


@pytest.fixture
def cluster(node):
    return node.cluster
