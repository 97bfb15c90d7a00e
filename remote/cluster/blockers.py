"""Reasons not to change the cluster, and how a phase fails with them."""

from contextlib import suppress
from typing import Iterable, Iterator, Optional, Sequence

from cluster.etcd import LOCAL, Member, accepts_tcp, alarms, ask_all, is_healthy, known_members, status
from cluster.health import is_healthy_despite_stall
from cluster.stop_rule import alarm_blockers
from errors import NoMemberList, Refusal, Unanswered, Unknown, or_default
from host.log import log, log_output
from host.systemd import is_down
from inputs import Declared
from urls import client_url

Blockers = Iterator[Refusal]

# A controller cannot see why another member is down, whether it still has its data, or what the run plans for it.
MEMBER_DOWN_ADVICE = (
    "For a member that is down, 'npx --no etcd-on-gce status' prints the fix. If this run removes that member or "
    "replaces its data disk, first go back to the settings that keep it, and run 'pulumi up --refresh'"
)


def not_healthy(endpoints: Iterable[str]) -> list[str]:
    return [endpoint for endpoint, healthy in ask_all(is_healthy, endpoints).items() if not healthy]


def reachable(endpoints: Iterable[str]) -> list[str]:
    """Returns the endpoints whose client port accepts connections."""
    return [endpoint for endpoint, is_open in ask_all(accepts_tcp, endpoints).items() if is_open]


def majority_is_down(declared: Declared) -> bool:
    """True if too few members run for a quorum, so that waiting for a healthy member is pointless."""
    return len(reachable(declared.endpoints)) < declared.majority


def others_in(members: Iterable[Member], declared: Declared) -> list[Member]:
    """Returns the other members that etcd lists. Declared controllers may not have joined yet."""
    return [member for member in members if member.peer_url != declared.own_peer_url]


def peer_url_blockers(declared: Declared, members: Sequence[Member]) -> Blockers:
    """
    Yields a reason for each declared member that etcd lists under another peer URL. A member is recognised by the ID
    that its process reports, or by its name if it does not answer.
    """

    def id_of(endpoint: str) -> Optional[int]:
        return or_default(lambda: status(endpoint)["MemberID"], default=None) if accepts_tcp(endpoint) else None

    listed = [member.peer_url for member in members]
    unlisted = {name: url for name, url in declared.peer_urls.items() if members and url not in listed}
    ids = ask_all(id_of, map(client_url, unlisted.values()))
    for name, url in unlisted.items():
        own = ids[client_url(url)]
        for member in members:
            if member.id == own or own is None and member.name == name:
                yield Refusal(
                    "PEER_URL_CHANGED",
                    f"the cluster lists {name} with the peer URL {member.peer_url}, but the settings have {url}",
                    f"run 'npx --no etcd-on-gce etcdctl member update {member.id:x} --peer-urls={url}'",
                )


def health_blockers(what: str, members: Iterable[Member]) -> Blockers:
    for endpoint, healthy in ask_all(is_healthy_despite_stall, (member.client_url for member in members)).items():
        if not healthy:
            yield Refusal("MEMBER_UNHEALTHY", f"{endpoint} {what}")


def alarm_lines(declared: Declared) -> list[str]:
    """
    Any member with a quorum reports all alarms. Members are asked one at a time, because etcdctl may wait for an
    unreachable one until it times out if it is given several.
    """
    for endpoint in declared.endpoints:
        if accepts_tcp(endpoint):
            with suppress(Unanswered):
                return alarms(endpoint)
    raise Unanswered("no member reported its alarms")


def restore_blockers(declared: Declared) -> Blockers:
    """
    No etcd may run while the data is replaced. This probes the client ports, because a new VM has no certificate yet. A
    local etcd in a crash loop has no open port, so systemd is asked too.
    """
    for endpoint in reachable(declared.endpoints) or ([] if is_down() else [LOCAL]):
        yield Refusal(
            "ETCD_RUNS",
            f"etcd is running at {endpoint}, and a restore would discard every write since the backup",
            "abort the restore to keep the data, or continue it to discard those writes: docs/operate/restore.md#continue-or-abort-a-restore",
        )


def alarm_blockers_except_nospace(declared: Declared) -> Blockers:
    return alarm_blockers(lambda: alarm_lines(declared), ignores_nospace=True)


def refuse_persistent_alarm(declared: Declared) -> None:
    """
    Fails on any alarm but NOSPACE. From 3.5 on, etcdctl reports members as unhealthy during an alarm, so call this
    before waiting for them to become healthy.
    """
    for reason in alarm_blockers_except_nospace(declared):
        if reason.code == "ALARM_RAISED":
            raise Refusal(reason.code, reason.what, f"{reason.fix}. It will not clear by itself")


def refuse_on(declared: Declared, reasons: Iterable[Refusal], unchanged: str = "") -> None:
    """If there are any reasons, logs them all and fails with the code of the first."""
    found = list(reasons)
    if found:
        log_output("".join(f"  - {reason}\n" for reason in found))
        unchanged = unchanged or f"nothing was changed on {declared.name}"
        fix = "fix them and run 'pulumi up' again"
        if any(reason.code in ("MEMBER_UNHEALTHY", "NO_QUORUM") for reason in found):
            fix += f". {MEMBER_DOWN_ADVICE}"
        raise Refusal(found[0].code, f"refused for the reasons above; {unchanged}", fix)


def agreed_or_refuse(declared: Declared, endpoints: Iterable[str], unchanged: str = "") -> list[Member]:
    """Returns the member list, and fails the phase if the members do not agree on one."""
    try:
        return known_members(endpoints)
    except NoMemberList as error:
        refuse_on(declared, [error.refusal], unchanged)
        raise


def log_health_of_others(declared: Declared) -> None:
    """When the leader hangs, followers fail their checks too, so the error alone may name the wrong member."""
    with suppress(Unknown):
        unhealthy = not_healthy(declared.others)
        states = [f"{url} {'not ' if url in unhealthy else ''}healthy" for url in declared.others]
        if states:
            log("health of the other members: " + "; ".join(states))


def self_is_healthy() -> bool:
    return is_healthy(LOCAL)
