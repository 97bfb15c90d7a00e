"""What etcdctl and etcd's HTTP endpoints print for a `FakeCluster`. A request that is not imitated here fails the test."""

import base64
import json
import re
from pathlib import Path
from urllib.parse import urlsplit

import pki
import pytest
from fake_cluster import CLUSTER_ID, RAFT_INDEX, Listed, minor

TIMEOUT = "context deadline exceeded"
GROUPS = ("member", "endpoint", "alarm", "snapshot", "downgrade", "lease")
NEEDS_PERMISSION = (
    "member add",
    "member remove",
    "member promote",
    "move-leader",
    "snapshot save",
    "endpoint hashkv",
    "get",
    "put",
    "del",
    "txn",
)


class Failure(Exception):
    """The program prints this error and exits with code 1."""


def server_at(caller, url):
    """Returns the process that a client on the caller's controller can connect to, or None."""
    host, port = urlsplit(url).hostname, urlsplit(url).port
    server = caller if host == "127.0.0.1" else caller.cluster.at(host)
    return server if server and caller.reaches(server) and (caller.index, port) not in server.blocked else None


def handshake_succeeds(server, files):
    """`files` are the client's CA bundle, certificate and key."""
    try:
        bundle, certificate, key = (Path(file).read_text() for file in files)
    except FileNotFoundError:
        return False
    now = server.cluster.clock.time()
    trusts_client = pki.KEYS.get(certificate) == key and pki.trusts(server.trusted, certificate, now)
    return trusts_client and pki.trusts(bundle, server.certificate(), now)


def check_refusals(server, request):
    for at in (None, server.index):
        if (request, at) in server.cluster.refusals:
            raise Failure(server.cluster.refusals[request, at])


def http_get(caller, url, certificates, is_http1):
    server, path = server_at(caller, url), urlsplit(url).path
    if not server or server.hangs or not handshake_succeeds(server, certificates):
        raise Failure("no connection")
    check_refusals(server, path)
    cluster = server.cluster
    if path == "/version" and (is_http1 if urlsplit(url).port == 2380 else server.answers):
        storage = {"storage": f"3.{cluster.minor}.0"} if minor(server.version) >= 6 else {}
        return json.dumps({"etcdserver": server.version, "etcdcluster": f"3.{cluster.minor}.0", **storage})
    if path == "/metrics" and server.answers:
        return metrics_of(server)
    if path == "/members" and is_http1:
        return json.dumps(
            [
                {
                    "id": each.id,
                    "peerURLs": each.peer_urls,
                    **({"name": each.name} if each.name else {}),
                    **({"clientURLs": each.client_urls} if each.client_urls else {}),
                }
                for each in server.stale_members or cluster.members
            ]
        )
    raise Failure("no answer")


def metrics_of(server):
    """etcd's buckets double from 1 ms to 8.192 s. Its other metrics take more than 64 KiB."""
    lines = ['etcd_disk_backend_commit_duration_seconds_bucket{le="0.001"} 7'] * 2000
    for bound in [*(str(2**power / 1000) for power in range(14)), "+Inf"]:
        count = sum(times for seconds, times in server.fsyncs.items() if seconds <= float(bound))
        # Go prints a million or more with an exponent.
        text = f"{count:e}" if count >= 10**6 else str(count)
        lines.append(f'etcd_disk_wal_fsync_duration_seconds_bucket{{le="{bound}"}} {text}')
    revision = server.compacted_revision
    lines.append(f"etcd_debugging_mvcc_compact_revision {f'{revision:e}' if revision >= 10**6 else revision}")
    for peer in server.cluster.etcds:
        if peer.member and peer is not server and peer.index not in server.unseen_peers:
            labels = f'Local="{server.member_id:x}",Remote="{peer.member_id:x}"'
            is_active = server.reaches(peer) and not peer.hangs and peer.index not in server.lost_peers
            lines.append(f"etcd_network_active_peers{{{labels}}} {int(is_active)}")
    return "\n".join(lines) + "\n"


def parse(argv):
    """Returns the flags, and the words that are not flags."""
    flags = dict((word[2:].split("=", 1) + [""])[:2] for word in argv if word.startswith("--"))
    words = [word for word in argv if not word.startswith("--")]
    if "-w" in words:
        flags["write-out"] = words.pop(words.index("-w") + 1)
        words.remove("-w")
    return flags, words


