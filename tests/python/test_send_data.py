"""What `backup --output` and a restore from a survivor get from a member, whatever state it is in."""

import shutil
from itertools import count

import pytest
from fake_controller import DATABASE

PAGE_BYTES = 4096


def database_after(commits):
    """bbolt writes its two meta pages in turn. The data is far behind them, as in a real file."""
    metas = [max(commits - (commits + page) % 2, 0) for page in (0, 1)]
    return b"".join(b"txid %d" % txid + bytes(PAGE_BYTES - 6) for txid in metas) + bytes([commits]) * 64 * PAGE_BYTES


def restart_without_quorum(node):
    for other in (1, 2):
        node.cluster[other].stop()
    node.etcd.start()


NOT_ANSWERING = {
    "has waited for a quorum since its start": restart_without_quorum,
    "keeps crashing": lambda node: node.etcd.crash_loop(),
    "hangs": lambda node: setattr(node.etcd, "hangs", True),
    "is stopped": lambda node: node.etcd.stop(),
}


@pytest.fixture
def node(deploy):
    node = deploy()
    node.write(DATABASE, database_after(1))
    yield node
    assert node.list("/var/tmp") == []


@pytest.fixture
def commit_during_copies(node, monkeypatch):
    """Returns a function that makes etcd commit in the middle of that many copies of its database."""

    def arrange(times):
        copy, commits = shutil.copyfileobj, count(2)

        def interrupted_copy(source, target, *length):
            if source.name == str(node.path(DATABASE)) and (number := next(commits)) < times + 2:
                target.write(source.read(PAGE_BYTES))
                with node.path(DATABASE).open("r+b") as database:
                    database.write(database_after(number))
            copy(source, target, *length)

        monkeypatch.setattr(shutil, "copyfileobj", interrupted_copy)

    return arrange


def send_data(node):
    return node.run("send-data", node.document()).untouched()


class TestAMemberThatAnswers:
    def test_sends_a_snapshot(self, node, cluster):
        assert send_data(node).ok().data == cluster.snapshot

    def test_sends_a_snapshot_after_it_has_lost_its_quorum(self, node, cluster):
        node.etcd.isolated = True
        assert send_data(node).ok().data == cluster.snapshot

    def test_sends_a_snapshot_if_it_misses_the_first_probe(self, node, cluster):
        answers = iter([(1, "", "context deadline exceeded")])
        node.before_call("endpoint status", lambda: next(answers, None))
        assert send_data(node).ok().data == cluster.snapshot

    @pytest.mark.parametrize("error", ["context deadline exceeded", "etcdserver: permission denied"])
    def test_sends_its_database_file_if_it_gives_no_snapshot(self, node, cluster, error):
        cluster.refuse("snapshot save", error)
        assert send_data(node).ok().data == database_after(1)

    def test_sends_its_database_file_if_the_boot_disk_has_no_room_for_a_snapshot(self, node):
        node.free_on_boot_disk.mib = 0
        run = send_data(node).ok()
        assert (run.data, run.calls_with("snapshot save")) == (database_after(1), [])

    def test_sends_its_database_file_if_it_crashes_during_the_snapshot(self, node):
        node.before_call("snapshot save", node.etcd.crash_loop)
        assert send_data(node).ok().data == database_after(1)


@pytest.mark.parametrize("fault", NOT_ANSWERING.values(), ids=NOT_ANSWERING)
class TestAMemberThatDoesNotAnswer:
    def test_sends_its_database_file_without_waiting_for_a_snapshot(self, node, fault):
        fault(node)
        run = send_data(node).ok()
        assert (run.data, run.calls_with("snapshot save")) == (database_after(1), [])

    def test_needs_no_room_on_the_boot_disk(self, node, fault):
        fault(node)
        node.free_on_boot_disk.mib = 0
        assert send_data(node).ok().data == database_after(1)

    def test_says_if_it_has_no_database(self, node, fault):
        fault(node)
        node.remove(DATABASE)
        send_data(node).refused("NO_DATA", "controller-0 has no database")

    def test_does_not_take_an_unmounted_disk_for_lost_data(self, node, fault):
        fault(node)
        node.remove(DATABASE)
        node.is_mounted = False
        send_data(node).refused("DISK_NOT_MOUNTED")


class TestADatabaseThatChangesDuringTheCopy:
    @pytest.mark.parametrize("times", [1, 2])
    def test_is_copied_again(self, node, commit_during_copies, times):
        node.etcd.crash_loop()
        commit_during_copies(times)
        assert send_data(node).ok().data == database_after(1 + times)

    def test_is_refused_after_a_few_tries_and_nothing_is_sent(self, node, commit_during_copies):
        node.etcd.fails_clients = True
        commit_during_copies(8)
        assert send_data(node).refused("DATABASE_CHANGING").data == b""

    def test_blames_the_boot_disk_if_only_that_kept_a_serving_member_from_giving_a_snapshot(
        self, node, commit_during_copies
    ):
        node.free_on_boot_disk.mib = 0
        commit_during_copies(1)
        send_data(node).refused("BOOT_DISK_FULL", "free some space")

    def test_fails_the_download_if_a_stopped_member_is_started_meanwhile(self, node, commit_during_copies):
        node.etcd.stop()
        commit_during_copies(1)
        send_data(node).refused("DATABASE_CHANGING")
