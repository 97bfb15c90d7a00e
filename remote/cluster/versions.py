"""Parses etcd versions, and decides whether the cluster may change to the declared one."""

from cluster.blockers import Blockers
from cluster.etcd import ask_all, cluster_version, has_authentication, running_version
from errors import Refusal, Unanswered, or_default
from inputs import Declared

# For each minor version: the oldest release that members may upgrade from, and the release to recommend for that.
# minors:begin
UPGRADE_FROM = {6: ("3.5.32", "3.5.37"), 7: ("3.6.11", "3.6.18")}
# minors:end


def minor_of(version: str) -> int:
    return int(version.split(".")[1])


def patch_of(version: str) -> int:
    return int(version.split(".")[2])


def series_of(version: str) -> str:
    """Returns 3.5 for 3.5.33."""
    return version.rpartition(".")[0]


def cannot_read_old_log(version: str) -> bool:
    """3.7 exits at startup on raft log entries that 3.5 wrote. Later versions never read that far back."""
    return minor_of(version) == 7


def version_blockers(declared: Declared, has_data: bool = False) -> Blockers:
    """
    Rejects skipped minor versions and unsupported upgrades and downgrades. During an upgrade the cluster version is
    still the old one, so going back to the old binaries is not a downgrade.
    """
    live = cluster_version(declared.endpoints)
    if not live:
        return
    old, new = minor_of(live), minor_of(declared.version)
    if new > old + 1:
        yield Refusal(
            "UPGRADE_PATH",
            f"the cluster is at 3.{old} and etcdVersion {declared.version} skips a minor version",
            f"upgrade to 3.{old + 1} first",
        )
    elif new < old:
        yield from downgrade_blockers(declared, old, has_data)
    elif new > old and new in UPGRADE_FROM:
        yield from old_patch_blockers(declared, old, *UPGRADE_FROM[new])
    elif (old, new) == (4, 5):
        answers = ask_all(
            lambda url: or_default(lambda: has_authentication(url), default=None), declared.endpoints
        ).values()
        if all(enabled is None for enabled in answers):
            raise Unanswered("no member reported whether authentication is enabled")
        if any(answers):
            yield Refusal(
                "AUTH_ENABLED",
                "authentication is enabled, which etcd does not support during an upgrade from 3.4 to 3.5",
                "run 'npx --no etcd-on-gce etcdctl auth disable' first",
            )


def downgrade_blockers(declared: Declared, old: int, has_data: bool) -> Blockers:
    at = f"the cluster is at 3.{old} and etcdVersion {declared.version} is older"
    oldest, newest = UPGRADE_FROM.get(old, ("", ""))
    if not oldest or minor_of(declared.version) < old - 1:
        yield Refusal("UPGRADE_PATH", f"{at}: etcd does not support this downgrade", f"set etcdVersion 3.{old}.x")
    elif patch_of(declared.version) < patch_of(oldest):
        yield Refusal(
            "UPGRADE_PATH", f"{at}: 3.{old} can only be downgraded to {oldest} or later", f"set etcdVersion {newest}"
        )
    elif not has_data:
        yield Refusal(
            "UPGRADE_PATH",
            f"{at}: only a healthy member can start a downgrade",
            "set etcdVersion to the other members' version, run 'pulumi up', then downgrade",
        )


def old_patch_blockers(declared: Declared, minor: int, oldest: str, newest: str) -> Blockers:
    """Yields a reason for each member whose patch version is too old for the upgrade."""
    for endpoint, version in ask_all(running_version, declared.endpoints).items():
        if version and minor_of(version) == minor and patch_of(version) < patch_of(oldest):
            yield Refusal(
                "UPGRADE_PATH",
                f"{endpoint} runs etcd {version}, and 3.{minor + 1} needs every member at {oldest} or later first",
                f"set etcdVersion {newest}",
            )
