"""
Checks that the fake answers as etcd does. One scenario makes the same assertions about both, through the program's own
client. Real etcd takes about a minute for each version, so it only runs with `pytest --real-etcd`.
"""

import json
import shutil
import time

import pki
import pytest
from cluster import connections, consistency, etcd, stop_lock
from cluster.stop_rule import LockUnavailable
from errors import Unknown
from fake_cluster import client_url, minor, peer_url
from host import paths
from host.process import run
from host.wal import ids_in_wal
from real_cluster import RealCluster


class FakeDriver:
    def __init__(self, node):
        self.cluster = node.cluster
        self.client_urls, self.peer_urls = [client_url(i) for i in range(4)], [peer_url(i) for i in range(4)]

    def start(self, index, size=3):
        process = self.cluster[index]
        if size == 4:
            process.member_id, process.version = self.cluster.members[-1].id, self.cluster[0].version
            process.use(pki.issue())
        process.start()

    def stop(self, index):
        self.cluster[index].stop()

    def pause(self):
        pytest.fail("the fake does not answer as expected")

    def raise_alarm(self, kind, member_id):
        self.cluster.alarms.append((member_id, kind))

    def enable_authentication(self, _etcdctl):
        self.cluster.role = "root"

    def revoke_permissions(self, _etcdctl):
        self.cluster.role = "none"


def pytest_generate_tests(metafunc):
    wants_real = metafunc.config.getoption("--real-etcd", default=False)
    metafunc.parametrize("driver", ["fake", "real"] if wants_real else ["fake"], indirect=True)


@pytest.fixture
def driver(request, deploy, version, tmp_path):
    if request.param == "fake":
        node = deploy(version)
        node.cluster[2].stop()
        node.cluster[2].member.client_urls = []
        yield FakeDriver(node)
        return
    real = RealCluster(version, tmp_path)
    request.addfinalizer(real.close)
    for place, target in ((paths.BIN, ""), (paths.ETC, ""), (paths.DATA_DIR, "controller-0.etcd")):
        place.parent.mkdir(parents=True)
        place.symlink_to(tmp_path / target)
    for index in range(2):
        real.start(index)
    yield real
    shutil.rmtree(paths.ETC.parent.parent)


