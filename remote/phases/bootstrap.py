"""
Phase 2, on all controllers in parallel. It stages the certificates from stdin and starts a stopped member without
waiting for the others. It is the only phase that can create a cluster.
"""

import hashlib
import re
import shutil
import sys
import tempfile
from pathlib import Path

from backups.restore_records import RESTORED_FOR, record_restore_from, refuse_during_restore
from backups.restored_data import WORK
from cluster.blockers import reachable
from cluster.certificates import replace_unusable_certificate, wait_for_validity
from cluster.etcd import ask_all, cluster_version, is_listed_as_unstarted_founder
from cluster.origin import record_origin
from cluster.rolled_back import is_rolled_back
from cluster.undo_upgrade import has_to_undo_upgrade, undo_upgrade
from cluster.versions import minor_of, series_of
from errors import Refusal
from host.clock import wait_until
from host.config import apply_declared, grant_permit, require_declared, start_declared
from host.disk import require_data_disk
from host.files import clear, has_wal, switch_link, sync
from host.log import log
from host.openssl import certificates_in, has_matching_key
from host.paths import DECLARED_PKI, ETC, MEMBER_WAS_HERE, PERMIT, UNIT
from host.systemd import etcd_state, show_journal, start_etcd, stop_etcd
from inputs import Bootstrap, Declared
from phases.restore import accept_restored_data

PKI_FILES = ("ca.pem", "kubernetes.pem", "kubernetes-key.pem")


def bootstrap(declared: Bootstrap) -> None:
    require_data_disk()
    if not RESTORED_FOR.exists():
        refuse_during_restore()
    require_declared(declared.version, declared.config)
    stage_certificates(sys.stdin.read())
    replace_unusable_certificate()
    if RESTORED_FOR.exists():
        accept_restored_data(declared)
    # The program has checked that the cluster has this backup's data: see components/resources/clusterRestore.ts. A member that
    # joins later needs the record too, because it may outlive the disks that were restored.
    record_restore_from(declared.backup)
    # A `restore` command that was killed during its checks has left a copy of the backup here.
    clear(WORK)
    if is_rolled_back():
        # On a VM that was kept, etcd may be in a crash loop. A new VM needs the configuration for `restore`.
        stop_etcd(timeout_s=60)
        apply_declared(declared)
        log("the data disk is a copy, so etcd is not started on it")
    # All members roll back at once, because one on the newer version would shut the others down as they return.
    elif has_wal() and has_to_undo_upgrade(declared):
        undo_upgrade(declared)
    elif etcd_state() == "active":
        log("etcd is running; converge will apply any changes")
    else:
        start(declared)


def start(declared: Bootstrap) -> None:
    if has_wal():
        MEMBER_WAS_HERE.touch()
        # A new VM, possibly one where a run was killed before apply_declared had written what a start needs.
        if not UNIT.exists():
            refuse_new_minor(declared)
            apply_declared(declared)
        start_etcd()
        log("starting the member with its existing data")
        return
    # An earlier run may have left an unused permit, which may no longer be justified.
    clear(PERMIT)
    # etcd is stopped here and has no data: nothing reads these files yet.
    apply_declared(declared)
    if may_create_cluster(declared):
        create_cluster(declared)
    else:
        log("no data here; converge will add this controller as a learner")


def stage_certificates(text: str) -> None:
    """The text starts with the previous phase's run ID. Each file then follows a line `=== NAME`."""
    parts = re.split(r"^=== (.*)\n", text, flags=re.M)
    sent = dict(zip(parts[1::2], parts[2::2]))
    for name in sent:
        if name not in PKI_FILES:
            raise Refusal("CERTIFICATES_DAMAGED", f"unknown certificate file {name}")
    for name in PKI_FILES:
        if not sent.get(name, "").strip():
            raise Refusal("CERTIFICATES_DAMAGED", f"{name} did not arrive on stdin", "run 'pulumi up' again")
    pki = ETC / "pki"
    pki.mkdir(parents=True, exist_ok=True)
    for directory in (ETC, pki):
        directory.chmod(0o755)
    work = Path(tempfile.mkdtemp(prefix=".new.", dir=pki))
    try:
        for name, content in sent.items():
            (work / name).write_text(content)
        check_certificates(work)
        place_certificates(work, hashlib.sha256((sent["ca.pem"] + sent["kubernetes.pem"]).encode()).hexdigest()[:16])
    finally:
        clear(work)


