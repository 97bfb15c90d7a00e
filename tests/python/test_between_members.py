"""What a controller finds out about the other members: the paths to them, their revisions and their hashes."""

import socket

import pytest

OPEN = {"client": True, "peer": True}


@pytest.fixture(autouse=True)
def written(cluster):
    cluster.revision = 52


def probed(node):
    return node.run("status-with-probes", node.document()).untouched().answer()


def hashed(node):
    return node.run("hash-data", node.document(of="controller-0,controller-1,controller-2")).untouched().answer()


def ranges(answer):
    return [(each["compactRevision"], each["revision"]) for each in answer["hashes"].values()]


def test_open_ports_get_a_real_request_and_no_bare_connection(node, monkeypatch):
    monkeypatch.setattr(socket, "create_connection", lambda *_, **__: pytest.fail("a bare connection"))
    assert probed(node)["reaches"] == {"controller-1": OPEN, "controller-2": OPEN}


@pytest.mark.parametrize("kind, port", [("client", 2379), ("peer", 2380)])
def test_a_blocked_port_is_reported(node, cluster, kind, port):
    cluster[2].blocked.add((0, port))
    assert probed(node)["reaches"] == {"controller-1": OPEN, "controller-2": {**OPEN, kind: False}}


def test_a_member_that_is_too_busy_to_answer_is_not_mistaken_for_a_blocked_path(node, cluster):
    cluster[2].hangs = True
    report = probed(node)
    assert report["reaches"]["controller-2"] == {"client": None, "peer": None}
    assert report["isBehind"] == {"controller-1": False}


def test_a_member_that_has_skipped_writes_is_behind(node):
    node.etcd.skipped = 50
    assert probed(node)["isBehind"] == {"controller-1": True, "controller-2": True}


def test_a_member_that_applies_writes_late_is_not_behind(node, cluster):
    def write():
        cluster.put("key", "value")
        node.etcd.skipped += 1

    node.before_call("https://10.240.0.11:2379 endpoint status", write)
    node.before_call("endpoint health", lambda: setattr(node.etcd, "skipped", 0))
    assert probed(node)["isBehind"] == {"controller-1": False, "controller-2": False}


def test_all_members_are_hashed_once_at_the_same_revision_while_writes_go_on(node, cluster):
    node.before_call("hashkv", lambda: cluster.put("key", "value"))
    node.clock.on_sleep(lambda: cluster.put("key", "value"))
    assert (ranges(hashed(node)), cluster.revision) == ([(0, 53)] * 3, 56)


def test_an_idle_cluster_is_not_asked_for_a_revision_whose_hash_it_may_have_cached(node):
    assert ranges(hashed(node)) == [(0, 52)] * 3
    assert ["--rev=0" in call for call in node.calls if "hashkv" in call] == [True] * 3


def test_a_member_that_is_behind_does_not_decide_the_revision(node, cluster):
    cluster[1].skipped, cluster.revision = 50, 51
    node.clock.on_sleep(lambda: cluster.put("key", "value"))
    answer = hashed(node)
    assert (ranges(answer), list(answer["failures"])) == ([(0, 52)] * 2, ["controller-1"])


@pytest.mark.parametrize("compacted", [40, 52])
def test_a_compaction_between_two_hashes_leads_to_another_round(node, cluster, compacted):
    def compact():
        for etcd in cluster.etcds:
            etcd.compacted = compacted

    node.before_call("https://10.240.0.11:2379 endpoint hashkv", compact)
    assert ranges(hashed(node)) == [(compacted, 52)] * 3


def test_a_timeout_is_reported_and_not_repeated(node, cluster):
    cluster.refuse("endpoint hashkv", at=1)
    assert hashed(node)["failures"] == {"controller-1": "it gave no hash within 10 s"}
    assert sum("hashkv" in call for call in node.calls) == 3


def test_a_missing_root_role_is_named(node, cluster):
    cluster.role = "none"
    assert "root role" in hashed(node)["failures"]["controller-0"]


@pytest.mark.parametrize("error, expected", [(ConnectionRefusedError, []), (socket.timeout, ["controller-2"])])
def test_a_stopped_member_refuses_connections_unless_the_path_drops_them(node, cluster, monkeypatch, error, expected):
    cluster[2].stop()

    def connect(*_, **__):
        raise error

    monkeypatch.setattr(socket, "create_connection", connect)
    assert probed(node)["droppedBy"] == expected
