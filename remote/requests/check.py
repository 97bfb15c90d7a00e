"""
Compares this controller with its settings for `verify`, and reports the differences. It changes nothing. The
program is sent with each call, because the installed copy may be what has drifted. Health is not judged here: `verify`
takes it from status.py, like every other command.
"""

import hashlib
import socket
from contextlib import suppress
from pathlib import Path
from typing import Callable, Iterator

import answers
from cluster.certificates import serves_declared_leaf
from cluster.etcd import LOCAL, members, running_version, versions
from cluster.exit_reasons import exited_as_removed, marked_as_removed
from cluster.versions import series_of
from errors import Unknown
from host.config import node_env, was_started_with
from host.disk import is_mounted
from host.disk_probe import probe_data_disk
from host.files import access_to, has_wal
from host.harden import METADATA_UNIT, SSHD_TEXT, missing_metadata_rules
from host.metadata import metadata
from host.openssl import has_matching_key, is_valid_now
from host.paths import BIN, DATABASE, DATA_DIR, DROP_IN, ETC, LIB, RELEASES, SSHD_SETTINGS, UNIT
from host.process import output_of
from host.systemd import etcd_state, variables
from inputs import Check

Differences = Iterator[answers.Difference]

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


def check(declared: Check) -> answers.CheckReport:
    # These would wait for a stalled data disk, or for the etcd that is stuck on it. The status reports the stall.
    skipped = (process, data_disk, version, own_data) if probe_data_disk().stall else ()
    found = {name: [] if run in skipped else run_check(name, run, declared) for name, run in CHECKS.items()}
    report: answers.CheckReport = {"differences": found, "members": []}
    if not skipped:
        with suppress(Unknown):
            versions()
            report["members"] = [str(member) for member in members()]
    return report


def run_check(name: str, run: Callable[[Check], Differences], declared: Check) -> list[answers.Difference]:
    """Reports a check that fails as a difference, so that the other checks still run."""
    try:
        return [(kind, what, want, found[:1500]) for kind, what, want, found in run(declared) if want != found]
    except (Unknown, OSError, ValueError, KeyError) as error:
        return [("check-failed", name, "an answer", str(error)[:1500])]


def hardening(_: Check) -> Differences:
    # Without the unit, the rules are gone after the next reboot.
    state = output_of("systemctl", "show", METADATA_UNIT, "--property", "UnitFileState", "--value").strip()
    yield "unit-state", METADATA_UNIT, "enabled", state
    for priority in missing_metadata_rules():
        yield "metadata-rule-missing", f"routing rule {priority} for the metadata server", "present", "missing"
    want = hashlib.sha256(SSHD_TEXT.encode()).hexdigest()
    yield "file-changed", str(SSHD_SETTINGS), want, content_and_access(SSHD_SETTINGS, "")


def machine(declared: Check) -> Differences:
    yield "wrong-vm", "hostname", declared.name, socket.gethostname().split(".")[0]
    # Without retries: an unreachable node must be reported soon.
    yield "wrong-vm", "instance ID", declared.instance, metadata("instance/id", "--max-time", "5")


def files(declared: Check) -> Differences:
    texts = {"node.env": hashlib.sha256(node_env(declared).encode()).hexdigest()}
    for name, want in {**declared.files, **texts}.items():
        path = ETC / name if name in texts else LIVE.get(name, LIB / name)
        access = "0640 root:etcd" if path.suffix == ".pem" else "0755 root:root" if name == "start-guard.sh" else ""
        yield "file-changed", str(path), f"{want} {access}".strip(), content_and_access(path, access)


def content_and_access(path: Path, wanted: str) -> str:
    """Returns the file's hash, followed by its mode and owner unless none is required and only root can write to it."""
    if not path.exists():
        return "missing"
    digest, access = hashlib.sha256(path.read_bytes()).hexdigest(), access_to(path)
    return digest if not wanted and access in ("0644 root:root", "0755 root:root") else f"{digest} {access}"


def unit(_: Check) -> Differences:
    found = variables(output_of("systemctl", "show", "etcd", "--property", ",".join([*UNIT_PROPERTIES, "DropInPaths"])))
    for name, want in UNIT_PROPERTIES.items():
        yield "unit-state", f"unit {name}", want, found[name]
    foreign = [path for path in found.get("DropInPaths", "").split() if path != str(DROP_IN)]
    yield "unit-drop-in", "unit DropInPaths", "", " ".join(foreign)


def release(declared: Check) -> Differences:
    place = RELEASES / f"v{declared.version}"
    for name in ("etcd", "etcdctl"):
        yield "wrong-release", str(BIN / name), str(place / name), str((BIN / name).resolve())
    yield "wrong-release", "tarball's sha256", declared.sha256, (place / "SHA256").read_text().strip()


def process(declared: Check) -> Differences:
    found = "current" if was_started_with(declared.version) else "outdated, or unknown"
    yield "process-outdated", "configuration of the running process", "current", found


def certificates(declared: Check) -> Differences:
    key = "matching" if has_matching_key(ETC) else "not matching"
    yield "certificate-invalid", "the certificate's key", "matching", key
    yield "file-changed", f"{ETC}/kubernetes-key.pem", "0640 root:etcd", access_to(ETC / "kubernetes-key.pem")
    validity = "valid" if is_valid_now(ETC) else "expired, or signed by another CA"
    yield "certificate-invalid", "the certificate", "valid", validity
    served = "the installed one" if serves_declared_leaf(declared) else "a different one, or none"
    yield "certificate-not-served", "the certificate on both ports", "the installed one", served


def data_disk(_: Check) -> Differences:
    if not is_mounted():
        yield "data-disk-unmounted", f"{DATA_DIR} on the data disk", "mounted", "not mounted"
        # The empty mount point says nothing about the disk.
        return
    yield "file-changed", str(DATA_DIR), "0700 etcd:etcd", access_to(DATA_DIR)
    # An offline tool that is run with sudo, such as `etcdutl defrag`, leaves a file that etcd cannot open.
    if etcd_state() != "active" and DATABASE.exists():
        yield "file-changed", str(DATABASE), "etcd:etcd", access_to(DATABASE).split()[1]
    yield "wal-missing", "write-ahead log", "present", "present" if has_wal() else "missing"


def version(declared: Check) -> Differences:
    reported = versions()
    yield "wrong-version", "etcd server", declared.version, reported.server
    yield "wrong-version", "etcd cluster", series_of(declared.version), series_of(reported.cluster)


def own_data(_: Check) -> Differences:
    """Finds marks of removal that have made etcd exit, or would after an upgrade."""
    if exited_as_removed():
        yield "exited-as-removed", "end of etcd", "", "another member told this one that it was removed"
    # Probe once, because every further request to a frozen etcd would wait for its timeout.
    if running_version(LOCAL):
        yield "marked-as-removed", "members marked as removed in its data", "", marked_as_removed(DATABASE, members())


CHECKS: dict[str, Callable[[Check], Differences]] = {
    "hardening": hardening,
    "VM": machine,
    "files": files,
    "unit": unit,
    "release": release,
    "process": process,
    "certificates": certificates,
    "data disk": data_disk,
    "version": version,
    "health": own_data,
}