class Etcdctl:
    """One call of etcdctl. Each request is a method: `member_add` for `etcdctl member add`."""

    def __init__(self, caller, version, argv, stdin):
        self.caller, self.cluster, self.version, self.stdin = caller, caller.cluster, version, stdin
        self.flags, words = parse(argv)
        length = 2 if words[0] in GROUPS else 1
        self.request, self.arguments = " ".join(words[:length]), words[length:]

    def run(self):
        method = getattr(self, re.sub("[ -]", "_", self.request).replace("del", "delete"), None)
        if not method:
            pytest.fail(f"the fake does not know 'etcdctl {self.request}'")
        if "endpoints" not in self.flags:
            return method(*self.arguments)
        self.server = server = server_at(self.caller, self.flags["endpoints"])
        certificates = [self.flags[name] for name in ("cacert", "cert", "key")]
        if not server or not server.answers or not handshake_succeeds(server, certificates):
            raise Failure(TIMEOUT)
        check_refusals(server, self.request)
        if server.member and server.member.is_learner and self.request != "endpoint status":
            raise Failure("etcdserver: rpc not supported for learner")
        if self.needs_quorum() and not server.has_quorum:
            raise Failure(TIMEOUT)
        if self.request in ("endpoint health", "get"):
            self.wait_for_read()
        if self.cluster.role and "user" in self.flags:
            raise Failure("etcdserver: authentication failed, invalid user ID or password")
        if self.cluster.role == "none" and self.request in NEEDS_PERMISSION:
            raise Failure("etcdserver: permission denied")
        output = method(*self.arguments)
        self.cluster.settle()
        if self.request in self.cluster.lost_answers:
            self.cluster.lost_answers.remove(self.request)
            raise Failure(TIMEOUT)
        return output

    def wait_for_read(self):
        clock, limit_s = self.cluster.clock, float(self.flags["command-timeout"].removesuffix("s"))
        stall_s = max(0, self.server.reads_stall_until - clock.elapsed)
        clock.elapsed += min(stall_s, limit_s)
        if stall_s > limit_s:
            raise Failure(TIMEOUT)

    def needs_quorum(self):
        if self.request == "member list":
            return min(minor(self.version), minor(self.server.version)) >= 5
        return self.request not in ("endpoint status", "endpoint hashkv", "snapshot save")

    def endpoint_health(self):
        if self.cluster.alarms and minor(self.version) >= 5:
            kinds = "".join(f"{kind} " for _, kind in self.cluster.alarms)
            raise Failure(f"failed to commit proposal: Active Alarm(s): {kinds}")
        return f"{self.flags['endpoints']} is healthy\n"

    def endpoint_status(self):
        cluster, server = self.cluster, self.server
        if self.flags["write-out"] == "json":
            is_shown = cluster.downgrade and min(minor(self.version), minor(server.version)) >= 6
            info = {"enabled": True, "targetVersion": f"3.{cluster.downgrade}.0"} if is_shown else {}
            header = {"cluster_id": server.cluster_id, "member_id": server.member_id, "revision": server.revision}
            status = {"header": header, "leader": cluster.leader}
            status.update(dbSize=server.database_size, dbSizeInUse=server.database_size, downgradeInfo=info)
            return json.dumps([{"Status": status}], separators=(",", ":"))
        fields = {
            "ClusterID": server.cluster_id,
            "MemberID": server.member_id,
            "Revision": server.revision,
            "DBSize": server.database_size,
            "Leader": cluster.leader if server.has_quorum else 0,
            "RaftIndex": RAFT_INDEX,
            "RaftAppliedIndex": RAFT_INDEX - server.lag,
        }
        return "".join(f'"{name}" : {value}\n' for name, value in fields.items())

    def endpoint_hashkv(self):
        """Refuses the very revision of the last compaction, as 3.4 does."""
        server, revision = self.server, int(self.flags["rev"])
        if 0 < revision <= server.compacted:
            raise Failure("etcdserver: mvcc: required revision has been compacted")
        if revision > server.revision:
            raise Failure("etcdserver: mvcc: required revision is a future revision")
        digest = hash((revision or server.revision, server.compacted, server.skipped)) % 2**32
        answer = {"header": {"revision": server.revision}, "hash": digest, "compact_revision": server.compacted}
        return json.dumps([{"HashKV": answer}]) + "\n"

    def member_list(self):
        lines = [f'"ClusterID" : {CLUSTER_ID}']
        for member in sorted(self.server.stale_members or self.cluster.members, key=lambda member: member.id):
            fields = [("ID", member.id), ("Name", member.name)]
            fields += [("PeerURL", url) for url in member.peer_urls]
            fields += [("ClientURL", url) for url in member.client_urls]
            lines += [f'"{name}" : {json.dumps(value)}' for name, value in [*fields, ("IsLearner", member.is_learner)]]
        return "\n".join(lines) + "\n"

    def listed(self, hex_id):
        for member in self.cluster.members:
            if member.id == int(hex_id, 16):
                return member
        raise Failure("etcdserver: member not found")

    def member_add(self, _name):
        cluster, url = self.cluster, self.flags["peer-urls"]
        voters = [cluster.process_of(member) for member in cluster.members if not member.is_learner]
        if not all(each and self.server.reaches(each) for each in voters):
            raise Failure("etcdserver: unhealthy cluster")
        if any(url in member.peer_urls for member in cluster.members):
            raise Failure("etcdserver: Peer URLs already exists")
        if "learner" in self.flags and any(member.is_learner for member in cluster.members):
            raise Failure("etcdserver: too many learner members in cluster")
        cluster.members.append(Listed(next(cluster.ids), "", [url], is_learner="learner" in self.flags))
        return "Member added\n"

    def member_remove(self, hex_id):
        self.cluster.remove(self.listed(hex_id))
        return "Member removed\n"

    def member_promote(self, hex_id):
        """Accepts a learner that is behind, as old versions can, so that only the program's own check prevents that."""
        member = self.listed(hex_id)
        if not member.is_learner:
            raise Failure("etcdserver: can only promote a learner member")
        member.is_learner = False
        return "Member promoted\n"

    def move_leader(self, hex_id):
        if self.server.member_id != self.cluster.leader:
            raise Failure("no leader endpoint given")
        member = self.listed(hex_id)
        if member.is_learner:
            raise Failure("etcdserver: bad leader transferee")
        successor = self.cluster.process_of(member)
        if not successor or successor.hangs or not self.server.reaches(successor):
            raise Failure(TIMEOUT)
        self.cluster.elect(successor)
        return "Leadership transferred\n"

    def alarm_list(self):
        line = "memberID:{}  alarm:{}\n" if minor(self.version) >= 7 else "memberID:{} alarm:{} \n"
        return "".join(line.format(*alarm) for alarm in self.cluster.alarms)

    def alarm_disarm(self):
        output, self.cluster.alarms = self.alarm_list(), []
        return output

    def require_writable(self):
        kinds = [kind for _, kind in self.cluster.alarms]
        if kinds:
            raise Failure(
                "etcdserver: " + ("corrupt cluster" if "CORRUPT" in kinds else "mvcc: database space exceeded")
            )

    def revision_of(self, key):
        return 0 if self.cluster.value_of(key) is None else self.cluster.keys[key][1]

    def get(self, key):
        response = {"header": {"cluster_id": CLUSTER_ID}}
        if self.revision_of(key):
            value, revision, lease = self.cluster.keys[key]
            entry = {"mod_revision": revision, "value": base64.b64encode(value.encode()).decode()}
            response["kvs"] = [{**entry, **({"lease": lease} if lease else {})}]
        return json.dumps(response) + "\n" if self.flags.get("write-out") == "json" else ""

    def put(self, key, value, lease=0):
        self.require_writable()
        self.cluster.put(key, value, lease)
        return "OK\n"

    def delete(self, key):
        return f"{int(self.cluster.keys.pop(key, None) is not None)}\n"

    def lease_grant(self, seconds):
        self.require_writable()
        return f"lease {self.cluster.grant(int(seconds)):016x} granted with TTL({seconds}s)\n"

    def txn(self):
        key, revision, request = re.fullmatch(r'mod\("(.*)"\) = "(\d+)"\n\n(.*)\n\n\n', self.stdin).groups()
        if self.revision_of(key) != int(revision):
            return "FAILURE\n"
        flags, (verb, *arguments) = parse(request.split())
        output = self.delete(*arguments) if verb == "del" else self.put(*arguments, int(flags["lease"], 16))
        return f"SUCCESS\n\n{output}"

    def require_downgrade_support(self):
        if min(minor(self.version), minor(self.server.version)) < 6:
            raise Failure(TIMEOUT)

    def downgrade_validate(self, series):
        self.require_downgrade_support()
        if minor(series) != self.cluster.minor - 1:
            raise Failure("etcdserver: invalid downgrade target version")
        if self.cluster.downgrade:
            raise Failure("etcdserver: cluster has a downgrade job in progress")
        return "Downgrade validate success\n"

    def downgrade_enable(self, series):
        self.downgrade_validate(series)
        self.cluster.downgrade = minor(series)
        return "Downgrade enable success\n"

    def downgrade_cancel(self):
        self.require_downgrade_support()
        self.cluster.downgrade = None
        return "Downgrade cancel success\n"

    def snapshot_save(self, file):
        Path(file).write_bytes(self.cluster.snapshot)
        return f"Snapshot saved at {file}\n"

    def snapshot_status(self, file):
        """A test's database file may contain `revision=N`, `size=N` or `garbled`."""
        content = Path(file).read_bytes()
        if b"garbled" in content:
            raise Failure("snapshot file integrity check failed")
        fields = {b"revision": 1, b"size": 4096, **dict(re.findall(rb"(revision|size)=(\d+)", content))}
        status = {"revision": int(fields[b"revision"]), "totalKey": 7, "totalSize": int(fields[b"size"])}
        return json.dumps(status) + "\n"

    def snapshot_restore(self, file=None):
        """A test's snapshot may contain `wrong checksum`."""
        if "help" in self.flags:
            return "--bump-revision uint\n" if minor(self.version) >= 5 else "--data-dir string\n"
        content = Path(file).read_bytes()
        if "skip-hash-check" not in self.flags:
            if len(content) % 512 != 32:
                raise Failure("snapshot missing hash but --skip-hash-check=false")
            if b"wrong checksum" in content:
                raise Failure("expected sha256 [1], got [2]")
        for name, data in (("snap/db", content), ("wal/0.wal", b"")):
            path = Path(self.flags["data-dir"], "member", name)
            path.parent.mkdir(parents=True)
            path.write_bytes(data)
        return ""
