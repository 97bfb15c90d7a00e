"""Compares the declared configuration with the one that etcd was started with, and puts the declared one in place."""

import hashlib
import json
import os
import re
from pathlib import Path

from errors import Refusal
from host.files import put_file, switch_link, write_file
from host.metadata import required_metadata
from host.paths import BIN, CURRENT_PKI, DECLARED, DECLARED_FILES, DECLARED_PKI, DROP_IN, ETC, PERMIT, RELEASES, RUN_DIR
from host.paths import UNIT
from host.systemd import enable_etcd, reset_failed_etcd, start_etcd, variables
from inputs import Declared

# Matches a cluster state and an initial cluster, without any character that is special to systemd or bash.
VALID_PERMIT = re.compile(r"INITIAL_CLUSTER_STATE=(new|existing)\nINITIAL_CLUSTER=[A-Za-z0-9._=:/,-]{1,4000}\n")


def fingerprint(binary: Path, unit: Path, environment: str, ca: Path) -> str:
    """
    Hashes everything that only a restart can change. start-guard.sh computes the same hash. It leaves out comments,
    empty lines and the member's own certificate, which etcd reads again at every handshake.
    """
    binary = binary.resolve()
    text = "\n".join([unit.read_text(), environment, ca.read_text()])
    lines = [line for line in text.split("\n") if not re.fullmatch(r"\s*(#.*)?", line)]
    parts = [f"{binary}\n", (binary.parent / "SHA256").read_text(), *(f"{line}\n" for line in lines)]
    return hashlib.sha256("".join(parts).encode()).hexdigest()


def declared_fingerprint(version: str) -> str:
    environment = (DECLARED / "etcd.env").read_text()
    return fingerprint(RELEASES / f"v{version}/etcd", DECLARED / "etcd.service", environment, DECLARED_PKI / "ca.pem")


def is_in_place(version: str) -> bool:
    """True if the next start of etcd would use the declared configuration."""
    live = fingerprint(BIN / "etcd", UNIT, (ETC / "etcd.env").read_text(), ETC / "ca.pem")
    return live == declared_fingerprint(version)


def was_started_with(version: str) -> bool:
    """True if the start guard recorded the declared configuration for the running process."""
    try:
        return (RUN_DIR / "started-with").read_text().strip() == declared_fingerprint(version)
    except FileNotFoundError:
        return False


def linked_version() -> str:
    """
    Returns the version that /usr/local/bin/etcd links to, which a stopped member ran last. It is empty on a new VM.
    """
    link = BIN / "etcd"
    found = re.search(r"/v([0-9.]+)/etcd$", os.readlink(link)) if link.is_symlink() else None
    return found[1] if found else ""


def election_timeout_s() -> float:
    """During a rolling restart, some members have the old timeout and some the new one, so this returns the longer."""
    files = [file for file in (ETC / "etcd.env", DECLARED / "etcd.env") if file.exists()]
    timeouts = [variables(file.read_text()).get("ETCD_ELECTION_TIMEOUT", "") for file in files]
    return max((int(timeout) for timeout in timeouts if timeout.isdecimal()), default=1000) / 1000


def link_release(version: str) -> None:
    for binary in sorted((RELEASES / f"v{version}").glob("etcd*")):
        switch_link(str(binary), BIN / binary.name)


def require_declared(version: str, config: str) -> None:
    """An interrupted run may have installed settings that have since been reverted. Those must not be applied."""
    if not (RELEASES / f"v{version}/etcd").exists():
        raise Refusal("RELEASE_MISSING", f"etcd {version} is not installed", "run 'pulumi up' again")
    texts = json.dumps(
        [(DECLARED / name).read_text() for name in DECLARED_FILES], ensure_ascii=False, separators=(",", ":")
    )
    if hashlib.sha256(texts.encode()).hexdigest()[:16] != config:
        what = "an interrupted run has installed settings that differ from the declared ones, and nothing was changed"
        raise Refusal("OPTIONS_MISMATCH", what, "run 'pulumi up --replace' on this member's install command")


def activate_declared_pki() -> None:
    """Switches one link, so that etcd never reads the new certificate with the old key."""
    switch_link(os.readlink(DECLARED_PKI), CURRENT_PKI)


def apply_declared(declared: Declared) -> None:
    """Installs the declared configuration where etcd reads it. It does not start or stop etcd."""
    # Query the metadata server first, so that nothing is left half applied if it is down.
    ip = required_metadata("instance/network-interfaces/0/ip", "address")
    if ip != declared.ip:
        what = f"the metadata server says the internal address is {ip[:100]} instead of {declared.ip}"
        raise Refusal("WRONG_VM", what, "is this the right VM?")
    link_release(declared.version)
    activate_declared_pki()
    for file in ("ca.pem", "kubernetes.pem", "kubernetes-key.pem"):
        switch_link(f"pki/current/{file}", ETC / file)
    put_file(ETC / "etcd.env", (DECLARED / "etcd.env").read_text())
    put_file(ETC / "node.env", node_env(declared))
    put_file(UNIT, (DECLARED / "etcd.service").read_text())
    put_file(DROP_IN, (DECLARED / "comeBack.conf").read_text())
    enable_etcd()


def node_env(declared: Declared) -> str:
    """
    The state is always `existing`: only a one-time permit can say `new`. etcd ignores the initial cluster once it has a
    WAL, so a changed list needs no restart.
    """
    return (
        f"NODE_NAME={declared.name}\nINTERNAL_IP={declared.ip}\n"
        f"INITIAL_CLUSTER={declared.members}\nINITIAL_CLUSTER_STATE=existing\n"
    )


def grant_permit(state: str, initial_cluster: str) -> None:
    """Lets a member without data start, once."""
    permit = f"INITIAL_CLUSTER_STATE={state}\nINITIAL_CLUSTER={initial_cluster}\n"
    if not VALID_PERMIT.fullmatch(permit):
        what = "the initial cluster has unexpected characters or is too long, so nothing was started"
        fix = "check 'npx --no etcd-on-gce etcdctl member list | cat -v'"
        raise Refusal("MEMBER_LIST_INVALID", what, fix)
    write_file(PERMIT, permit, 0o600)


def start_declared() -> None:
    reset_failed_etcd()
    start_etcd()
