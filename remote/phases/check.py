"""
Compares this controller with its settings for `verify`, and prints the differences as JSON. It changes nothing. The
program is sent with each call, because the installed copy may be what has drifted.
"""

import hashlib
import json
import re
import socket
from contextlib import suppress
from pathlib import Path
from typing import Callable, Iterator

from backups.status import backup_differences
from cluster.certificates import serves_declared_leaf
from cluster.defrag import NEARLY_FULL_PERCENT, is_due
from cluster.etcd import LOCAL, alarms, is_healthy, members, status, versions
from cluster.exit_reasons import exit_reason, marked_as_removed
from cluster.live_member import own_status
from cluster.quota import MIB, database_size, quota_in_use
from cluster.versions import series_of
from errors import Unanswered, Unknown, or_default
from host.config import node_env, was_started_with
from host.disk import is_mounted
from host.files import access_to, has_wal
from host.metadata import metadata
from host.openssl import has_matching_key, is_valid_now
from host.paths import BIN, DATABASE, DATA_DIR, DROP_IN, ETC, LIB, RELEASES, UNIT
from host.process import output_of
from host.systemd import variables
from inputs import Check
from phases.reboot import reasons_to_reboot

# Each entry is what was checked, the declared value and the value found.
Differences = Iterator[tuple[str, str, str]]

UNIT_PROPERTIES = {
    "LoadState": "loaded",
    "ActiveState": "active",
    "SubState": "running",
    "UnitFileState": "enabled",
    "NeedDaemonReload": "no",
    "FragmentPath": str(UNIT),
}
# Where each delivered file is installed, except for the program's own files.
LIVE = {"etcd.service": UNIT, "comeBack.conf": DROP_IN, "etcd.env": ETC / "etcd.env"}
LIVE.update({name: ETC / name for name in ("ca.pem", "kubernetes.pem")})
MIN_FREE_PERCENT = 5


def check(declared: Check) -> None:
    found = {name: run_check(name, run, declared) for name, run in CHECKS.items()}
    report = {"differences": found, "cluster": "", "leader": "", "members": []}
    with suppress(Unknown):
        versions()
        fields = status()
        report.update(cluster=f"{fields['ClusterID']:x}", leader=f"{fields['Leader']:x}")
        report.update(members=[str(member) for member in members()])
    print(json.dumps(report))


def run_check(name: str, run: Callable[[Check], Differences], declared: Check) -> list[tuple[str, str, str]]:
    """Reports a check that fails as a difference, so that the other checks still run."""
    try:
        return [(what, want, found[:1500]) for what, want, found in run(declared) if want != found]
    except (Unknown, OSError, ValueError, KeyError) as error:
        return [(name, "an answer", str(error)[:1500])]


def machine(declared: Check) -> Differences:
    yield "hostname", declared.name, socket.gethostname().split(".")[0]
    # Without retries: an unreachable node must be reported soon.
    yield "instance ID", declared.instance, or_default(
        lambda: metadata("instance/id", "--max-time", "5"), default="unknown"
    )


def files(declared: Check) -> Differences:
    texts = {"node.env": hashlib.sha256(node_env(declared).encode()).hexdigest()}
    for name, want in {**declared.files, **texts}.items():
        path = ETC / name if name in texts else LIVE.get(name, LIB / name)
        access = "0640 root:etcd" if path.suffix == ".pem" else "0755 root:root" if name == "start-guard.sh" else ""
        yield str(path), f"{want} {access}".strip(), content_and_access(path, access)


def content_and_access(path: Path, wanted: str) -> str:
    """Returns the file's hash, followed by its mode and owner unless none is required and only root can write to it."""
    if not path.exists():
        return "missing"
    digest, access = hashlib.sha256(path.read_bytes()).hexdigest(), access_to(path)
    return digest if not wanted and access in ("0644 root:root", "0755 root:root") else f"{digest} {access}"


