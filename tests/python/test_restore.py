"""`restore` replaces a stopped member's data with a backup, and `bootstrap` then starts the member on it."""

import re

import pki
import pytest
from fake_cluster import client_url, initial_cluster, peer_url
from fake_controller import DATABASE, DISK, ETCD_ENV
from phase_run import STARTED

NAME = "20260131T120000Z-controller-1-3.4.10.db"
BACKUP = f"gs://my-backups/{NAME}"
NOW_US = pki.START * 1_000_000


def database_of(text):
    """One page, as in a copy of a member's `db` file."""
    return text.encode().ljust(4096, b"\0")


def snapshot_of(text):
    return database_of(text) + b"#" * 32


SNAPSHOT = snapshot_of("the backup's data, revision=82")


@pytest.fixture
def stopped(deploy):
    def create(version="3.4.10"):
        node = deploy(version)
        for etcd in node.cluster.etcds:
            etcd.stop()
        node.storage.objects[NAME] = SNAPSHOT
        node.write(DATABASE, "today's data")
        return node

    return create


@pytest.fixture
def node(stopped):
    return stopped()


def restore(node, backup=BACKUP, revision=NOW_US, **changes):
    return node.run("restore", node.document(backup=backup, revision=str(revision), **changes))


def assert_restored(node):
    assert node.path(DATABASE).read_bytes() == SNAPSHOT
    assert node.access(DATABASE).endswith("etcd:etcd")
    assert [node.read(f"{DISK}/{archive}/member/snap/db") for archive in node.archives()] == ["today's data"]
    assert not node.exists(f"{DISK}/restored")


def test_the_old_data_is_archived_and_bootstrap_starts_the_member_on_the_backup(node):
    run = restore(node).ok()
    assert_restored(node)
    assert run.actions == ["stop"]
    assert run.calls_with("snapshot restore /")[0].split()[-4:] == [
        "--name=controller-0",
        f"--initial-cluster={initial_cluster(3)}",
        f"--initial-cluster-token={BACKUP}",
        f"--initial-advertise-peer-urls={peer_url(0)}",
    ]
    assert node.bootstrap(mode="update", backup=BACKUP).ok().actions == STARTED
    assert_restored(node)


def test_all_files_of_the_restored_data_are_flushed_before_it_is_recorded_as_complete(node):
    steps = ["snapshot restore /", f"sync --file-system {DISK}/", "/built-from"]
    assert restore(node).ok().order(*steps) == steps


def test_the_same_backup_is_not_restored_twice(node):
    restore(node).ok()
    node.bootstrap(mode="update", backup=BACKUP).ok()
    node.etcd.stop()
    restore(node).ok().untouched().warned("has already been restored")


def test_a_copy_of_a_database_file_is_restored_although_it_has_no_checksum(node):
    node.storage.objects[NAME] = database_of("the survivor's data")
    restore(node).ok().warned("has no checksum")
    assert node.path(DATABASE).read_bytes() == database_of("the survivor's data")


@pytest.mark.parametrize("fault", [408, 429, 500, "cut", "damaged"])
def test_the_download_is_retried_after_a_transient_fault(node, fault):
    node.storage.fail(fault, times=3)
    restore(node).ok()
    assert_restored(node)
    assert len(node.storage.requests) == 4


@pytest.mark.parametrize("call", ["snapshot restore /", "systemctl stop"])
def test_a_killed_restore_can_be_repeated(node, call):
    node.kill_before(call)
    restore(node).killed()
    assert node.exists(f"{DISK}/restored")
    restore(node).ok()
    assert_restored(node)


def test_a_backup_of_an_older_minor_version_starts_with_that_version_and_its_settings(stopped):
    node = stopped("3.5.33")
    node.write("/etc/etcd/etcd.env", "ETCD_OF_3_5=1\n")
    node.install_release("3.4.10")
    restore(node, version="3.4.10").ok()
    node.bootstrap(mode="update", backup=BACKUP, version="3.4.10").ok()
    assert (node.etcd.version, node.read("/etc/etcd/etcd.env")) == ("3.4.10", ETCD_ENV)
    assert_restored(node)


def test_a_new_vm_with_an_empty_disk_starts_on_the_backup_and_creates_no_cluster(deploy):
    node = deploy(stage="installed")
    node.storage.objects[NAME] = SNAPSHOT
    restore(node).ok()
    assert node.bootstrap(backup=BACKUP).ok().actions == STARTED
    assert node.path(DATABASE).read_bytes() == SNAPSHOT


@pytest.mark.parametrize("changes", [{"size": 5}, {"backup": ""}, {"backup": f"gs://others/{NAME}"}], ids=str)
def test_restored_data_is_not_started_by_a_run_with_other_settings(node, changes):
    restore(node).ok()
    node.bootstrap(**{"backup": BACKUP, **changes}).refused("RESTORE_UNFINISHED", f"restoreFrom '{BACKUP}'").untouched()


