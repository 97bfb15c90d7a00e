"""
Observes and changes etcd through etcdctl and HTTP. Each query returns a typed result, and raises an exception if it
gets no answer.
"""

import errno
import json
import re
import socket
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Callable, Iterable, NamedTuple, Sequence, TypeVar

from errors import Interrupted, NoMemberList, Unanswered, or_default
from host.clock import wait_until
from host.log import log, log_output
from host.paths import BIN, ETC
from host.process import MAX_OUTPUT_BYTES, output_of, run, succeeds
from urls import client_url

# This node's own member.
LOCAL = "https://127.0.0.1:2379"

# A member chooses its own name and client URLs, so other characters could be used to inject a field or a line.
SAFE_NAME = re.compile(r"[A-Za-z0-9._-]{0,200}")
SAFE_URL = re.compile(r"https?://[A-Za-z0-9.-]{1,200}:[0-9]{1,5}")
VERSION = re.compile(r"(0|[1-9][0-9]{0,3})(\.(0|[1-9][0-9]{0,3})){2}")

Answer = TypeVar("Answer")
OtherAnswer = TypeVar("OtherAnswer")


@dataclass(frozen=True)
class Member:
    id: int
    name: str
    peer_url: str
    client_urls: tuple[str, ...]
    is_learner: bool

    @property
    def has_started(self) -> bool:
        """A founder has its name from the start, so only client URLs show that a member has run."""
        return bool(self.client_urls)

    @property
    def client_url(self) -> str:
        """Identifies the member by its peer URL, which it cannot choose itself."""
        return client_url(self.peer_url)

    @property
    def label(self) -> str:
        """Names the member in a message. One that was added and has never started has no name."""
        return f"{self.name or self.peer_url} ({self.id:x})"

    def __str__(self) -> str:
        """Formats the member as `etcdctl member list` prints it."""
        state = "started" if self.name else "unstarted"
        urls = ",".join(self.client_urls)
        return f"{self.id:x}, {state}, {self.name}, {self.peer_url}, {urls}, {str(self.is_learner).lower()}"


class Status(dict[str, int]):
    """The numeric fields of `etcdctl endpoint status`."""

    def __missing__(self, name: str) -> int:
        raise Unanswered(f"the member did not report its {name}")


class Versions(NamedTuple):
    """
    The versions of the server, the cluster and the storage format. Each is empty if the member does not report it.
    """

    server: str
    cluster: str
    storage: str


def command(at: str, pki: Path = ETC, limit: str = "5s", program: Path = BIN) -> list[str]:
    """Returns the start of an etcdctl command line that uses the certificates in `pki`."""
    certificates = [f"--cacert={pki}/ca.pem", f"--cert={pki}/kubernetes.pem", f"--key={pki}/kubernetes-key.pem"]
    return [f"{program}/etcdctl", "--dial-timeout=2s", *certificates, f"--command-timeout={limit}", f"--endpoints={at}"]


def etcdctl(*args: str, at: str = LOCAL, program: Path = BIN) -> str:
    return output_of(*command(at, program=program), *args, timeout_s=20)


def change(*args: str, at: str = LOCAL, program: Path = BIN) -> bool:
    """
    Sends a request that changes the cluster, and logs etcdctl's output. The change may have happened even if this
    returns False, because the answer can be lost, so callers check the result afterwards.
    """
    try:
        status, output = run(*command(at, program=program), *args, timeout_s=20, errors=True)
    except Interrupted as error:
        status, output = 1, str(error)
    log_output(output)
    return status == 0


def status(at: str = LOCAL) -> Status:
    """Uses `-w fields`, whose names are the same from 3.4 to 3.7."""
    fields = etcdctl("endpoint", "status", "-w", "fields", at=at)
    return Status((name, int(value)) for name, value in re.findall(r'^"([A-Za-z]+)" : ([0-9]{1,20})$', fields, re.M))


def get(url: str, *flags: str, pki: Path = ETC, max_bytes: int = MAX_OUTPUT_BYTES) -> str:
    """Returns the body of an HTTP GET that uses the certificates in `pki`."""
    certificates = (
        "--cacert",
        f"{pki}/ca.pem",
        "--cert",
        f"{pki}/kubernetes.pem",
        "--key",
        f"{pki}/kubernetes-key.pem",
    )
    return output_of("curl", "-fsS", "--max-time", "5", *certificates, *flags, url, max_bytes=max_bytes)


def metrics(at: str = LOCAL) -> str:
    """With `metrics: extensive`, etcd reports several hundred KiB."""
    return get(f"{at}/metrics", max_bytes=1 << 23)


def versions(at: str = LOCAL, pki: Path = ETC) -> Versions:
    try:
        reported = json.loads(get(f"{at}/version", pki=pki))
        texts = [str(reported.get(name, "")) for name in ("etcdserver", "etcdcluster", "storage")]
    except (ValueError, AttributeError) as error:
        raise Unanswered(f"{at} did not report its version") from error
    return Versions(*(text if VERSION.fullmatch(text) else "" for text in texts))


