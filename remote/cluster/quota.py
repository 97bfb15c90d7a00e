"""etcd's database quota, and the NOSPACE alarm with which it rejects writes."""

from cluster.blockers import Blockers, alarm_blockers_except_nospace, alarm_lines, refuse_on
from cluster.etcd import LOCAL, change, status
from errors import Refusal, Unanswered, or_default
from host.clock import wait_until
from host.log import log
from host.paths import DATABASE, DECLARED, ETC
from host.systemd import etcd_environment, variables
from inputs import Declared
from urls import client_url

MIB = 1 << 20
MAKE_SPACE = "Run 'npx --no etcd-on-gce defrag', or raise quotaBackendBytes: docs/operate/full-database.md"


class DatabaseFull(Refusal):
    """The NOSPACE alarm stays raised, because the next writes would raise it again."""


def quota_in(environment: str) -> int:
    """Returns 0 if the environment sets no quota."""
    return int(variables(environment).get("ETCD_QUOTA_BACKEND_BYTES", "0"))


def declared_quota() -> int:
    return quota_in((DECLARED / "etcd.env").read_text())


def quota_in_use() -> int:
    """Prefers the running process to the file, which an interrupted run may have changed. Returns 0 on a new VM."""
    environment = etcd_environment()
    if environment is not None:
        return quota_in(environment)
    file = ETC / "etcd.env"
    return quota_in(file.read_text()) if file.exists() else 0


def raises_quota() -> bool:
    return 0 < quota_in_use() < declared_quota()


def database_size(endpoint: str) -> int:
    """Returns bytes. If the local member does not answer, the size of its file is used."""
    try:
        return status(endpoint)["DBSize"]
    except Unanswered:
        if endpoint != LOCAL or not DATABASE.exists():
            raise
        return DATABASE.stat().st_size


def is_full(size: int, quota: int) -> bool:
    return size > quota * 95 // 100


def quota_blockers(declared: Declared, endpoint: str) -> Blockers:
    """
    A smaller quota must still fit the database, or the next write would raise NOSPACE. While that alarm is raised, a
    larger quota must leave enough space to clear it, or the rolling restart would achieve nothing.
    """

    def has_nospace_alarm() -> bool:
        return any("alarm:NOSPACE" in line for line in alarm_lines(declared))

    now, want = quota_in_use(), declared_quota()
    if not want or want == now:
        return
    size = or_default(lambda: database_size(endpoint), default=0)
    if 0 < now < want:
        if is_full(size, want) and or_default(has_nospace_alarm, default=False):
            yield Refusal(
                "QUOTA_TOO_SMALL",
                f"the database is {size // MIB} MiB, and quotaBackendBytes {want} is only {want // MIB} MiB: the NOSPACE alarm is cleared only once 5 % of the quota is free",
                MAKE_SPACE,
            )
    # A new VM does not know the previous quota. If NOSPACE is already raised, joining with this one does no harm.
    elif size >= want and (now or not has_nospace_alarm()):
        yield Refusal(
            "QUOTA_TOO_SMALL",
            f"the database is {size // MIB} MiB, but quotaBackendBytes {want} is only {want // MIB} MiB: etcd would reject all writes",
            "Set it higher, or compact and defragment first; see docs/operate/full-database.md",
        )


def full_members(declared: Declared) -> list[str]:
    """Returns the members that use more than 95 % of the declared quota."""
    want = declared_quota()
    sizes = {name: status(client_url(url))["DBSize"] for name, url in declared.peer_urls.items()}
    return [f"{name} ({size // MIB} of {want // MIB} MiB)" for name, size in sizes.items() if is_full(size, want)]


def clear_nospace_alarm(declared: Declared) -> None:
    """Disarms NOSPACE if every member has space again. All members run with the declared quota by now."""
    if not alarm_lines(declared):
        return
    # Disarming clears every alarm.
    refuse_on(declared, alarm_blockers_except_nospace(declared), "no alarm was cleared")
    if full := full_members(declared):
        what = f"etcd rejects all writes: the NOSPACE alarm is raised, and the database is full on {', '.join(full)}"
        raise DatabaseFull("ALARM_RAISED", what, MAKE_SPACE)
    log("every member has space in its database again: clearing the NOSPACE alarm")
    # The answer may be lost, so check the alarms afterwards instead.
    change("alarm", "disarm")
    if not wait_until(20, "no alarm is raised", lambda: not alarm_lines(declared)):
        fix = "run 'npx --no etcd-on-gce etcdctl alarm disarm', then run 'pulumi up' again"
        raise Refusal("ALARM_RAISED", "the NOSPACE alarm could not be cleared", fix)