def place_certificates(work: Path, name: str) -> None:
    """Moves the files into a directory that is named after a hash of their content."""
    for path in (*work.iterdir(), work):
        shutil.chown(path, "root", "etcd")
        path.chmod(0o750 if path == work else 0o640)
        sync(path)
    place = work.parent / name
    if place.is_dir():
        # Replace each file atomically, in case somebody has changed it or its mode.
        shutil.chown(place, "root", "etcd")
        place.chmod(0o750)
        for file in work.iterdir():
            file.replace(place / file.name)
    else:
        work.rename(place)
    switch_link(name, DECLARED_PKI)


def check_certificates(pki: Path) -> None:
    if not certificates_in((pki / "kubernetes.pem").read_text()):
        raise Refusal("CERTIFICATES_DAMAGED", "kubernetes.pem is not a certificate")
    if not has_matching_key(pki):
        raise Refusal("CERTIFICATES_DAMAGED", "kubernetes-key.pem does not match kubernetes.pem")
    wait_for_validity(pki)


def may_create_cluster(declared: Bootstrap) -> bool:
    """
    True if this member may create the cluster. The command must never have succeeded before, the controller must be a
    founder, its disk must never have held a member, and every running member must list it as not yet started.
    """
    if declared.mode != "create" or declared.name not in declared.founders.split(","):
        return False
    if declared.backup:
        log("restoreFrom is set, so an empty cluster is never created")
        return False
    if MEMBER_WAS_HERE.exists():
        log("the data disk belonged to a member whose WAL is gone; not creating a cluster")
        return False
    expects = ask_all(lambda endpoint: expects_to_start(declared, endpoint), reachable(declared.others))
    others = [endpoint for endpoint, is_expected in expects.items() if not is_expected]
    if others:
        log(
            f"a cluster is already running at {', '.join(others)} and is not waiting for this member; not creating a cluster"
        )
    return not others


def expects_to_start(declared: Declared, endpoint: str) -> bool:
    return is_listed_as_unstarted_founder(declared.own_peer_url, re.sub(r":2379$", ":2380", endpoint))


def create_cluster(declared: Bootstrap) -> None:
    """Creates the cluster together with the other founders."""
    names = declared.founders.split(",")
    record_origin("started-empty")
    grant_permit("new", ",".join(f"{name}={url}" for name, url in declared.peer_urls.items() if name in names))
    start_declared()
    # Fail in this phase rather than a later one, so that the command stays in `create` mode and the next run can retry.
    if not wait_until(30, "etcd has written its first WAL", has_wal):
        show_journal()
        what = f"etcd did not start; see 'journalctl -u etcd' on {declared.name}, fix it and run 'pulumi up' again"
        raise Refusal("ETCD_NOT_STARTED", what)
    MEMBER_WAS_HERE.touch()
    log(f"creating the cluster with {', '.join(names)}")


def refuse_new_minor(declared: Bootstrap) -> None:
    """
    A new VM must not start another minor version on an old disk, because the checks for an upgrade need a running
    member.
    """
    # Format f9972ad does not record the version, so ask the other members instead.
    recorded = MEMBER_WAS_HERE.read_text().strip()
    ran = recorded or cluster_version(declared.others, DECLARED_PKI)
    if ran and minor_of(ran) != minor_of(declared.version):
        what = f"this VM is new, its data was last used by etcd {recorded or series_of(ran)}, and only a running member can change its minor version"
        fix = f"set etcdVersion {recorded or 'to the previous version'}, run 'pulumi up', then change it"
        raise Refusal("UPGRADE_TOO_EARLY", what, fix)
