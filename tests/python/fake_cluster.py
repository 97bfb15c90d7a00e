"""
An etcd cluster in memory: its processes, member list, quorum, alarms and versions. fake_etcdctl.py answers requests from
it, and test_fake_cluster.py checks those answers against real etcd.

Changes take effect at once. There is no raft log and no election timeout, and the fake does not know that etcd wants its
members connected for 5 seconds before a membership change. Tests imitate such delays with `refuse`.
"""

from dataclasses import dataclass, field
from itertools import count

import pki
from cluster.stop_lock import KEY, TTL_S

CLUSTER_ID = 0xEF37AD9DC622ABAC
RAFT_INDEX = 5000
REMOVED = '{"msg":"the member has been permanently removed from the cluster"}'
READY_TO_DOWNGRADE = '{"msg":"The server is ready to downgrade"}'


def ip(index):
    return f"10.240.0.1{index}"


def peer_url(index):
    return f"https://{ip(index)}:2380"


def client_url(index):
    return f"https://{ip(index)}:2379"


def initial_cluster(size):
    return ",".join(f"controller-{index}={peer_url(index)}" for index in range(size))


def minor(version):
    return int(version.split(".")[1])


def varint(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def wal_of(member_id, cluster_id=CLUSTER_ID):
    """Returns the two records with which every WAL file begins. The checksums are made up."""
    ids = b"\x08" + varint(member_id) + b"\x10" + varint(cluster_id)
    records = [b"\x08\x04\x10\x00", b"\x08\x01\x10" + varint(0xC0FFEE00) + b"\x1a" + varint(len(ids)) + ids]
    frames = b""
    for record in records:
        padding = -len(record) % 8
        frames += len(record).to_bytes(7, "little") + bytes([padding and 0x80 | padding]) + record + bytes(padding)
    return frames


class Clock:
    """Stands in for the `time` module. Sleeping takes no time, and runs the next of the events that a test has queued."""

    def __init__(self):
        self.elapsed = 0.0
        self.phase_began = 0.0
        self.events = []

    def time(self):
        return pki.START + self.elapsed

    def monotonic(self):
        return self.elapsed

    def sleep(self, seconds):
        # Sleeps get longer, so that a timeout of minutes does not need hundreds of polls.
        self.elapsed += max(seconds, min(20, (self.elapsed - self.phase_began) / 3))
        if self.events:
            self.events.pop(0)()

    def on_sleep(self, *events):
        self.events += events


@dataclass
class Listed:
    """An entry of the member list. A founder has its name before it has started; a member that was added does not."""

    id: int
    name: str
    peer_urls: list
    client_urls: list = field(default_factory=list)
    is_learner: bool = False


class Etcd:
    """The etcd process of one controller, and the state of its systemd unit."""

    def __init__(self, cluster, index):
        self.cluster, self.index = cluster, index
        self.name, self.ip = f"controller-{index}", ip(index)
        self.member_id = None
        self.version = ""
        self.state = "inactive"
        self.waits_for_quorum = False
        # It exits at every start, and systemd is about to try again.
        self.crash_loops = False
        # It accepts connections, but neither answers nor votes.
        self.hangs = False
        # It votes, but its client port does not answer.
        self.fails_clients = False
        # Until this time, its linearizable reads get no answer. It votes, writes, and reports its status.
        self.reads_stall_until = 0.0
        # It runs, but the network separates it from every other controller.
        self.isolated = False
        # The new connections that its firewall drops, as pairs of a controller's index and a port.
        self.blocked = set()
        # The indexes of the members to which it has lost its peer connection, and of those that it never reached.
        self.lost_peers, self.unseen_peers = set(), set()
        # How many writes it has skipped without noticing, and the revision up to which it is compacted.
        self.skipped, self.compacted = 0, -1
        # A process reads the CA bundle once, and its certificate at every handshake.
        self.trusted = ""
        self.certificate = lambda: ""
        self.database_size = 20480
        # How many syncs of the write-ahead log took each number of seconds.
        self.fsyncs = {0.0005: 10}
        self.compacted_revision = -1
        # How many committed entries it has not applied.
        self.lag = 0
        # The member list that it reports instead of the cluster's.
        self.stale_members = None
        self.cluster_id = CLUSTER_ID
        # Orders the processes by when they were started.
        self.start_number = 0
        self.journal = []

    @property
    def member(self):
        return next((member for member in self.cluster.members if member.id == self.member_id), None)

    @property
    def revision(self):
        return self.cluster.revision - self.skipped

    @property
    def listens(self):
        return self.state in ("active", "activating") and not self.crash_loops

    @property
    def answers(self):
        """Until it has seen a quorum, etcd accepts connections on its client port but does not serve them."""
        return self.listens and self.state == "active" and not self.hangs and not self.fails_clients

    def reaches(self, other):
        return other.listens and (other is self or not (self.isolated or other.isolated))

    @property
    def has_quorum(self):
        voters = [member.id for member in self.cluster.members if not member.is_learner]
        voting = [each for each in self.cluster.etcds if each.member_id in voters and not each.hangs]
        return self.member is not None and sum(map(self.reaches, voting)) > len(voters) // 2

    @property
    def serves(self):
        return self.answers and self.has_quorum and not self.member.is_learner

    def use(self, certificates):
        self.trusted, self.certificate = certificates.ca, lambda: certificates.cert

    def stall_reads(self, seconds):
        self.reads_stall_until = self.cluster.clock.elapsed + seconds

    def start(self):
        self.start_number, self.reads_stall_until = next(self.cluster.start_numbers), 0.0
        self.state, self.waits_for_quorum, self.crash_loops, self.hangs = "activating", True, False, False
        if self.member_id in self.cluster.removed:
            self.exit_as_removed()
        self.cluster.settle()

    def stop(self, state="inactive"):
        self.state, self.waits_for_quorum, self.crash_loops = state, False, False

    def stay_activating(self):
        """It does not become ready until `start` is called, with or without a quorum."""
        self.stop("activating")

    def crash_loop(self):
        self.stop("activating")
        self.crash_loops = True

    def exit_as_removed(self):
        self.stop()
        self.journal.append(REMOVED)


class FakeCluster:
    """`cluster[i]` is the etcd process of controller-i, whether or not it is a member."""

    def __init__(self):
        self.clock = Clock()
        self.etcds = [Etcd(self, index) for index in range(7)]
        self.ids = count(0xF98DC20BCE6225A0, 0x1111)
        self.members, self.removed, self.leader = [], set(), 0
        self.start_numbers = count(1)
        # The index of each member that has taken over as the leader, and for how long a new leader's reads stall.
        self.elections, self.stall_after_election_s = [], 0
        self.minor = 0
        # The minor version that a downgrade in progress goes to.
        self.downgrade = None
        # While this is set, the cluster version does not follow an upgrade or a downgrade.
        self.version_is_stuck = False
        # Pairs of a member's ID and NOSPACE or CORRUPT.
        self.alarms = []
        # With authentication enabled, the role of the certificate's user: "root" or "none".
        self.role = None
        # Each key's value, revision and lease, and when each lease expires.
        self.keys, self.leases, self.revision = {}, {}, 1
        self.refusals, self.lost_answers = {}, set()
        self.snapshot = bytes(20480 + 32)
        # Members that the program stopped while they served and another one did not. Any entry fails the test.
        self.unsafe_stops = []

    def __getitem__(self, index):
        return self.etcds[index]

    def found(self, size, version, certificates):
        """Makes it a healthy cluster, which controller-1 leads if there is one."""
        self.minor = minor(version)
        self.grow(range(size), version, certificates)
        self.leader = self[min(1, size - 1)].member_id

    def grow(self, indexes, version=None, certificates=None):
        for index in indexes:
            self.add(index, named=True)
            self[index].version = version or self[0].version
            self[index].use(certificates or pki.issue())
        for index in indexes:
            self[index].start()

    def add(self, index, learner=False, named=False):
        """Lists the controller as a new member that has not started."""
        member = Listed(next(self.ids), self[index].name if named else "", [peer_url(index)], is_learner=learner)
        self.members.append(member)
        self[index].member_id = member.id
        return member

    def add_again(self, index, learner=False):
        """`etcdctl member remove`, and then `member add` with the same peer URL. The controller's data keeps the old ID."""
        self.remove(self[index].member)
        self.members.append(Listed(next(self.ids), "", [peer_url(index)], is_learner=learner))
        return self.members[-1]

    def remove(self, member):
        self.members.remove(member)
        self.removed.add(member.id)
        for etcd in self.etcds:
            if etcd.member_id == member.id and etcd.listens:
                etcd.exit_as_removed()
        self.settle()

    def at(self, host):
        return next((etcd for etcd in self.etcds if etcd.ip == host), None)

    def process_of(self, member):
        return next((etcd for etcd in self.etcds if etcd.member_id == member.id), None)

    def names(self):
        """The started voting members."""
        return sorted(member.name for member in self.members if member.client_urls and not member.is_learner)

    def settle(self):
        """Does what etcd does by itself, shortly after a change."""
        for etcd in self.etcds:
            if etcd.waits_for_quorum and etcd.has_quorum:
                etcd.state, etcd.waits_for_quorum = "active", False
                etcd.member.name, etcd.member.client_urls = etcd.name, [client_url(etcd.index)]
        processes = [self.process_of(member) for member in self.members]
        if self.version_is_stuck or not processes or not all(each and each.listens for each in processes):
            return
        minors = {minor(each.version) for each in processes}
        if self.downgrade is None:
            self.minor = max(self.minor, min(minors))
        elif minors == {self.downgrade}:
            self.downgrade = None
        elif self.minor != self.downgrade:
            self.minor = self.downgrade
            for each in processes:
                each.journal.append(READY_TO_DOWNGRADE)

    def raise_alarm(self, kind, index=1):
        self.alarms.append((self[index].member_id, kind))

    def refuse(self, request, error="context deadline exceeded", at=None):
        """From now on, every member, or the one with the index `at`, fails a request such as "member add"."""
        self.refusals[request, at] = error

    def allow(self, request, at=None):
        del self.refusals[request, at]

    def lose_answer(self, request):
        """The next such request takes effect, but the client gets a timeout."""
        self.lost_answers.add(request)

    def value_of(self, key):
        """Returns None if the key does not exist, or its lease has expired."""
        value, _, lease = self.keys.get(key, (None, 0, 0))
        return value if not lease or self.leases[lease] > self.clock.elapsed else None

    def grant(self, seconds):
        lease = 0x694D7A1B + len(self.leases)
        self.leases[lease] = self.clock.elapsed + seconds
        return lease

    def put(self, key, value, lease=0):
        self.revision += 1
        self.keys[key] = (value, self.revision, lease)

    @property
    def lock_holder(self):
        return (self.value_of(KEY) or "").partition(":")[2]

    def hold_lock(self, holder, seconds=TTL_S, cluster_id=CLUSTER_ID):
        self.put(KEY, f"{cluster_id:x}:{holder}", self.grant(seconds))

    def elect(self, etcd):
        self.leader = etcd.member_id
        self.elections.append(etcd.index)
        etcd.stall_reads(self.stall_after_election_s)

    def note_stop(self, etcd):
        """A leader that is told to stop hands over to the peer that has been connected the longest."""
        others = [self.process_of(member) for member in self.members if member is not etcd.member]
        if etcd.serves and not all(each and each.serves for each in others):
            self.unsafe_stops.append(etcd.name)
        successors = [each for each in others if each and each.serves]
        if etcd.serves and etcd.member_id == self.leader and successors:
            self.elect(min(successors, key=lambda each: each.start_number))