class Scenario:
    def __init__(self, driver, version):
        self.driver, self.version, self.minor, self.urls = driver, version, minor(version), driver.client_urls

    def etcdctl(self, *words, at=0):
        return run(*etcd.command(self.urls[at], limit="3s"), *words, errors=True)

    def fails_with(self, text, *words, at=0):
        status, output = self.etcdctl(*words, at=at)
        return status != 0 and text in output

    def eventually(self, condition):
        """Real etcd needs time for elections and for its own checks. The fake has to be right at once."""
        deadline = time.monotonic() + 120
        while True:
            try:
                if condition():
                    return
            except Unknown:
                pass
            assert time.monotonic() < deadline
            self.driver.pause()

    def id_of(self, index):
        return etcd.status(self.urls[index])["MemberID"]

    def all_are_healthy(self):
        self.eventually(lambda: all(map(etcd.is_healthy, self.urls[:3])))

    def last_founder(self):
        self.eventually(lambda: etcd.is_listed_as_unstarted_founder(self.driver.peer_urls[2], self.driver.peer_urls[0]))
        self.driver.start(2)

    def healthy_cluster(self):
        self.all_are_healthy()
        series = f"3.{self.minor}.0"
        self.eventually(lambda: etcd.versions(self.urls[0]) == (self.version, series, series * (self.minor >= 6)))
        listed = [(m.name, m.peer_url, m.client_urls, m.is_learner) for m in etcd.members(self.urls[0])]
        assert sorted(listed) == [
            (f"controller-{i}", self.driver.peer_urls[i], (self.urls[i],), False) for i in range(3)
        ]
        status = etcd.status(self.urls[0])
        assert status["Leader"] in map(self.id_of, range(3))
        assert status["DBSize"] > 0 and status["RaftIndex"] >= status["RaftAppliedIndex"] > 0
        as_json = json.loads(etcd.etcdctl("endpoint", "status", "-w", "json", at=self.urls[0]))[0]["Status"]
        assert (as_json["header"]["member_id"], as_json["leader"]) == (status["MemberID"], status["Leader"])
        assert as_json["header"]["cluster_id"] == status["ClusterID"]
        assert as_json["dbSize"] >= as_json["dbSizeInUse"] > 0
        assert etcd.alarms(self.urls[0]) == [] and not etcd.has_authentication(self.urls[0])
        assert not etcd.is_listed_as_unstarted_founder(self.driver.peer_urls[1], self.driver.peer_urls[0])
        assert etcd.member_ids(self.driver.peer_urls[0]) == {self.driver.peer_urls[i]: self.id_of(i) for i in range(3)}
        assert ids_in_wal() == (status["MemberID"], status["ClusterID"])
        assert etcd.put_key("a", "b", self.urls[0]) and etcd.delete_key("a", self.urls[0])
        snapshot = paths.ETC / "snapshot.db"
        assert self.etcdctl("snapshot", "save", str(snapshot)).status == 0 and snapshot.stat().st_size % 512 == 32

    def paths_and_hashes(self):
        assert connections.can_connect(self.urls[1]) and connections.can_connect(self.driver.peer_urls[1])
        self.eventually(lambda: connections.active_peers(self.urls[0]) == {self.id_of(1): True, self.id_of(2): True})
        hashes, failures = consistency.hash_members(dict(zip("abc", self.urls)))
        assert (list(hashes.values()), failures, hashes["a"]["compactRevision"]) == ([hashes["a"]] * 3, {}, 0)
        assert consistency.hash_of(self.urls[0], consistency.CURRENT) == hashes["a"]
        with pytest.raises(Unknown, match="has not reached the revision"):
            consistency.hash_of(self.urls[0], hashes["a"]["revision"] + 1)

    def lock(self):
        url = self.urls[0]
        assert [stop_lock.take(holder, url) for holder in ("a", "b", "a")] == ["a", "a", "a"]
        stale = stop_lock.read(url)._replace(revision=1)
        assert not stop_lock.change_if_unchanged(stale, f"del {stop_lock.KEY}", url)
        stop_lock.release("a", url)
        assert stop_lock.read(url).revision == 0

    def leadership_transfer(self):
        ids = [self.id_of(index) for index in range(3)]
        leader = ids.index(etcd.status(self.urls[0])["Leader"])
        follower = (leader + 1) % 3
        assert self.fails_with("no leader endpoint", "move-leader", f"{ids[follower]:x}", at=follower)
        assert self.etcdctl("move-leader", f"{ids[follower]:x}", at=leader).status == 0
        self.eventually(lambda: etcd.status(self.urls[0])["Leader"] == ids[follower])

    def join_and_leave(self):
        url = self.driver.peer_urls[3]
        add = ("member", "add", "controller-3", f"--peer-urls={url}", "--learner")
        self.eventually(lambda: self.etcdctl(*add).status == 0)
        [learner] = [member for member in etcd.members(self.urls[0]) if member.is_learner]
        assert (learner.name, learner.has_started) == ("", False)
        assert not etcd.is_listed_as_unstarted_founder(url, self.driver.peer_urls[0])
        # Within the same second, etcd derives the same member ID, and complains about that instead.
        self.eventually(lambda: self.fails_with("Peer URLs already exists", *add))
        assert self.fails_with("too many learner", "member", "add", "x", "--peer-urls=https://127.0.0.1:1", "--learner")
        self.driver.start(3, size=4)
        self.eventually(lambda: self.id_of(3) == learner.id)
        assert self.fails_with("not supported for learner", "member", "list", at=3)
        assert not etcd.is_healthy(self.urls[3])
        self.eventually(lambda: self.etcdctl("member", "promote", f"{learner.id:x}").status == 0)
        assert self.fails_with("can only promote a learner", "member", "promote", f"{learner.id:x}")
        self.eventually(lambda: self.etcdctl("member", "remove", f"{learner.id:x}").status == 0)
        assert self.fails_with("member not found", "member", "remove", f"{learner.id:x}")
        self.eventually(lambda: not etcd.accepts_tcp(self.urls[3]))

    def alarms(self):
        member = self.id_of(0)
        for kind, error in (("NOSPACE", "database space exceeded"), ("CORRUPT", "corrupt cluster")):
            self.driver.raise_alarm(kind, member)
            assert [line.split() for line in etcd.alarms(self.urls[0])] == [[f"memberID:{member}", f"alarm:{kind}"]]
            assert self.fails_with(f"Active Alarm(s): {kind}", "endpoint", "health") == (self.minor >= 5)
            assert etcd.is_healthy(self.urls[0]) == (kind == "NOSPACE" or self.minor == 4)
            assert self.fails_with(error, "put", "a", "b") and self.fails_with(error, "lease", "grant", "9")
            assert self.etcdctl("alarm", "disarm").status == 0 and etcd.alarms(self.urls[0]) == []

    def downgrade(self):
        if self.minor < 6:
            return
        url, older = self.urls[0], f"3.{self.minor - 1}"
        assert "invalid downgrade target version" in etcd.downgrade_error(f"3.{self.minor - 2}", url)
        assert (etcd.downgrade_error(older, url), etcd.downgrade_target_at(url)) == ("", "")
        assert self.etcdctl("downgrade", "enable", older).status == 0
        self.eventually(lambda: etcd.versions(url)[1:] == (f"{older}.0",) * 2)
        assert etcd.downgrade_target_at(url) == older and etcd.downgrade_error(older, url)
        assert self.etcdctl("downgrade", "cancel").status == 0
        self.eventually(lambda: etcd.versions(url)[1:] == (f"3.{self.minor}.0",) * 2)
        assert etcd.downgrade_target_at(url) == ""

    def outage(self):
        expected = {self.id_of(1): True, self.id_of(2): False}
        self.driver.stop(2)
        self.eventually(lambda: etcd.is_healthy(self.urls[0]))
        assert not etcd.accepts_tcp(self.urls[2]) and connections.can_connect(self.urls[2]) is False
        # etcd may still count the member that was removed earlier as active.
        self.eventually(lambda: connections.active_peers(self.urls[0]).items() >= expected.items())
        self.driver.stop(1)
        self.eventually(lambda: etcd.status(self.urls[0])["Leader"] == 0)
        assert self.etcdctl("endpoint", "health").status != 0 and self.etcdctl("alarm", "list").status != 0
        assert (self.etcdctl("member", "list").status == 0) == (self.minor == 4)
        assert etcd.running_version(self.urls[0]) == self.version
        assert len(json.loads(etcd.get(f"{self.driver.peer_urls[0]}/members", "--http1.1"))) == 3
        self.driver.start(1)
        self.eventually(lambda: etcd.is_healthy(self.urls[0]))
        assert self.fails_with("unhealthy cluster", "member", "add", "x", "--peer-urls=https://127.0.0.1:1")
        self.driver.start(2)
        self.all_are_healthy()

    def authentication(self):
        self.driver.enable_authentication(self.etcdctl)
        assert etcd.has_authentication(self.urls[0]) and etcd.put_key("a", "b", self.urls[0])
        other = f"{self.id_of(1):x}"
        self.driver.revoke_permissions(self.etcdctl)
        assert etcd.has_authentication(self.urls[0])
        with pytest.raises(LockUnavailable):
            stop_lock.read(self.urls[0])
        with pytest.raises(LockUnavailable):
            stop_lock.take("a", self.urls[0])
        with pytest.raises(Unknown, match="lacks the root role"):
            consistency.hash_of(self.urls[0], consistency.CURRENT)
        assert self.fails_with("permission denied", "member", "remove", other)
        assert self.fails_with("permission denied", "snapshot", "save", str(paths.ETC / "denied.db"))
        assert etcd.is_healthy(self.urls[0]) and len(etcd.members(self.urls[0])) == 3
        assert etcd.alarms(self.urls[0]) == []


STEPS = """
    last_founder healthy_cluster paths_and_hashes lock leadership_transfer join_and_leave downgrade outage alarms
    authentication
""".split()


@pytest.mark.parametrize("version", ["3.4.10", "3.5.33", "3.6.17", "3.7.3"])
def test_the_answers_that_the_fake_imitates(driver, version):
    scenario = Scenario(driver, version)
    for step in STEPS:
        getattr(scenario, step)()