def running_version(at: str) -> str:
    """Returns an empty string if the member does not answer."""
    return or_default(lambda: versions(at).server, default="")


def cluster_version(endpoints: Iterable[str], pki: Path = ETC) -> str:
    """Returns the first answer from these endpoints, or an empty string."""
    for endpoint in endpoints:
        if version := or_default(lambda: versions(endpoint, pki).cluster, default=""):
            return version
    return ""


def is_healthy(at: str = LOCAL) -> bool:
    """
    True if the member can get an answer from a quorum. From 3.5 on, etcdctl also fails during an alarm. NOSPACE is
    ignored here, because a member with a full database still answers.
    """
    status, output = run(*command(at), "endpoint", "health", timeout_s=20, errors=True)
    return status == 0 or re.search(r'Active Alarm\(s\): (NOSPACE *)+($|")', output, re.M) is not None


def raised_alarms() -> list[str]:
    """Returns their names. Listing them needs a leader."""
    return sorted(set(re.findall(r"alarm:([A-Z]+)", etcdctl("alarm", "list"))))


def accepts_tcp(endpoint: str) -> bool:
    """Fails at once on a closed port, where etcdctl would retry until it times out."""
    host, _, port = endpoint.rpartition("//")[2].rpartition(":")
    try:
        socket.create_connection((host, int(port)), timeout=2).close()
        return True
    except OSError as error:
        if error.errno in (errno.EMFILE, errno.ENFILE, errno.ENOMEM, errno.ENOBUFS):
            raise Interrupted(f"could not connect to {endpoint}: {error}") from error
        return False


def members(at: str = LOCAL) -> list[Member]:
    """
    Returns this member's view of the member list. An unsafe name or client URL becomes `not-plain`, so that one bad
    entry does not make the whole list unusable.
    """
    text = output_of(*command(at), "member", "list", "-w", "fields", timeout_s=20, max_bytes=1 << 26)
    found: list[dict[str, list[str]]] = []
    for name, value in re.findall(r'^"(ID|Name|PeerURL|ClientURL|IsLearner)" : (.*)$', text, re.M):
        if name == "ID":
            found.append({})
        if found:
            found[-1].setdefault(name, []).append(value[1:-1] if value.startswith('"') else value)
    if not found:
        raise Unanswered(f"{at} returned an empty member list")
    try:
        return [member_of(fields) for fields in found]
    except (KeyError, ValueError) as error:
        what = "the member list is malformed, or has a peer URL with unexpected characters"
        raise NoMemberList("MEMBER_LIST_INVALID", what) from error


def member_of(fields: dict[str, list[str]]) -> Member:
    peer_urls, learner = fields["PeerURL"], fields["IsLearner"][0]
    if not all(SAFE_URL.fullmatch(url) for url in peer_urls) or learner not in ("true", "false"):
        raise ValueError(fields)
    name, client_urls = fields["Name"][0], fields.get("ClientURL", [])[:4]
    return Member(
        id=int(fields["ID"][0]),
        name=name if SAFE_NAME.fullmatch(name) else "not-plain",
        peer_url=",".join(peer_urls),
        client_urls=tuple(url if SAFE_URL.fullmatch(url) else "https://not-plain:1" for url in client_urls),
        is_learner=learner == "true",
    )


def ask_all(question: Callable[[str], Answer], endpoints: Iterable[str]) -> dict[str, Answer]:
    """Asks in parallel, so that the timeouts of several silent members do not add up."""
    endpoints = list(endpoints)
    with ThreadPoolExecutor(max(len(endpoints), 1)) as pool:
        return dict(zip(endpoints, pool.map(question, endpoints)))


def ask_both(first: Callable[[], Answer], second: Callable[[], OtherAnswer]) -> tuple[Answer, OtherAnswer]:
    """Like `ask_all`, for two different questions."""
    with ThreadPoolExecutor(2) as pool:
        one, other = pool.submit(first), pool.submit(second)
        return one.result(), other.result()


def member_lists(endpoints: Iterable[str]) -> dict[str, list[Member]]:
    """Returns the list of each member that answers."""

    def ask(endpoint: str) -> list[Member]:
        return or_default(lambda: members(endpoint), default=[]) if accepts_tcp(endpoint) else []

    return {endpoint: found for endpoint, found in ask_all(ask, endpoints).items() if found}


def are_equal(lists: dict[str, list[Member]]) -> bool:
    return all(one == other for one in lists.values() for other in lists.values())


def agreed_members(endpoints: Iterable[str]) -> list[Member]:
    """
    Returns the list that all answering members report, or an empty list if none answers. In 3.4 one member's answer may
    be stale, so any disagreement raises `NoMemberList`.
    """
    lists = member_lists(endpoints)
    if not are_equal(lists):
        for endpoint, found in lists.items():
            log(f"members disagree on the member list; {endpoint} says: {'; '.join(map(str, found))}")
        raise NoMemberList("MEMBERS_DISAGREE", "the members do not agree on one member list")
    return next(iter(lists.values()), [])