def unit(_: Check) -> Differences:
    found = variables(output_of("systemctl", "show", "etcd", "--property", ",".join([*UNIT_PROPERTIES, "DropInPaths"])))
    for name, want in UNIT_PROPERTIES.items():
        yield f"unit {name}", want, found.get(name, "unknown")
    foreign = [path for path in found.get("DropInPaths", "").split() if path != str(DROP_IN)]
    yield "unit DropInPaths", "", " ".join(foreign)


def release(declared: Check) -> Differences:
    place = RELEASES / f"v{declared.version}"
    for name in ("etcd", "etcdctl"):
        yield str(BIN / name), str(place / name), str((BIN / name).resolve())
    yield "tarball's sha256", declared.sha256, (place / "SHA256").read_text().strip()


def process(declared: Check) -> Differences:
    found = "current" if was_started_with(declared.version) else "outdated, or unknown"
    yield "configuration of the running process", "current", found


def certificates(declared: Check) -> Differences:
    yield "the certificate's key", "matching", "matching" if has_matching_key(ETC) else "not matching"
    yield f"{ETC}/kubernetes-key.pem", "0640 root:etcd", access_to(ETC / "kubernetes-key.pem")
    yield "the certificate", "valid", "valid" if is_valid_now(ETC) else "expired, or signed by another CA"
    served = "the installed one" if serves_declared_leaf(declared) else "a different one, or none"
    yield "the certificate on both ports", "the installed one", served


def data_disk(_: Check) -> Differences:
    yield f"{DATA_DIR} on the data disk", "mounted", "mounted" if is_mounted() else "not mounted"
    yield str(DATA_DIR), "0700 etcd:etcd", access_to(DATA_DIR)
    yield "write-ahead log", "present", "present" if has_wal() else "missing"
    # Use free space or free inodes, whichever is lower. etcd exits when its disk is full, and snapshots need space too.
    used = re.findall(r"([0-9]+)%", output_of("df", "--output=pcent,ipcent", str(DATA_DIR)))
    free = 100 - max(map(int, used))
    enough = f"{MIN_FREE_PERCENT} % free or more"
    yield "space on the data disk", enough, enough if free >= MIN_FREE_PERCENT else f"{free} % free"


def database(_: Check) -> Differences:
    """etcd rejects all writes once the database reaches its quota."""
    if quota := quota_in_use():
        used = 100 * database_size(LOCAL) // quota
        enough = f"less than {NEARLY_FULL_PERCENT} %"
        yield "quota in use", enough, enough if used < NEARLY_FULL_PERCENT else f"{used} %"
        # The health check reports a member that does not answer.
        with suppress(Unanswered):
            usage = own_status().usage
            if is_due(usage, quota):
                yield "defragmentation", "not due", f"due: {usage.unused_percent} % of {usage.size // MIB} MiB is unused"


def version(declared: Check) -> Differences:
    reported = versions()
    yield "etcd server", declared.version, reported.server
    yield "etcd cluster", series_of(declared.version), series_of(reported.cluster)


def health(_: Check) -> Differences:
    yield "end of etcd", "", exit_reason()
    # Probe once, because every further request to a frozen etcd would wait for its timeout.
    answers = or_default(lambda: versions().server, default="") != ""
    yield "endpoint health", "healthy", "healthy" if answers and is_healthy() else "unhealthy"
    if answers:
        yield "alarms", "", " ".join(" ".join(alarms(LOCAL)).split())
        marked = marked_as_removed(DATABASE, members())
        yield "members marked as removed in its data", "", marked


def backups(declared: Check) -> Differences:
    if declared.bucket:
        yield from backup_differences(declared.bucket, len(declared.peer_urls))


CHECKS: dict[str, Callable[[Check], Differences]] = {
    "VM": machine,
    "files": files,
    "unit": unit,
    "release": release,
    "process": process,
    "certificates": certificates,
    "data disk": data_disk,
    "database": database,
    "version": version,
    "health": health,
    "backups": backups,
    "reboot": lambda _: reasons_to_reboot(),
}