class TestRevision:
    @pytest.fixture
    def node(self, stopped):
        return stopped("3.5.33")

    @staticmethod
    def restored_revision(node, backup_revision):
        node.storage.objects[NAME] = snapshot_of(f"revision={backup_revision}")
        run = restore(node).ok()
        bump = re.search(r"--bump-revision=(\d+) --mark-compacted$", run.calls_with("snapshot restore /")[0])[1]
        assert run.stdout.startswith(f"revision {backup_revision + int(bump)}\n")
        return backup_revision + int(bump)

    @pytest.mark.parametrize("revision", [82, 1_000_000_082, NOW_US - 1], ids=["low", "bumped before", "just below"])
    def test_is_the_time_of_the_restore(self, node, revision):
        assert self.restored_revision(node, revision) == NOW_US

    def test_is_still_bumped_if_the_backup_is_ahead_of_the_clock(self, node):
        assert self.restored_revision(node, 2 * NOW_US) == 2 * NOW_US + 1_000_000_000

    @pytest.mark.parametrize("revision, warnings", [(NOW_US - 1, []), (2 * NOW_US, ["restart every client"])])
    def test_comes_with_a_warning_only_if_the_backup_is_ahead_of_the_clock(self, node, revision, warnings):
        node.storage.objects[NAME] = snapshot_of(f"revision={revision}")
        restore(node).ok().warned(*warnings)

    def test_does_not_depend_on_the_old_data_being_readable(self, node):
        node.write(DATABASE, "garbled")
        assert self.restored_revision(node, 82) == NOW_US

    def test_is_the_same_again_if_pulumi_did_not_record_the_first_success(self, node):
        restore(node).ok()
        node.write(DATABASE, f"revision={NOW_US}")
        assert restore(node).ok().stdout.startswith(f"revision {NOW_US}\n")

    def test_must_be_above_what_this_member_has_served(self, node):
        node.write(DATABASE, f"revision={NOW_US}")
        restore(node).refused("REVISION_UNSAFE", f"start at revision {NOW_US}").untouched()

    def test_must_not_be_in_the_future(self, node):
        restore(node, revision=NOW_US + pki.DAY * 1_000_000).refused("REVISION_UNSAFE", "clock").untouched()

    def test_is_not_left_unbumped_because_the_tool_fails_to_run(self, node):
        node.before_call("restore --help", lambda: (1, "", "no memory"))
        restore(node).refused("CHECK_INTERRUPTED", "no memory").untouched()


class TestDataIsLeftAlone:
    @pytest.fixture(autouse=True)
    def data_stays(self, node):
        yield
        assert (node.read(DATABASE), node.archives(), node.exists(f"{DISK}/restored")) == ("today's data", [], False)

    def test_while_etcd_runs_anywhere(self, node, cluster):
        cluster[2].start()
        restore(node).blocked_by(("ETCD_RUNS", client_url(2), "abort the restore to keep the data, or continue"))
        cluster[2].stop()
        node.etcd.crash_loop()
        restore(node).blocked_by(("ETCD_RUNS", "https://127.0.0.1:2379"))

    def test_if_etcd_starts_somewhere_during_the_download(self, node, cluster):
        node.before_call("snapshot restore /", cluster[2].start)
        restore(node).blocked_by(("ETCD_RUNS", client_url(2)))

    def test_on_a_controller_that_was_added_after_the_restore(self, node, cluster):
        cluster[1].start()
        restore(node, backup="").ok().untouched()
        assert node.storage.requests == []

    def test_without_space_on_the_data_disk(self, node):
        node.free_on_data_disk.mib = 255
        restore(node).refused("DATA_DISK_FULL", "255 MiB free", "dataDiskSizeGb")

    @pytest.mark.parametrize(
        "fault, code, text",
        [
            (403, "STORAGE_REFUSED", "--role=roles/storage.objectViewer --member=serviceAccount:etcd@"),
            (403, "STORAGE_REFUSED", "[denied-bucket=my-backups]"),
            (404, "STORAGE_REFUSED", "restoreFrom"),
            (503, "STORAGE_REFUSED", "503"),
            ("cut", "STORAGE_UNREACHABLE", "run the command again"),
        ],
    )
    def test_if_the_download_fails(self, node, fault, code, text):
        node.storage.fail(fault)
        restore(node).refused(code, BACKUP, text)

    @pytest.mark.parametrize(
        "content, text",
        [
            pytest.param(snapshot_of("wrong checksum"), "restoreFrom", id="wrong checksum"),
            pytest.param(b"", "its 0 bytes", id="empty"),
            pytest.param(SNAPSHOT[:-1], "its 4127 bytes", id="ends inside a page"),
            pytest.param(database_of("size=8192"), "only 4096 of the database's 8192", id="ends between pages"),
            pytest.param(database_of("garbled"), "restoreFrom", id="damaged database file"),
        ],
    )
    def test_if_the_backup_is_damaged(self, node, content, text):
        node.storage.objects[NAME] = content
        restore(node).refused("BACKUP_DAMAGED", BACKUP, text)
