"""The last phase, on one controller. It removes undeclared members one at a time, and prints the member list."""

from backups.first_backup import make_first_backup
from cluster.blockers import MEMBER_DOWN_ADVICE, agreed_or_refuse, not_healthy, reachable, refuse_persistent_alarm
from cluster.downgrade import end_unwanted_downgrade
from cluster.etcd import LOCAL, Member, ask_all, members, move_leader, running_version, status
from cluster.member_list import remove_member
from cluster.quota import DatabaseFull, clear_nospace_alarm
from errors import Refusal
from host import clock
from host.clock import wait_until
from host.warn import warn
from inputs import Declared
from urls import client_url


def membership(declared: Declared) -> None:
    if not_healthy(declared.endpoints):
        refuse_persistent_alarm(declared)
        if not all_become_healthy(declared):
            raise Refusal("MEMBER_UNHEALTHY", f"not healthy: {unhealthy_as_seen_here(declared)}", MEMBER_DOWN_ADVICE)
    refuse_other_versions(declared)
    # `converge` could not cancel a failed downgrade if no member was running at the time.
    end_unwanted_downgrade(declared)
    try:
        clear_nospace_alarm(declared)
    except DatabaseFull as full:
        # The run has applied its changes. Failing now would keep new members and certificates out of the outputs.
        warn(str(full))
    while leaving := undeclared_members(declared):
        remove(leaving[0], declared)
    print_members()
    make_first_backup(declared.name)


def all_become_healthy(declared: Declared) -> bool:
    return wait_until(60, "every declared member is healthy", lambda: not not_healthy(declared.endpoints))


def unhealthy_as_seen_here(declared: Declared) -> str:
    """A controller that reaches no other member may itself be the unreachable one, so the text mentions that."""
    unhealthy = not_healthy(declared.endpoints)
    names = " ".join(name for name, url in declared.peer_urls.items() if client_url(url) in unhealthy)
    if declared.others and len(reachable(declared.endpoints)) <= 1:
        names += f" (as seen from {declared.name}, which reaches no other member and may itself be the unreachable one)"
    return names


def refuse_other_versions(declared: Declared) -> None:
    running = ask_all(running_version, declared.endpoints)
    others = [
        f"{name} {running[client_url(url)]}"
        for name, url in declared.peer_urls.items()
        if running[client_url(url)] not in ("", declared.version)
    ]
    if others:
        what = f"etcdVersion is {declared.version}, but these members run another version: {', '.join(others)}"
        raise Refusal("OTHER_VERSION_RUNS", what, "run 'pulumi up --replace' on their converge commands")


def undeclared_members(declared: Declared) -> list[Member]:
    """
    Returns members that are down first, because removing a healthy one before them could cost the quorum. The leader
    comes last, so that at most one leadership transfer is needed.
    """
    found = agreed_or_refuse(declared, declared.endpoints, "no other member was removed")
    leader = status()["Leader"]
    leaving = [member for member in found if member.peer_url not in declared.peer_urls.values()]
    down = not_healthy(member.client_url for member in leaving)
    return sorted(leaving, key=lambda member: (member.client_url not in down, member.id == leader))


def remove(member: Member, declared: Declared) -> None:
    # etcd removes a member only when the others have been connected for 5 s. One may just have restarted or left.
    clock.sleep(5)
    if not all_become_healthy(declared):
        raise Refusal("MEMBER_UNHEALTHY", "a declared member is not healthy", f"not removing {member.label}")
    if status()["Leader"] == member.id and not move_leader(LOCAL, at=member.client_url):
        what = f"{member.name} is the leader, and the leadership transfer failed; nothing was removed"
        raise Refusal("LEADER_STAYS", what, "Run 'pulumi up' again")
    remove_member(declared, member, LOCAL, asked=declared.endpoints)
    # The preview announces a smaller controllerCount, but knows nothing of a member that was added by hand.
    warn(f"removed the member {member.label} from the cluster, because the settings do not declare it")


def print_members() -> None:
    """The Pulumi program parses stdout, so the phase must print nothing else there."""
    found = members()
    if "not-plain" in "".join(map(str, found)):
        fix = "see MEMBER_LIST_INVALID in docs/operate/error-codes.md"
        warn(f"a member's name or client URL has unexpected characters, and is shown as 'not-plain': {fix}")
    # The empty line sets the list apart from whatever the login has printed, which need not end with a newline.
    print("\n\n" + "\n".join(map(str, found)))