def settled_members(endpoints: Sequence[str]) -> list[Member]:
    """Like `agreed_members`, but gives a member that has just regained its quorum a moment to catch up."""
    try:
        return agreed_members(endpoints)
    except NoMemberList:
        wait_until(15, "the members agree on the member list", lambda: are_equal(member_lists(endpoints)))
        return agreed_members(endpoints)


def known_members(endpoints: Iterable[str]) -> list[Member]:
    """Like `agreed_members`, but also raises `NoMemberList` if no member answers."""
    asked = list(endpoints)
    found = agreed_members(asked)
    if not found:
        what = "no member answers a request for the member list"
        if len(asked) == 1:
            what += ". If the cluster's only member hangs, run 'sudo systemctl stop etcd' on it, then 'pulumi up' again"
        raise NoMemberList("MEMBERS_DISAGREE", what)
    return found


def move_leader(to: str, at: str) -> bool:
    """Transfers the leadership from the member at `at` to the one at `to`, and tolerates a lost answer."""
    leader = status(at)["MemberID"]

    def has_new_leader() -> bool:
        return status()["Leader"] not in (0, leader)

    return change("move-leader", f"{status(to)['MemberID']:x}", at=at) or wait_until(
        10, "another member is the leader", has_new_leader
    )


def alarms(at: str) -> list[str]:
    """Returns the lines of `etcdctl alarm list`."""
    return etcdctl("alarm", "list", at=at).splitlines()


def has_authentication(at: str) -> bool:
    """Logs in as a user that does not exist, which only a cluster with authentication rejects."""
    probe = ("--user=etcd-on-gce-probe", "--password=none", "get", "etcd-on-gce/probe", "--keys-only")
    status, output = run(*command(at), *probe, errors=True)
    is_rejected = any(text in output for text in ("authentication failed", "user name is empty", "permission denied"))
    if status != 0 and not is_rejected:
        raise Unanswered(f"{at} did not report whether authentication is enabled")
    return is_rejected


def client_error(at: str, pki: Path) -> str:
    """Returns etcdctl's error if the member does not answer a client that has the certificates in `pki`."""
    for request in (("endpoint", "health"), ("member", "list")):
        status, output = run(*command(at, pki), *request, errors=True)
        if status == 0:
            return ""
    # The last line is usually just a timeout. A TLS error, if there is one, is in the middle of a log line before it.
    cause = re.search(r'(?:x509|tls): [^"\\\n]*', output)
    return (cause[0] if cause else output.strip().rpartition("\n")[2])[:300] or f"exit code {status}"


def put_key(key: str, value: str, at: str = LOCAL) -> bool:
    return succeeds(*command(at), "put", key, value)


def delete_key(key: str, at: str = LOCAL) -> bool:
    return succeeds(*command(at), "del", key)


def is_listed_as_unstarted_founder(peer_url: str, asked_peer_url: str) -> bool:
    """
    True if the member at `asked_peer_url` lists `peer_url` with a name but without client URLs, which a member publishes
    when it first starts. One from `member add` has no name until then, and has to join instead. Unlike the client port,
    the peer port answers before there is a quorum. It treats HTTP/2 as gRPC.
    """
    url = f"{asked_peer_url}/members"
    try:
        listed = json.loads(get(url, "--http1.1", "--retry", "3", "--retry-all-errors"))
        return any(peer_url in each["peerURLs"] and each.get("name") and not each.get("clientURLs") for each in listed)
    except (ValueError, LookupError, TypeError, AttributeError) as error:
        raise Unanswered(f"{url} did not return etcd's member list") from error


def member_ids(asked_peer_url: str) -> dict[str, int]:
    """Returns the ID of each member by its peer URL. It asks the peer port, which also answers without a quorum."""
    url = f"{asked_peer_url}/members"
    try:
        return {",".join(each["peerURLs"]): int(each["id"]) for each in json.loads(get(url, "--http1.1"))}
    except (ValueError, LookupError, TypeError) as error:
        raise Unanswered(f"{url} did not return etcd's member list") from error


def downgrade_target_at(at: str, program: Path = BIN) -> str:
    """Returns the target of a downgrade in progress, such as 3.5, or an empty string. Needs etcd and etcdctl 3.6."""
    output = etcdctl("endpoint", "status", "-w", "json", at=at, program=program)
    found = re.search(r'"downgradeInfo":\{"enabled":true,"targetVersion":"(3\.[0-9]{1,4})\.[0-9]', output)
    return found[1] if found else ""


def downgrade_error(series: str, at: str, program: Path = BIN) -> str:
    """Returns why etcd would not downgrade to this minor version, or an empty string if it would."""
    status, output = run(*command(at, program=program), "downgrade", "validate", series, errors=True)
    # The rest of the output is etcdctl's log.
    error = re.search(r"^Error: (.{1,300})", output, re.M)
    return "" if status == 0 else error[1] if error else f"etcdctl exited with code {status}"
