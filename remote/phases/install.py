"""
Phase 1, on all controllers in parallel. It creates the etcd user, mounts the data disk, and installs the verified
release beside any others. It changes nothing that a running etcd uses.
"""

import hashlib
import shutil
import sys
import tempfile
from pathlib import Path

from cluster.rolled_back import mark_if_rolled_back
from errors import Refusal
from host import clock, storage
from host.clock import wait_until
from host.disk import MOUNTS, mount_data_disk, put_mount_units
from host.etcd_user import create_etcd_user
from host.files import clear, free_mib, put_file, sync
from host.harden import METADATA_UNIT, close_metadata, harden_sshd, put_metadata_unit
from host.log import log
from host.metadata import required_metadata
from host.paths import DECLARED, DECLARED_FILES, RELEASES
from host.process import output_of, run, run_or_refuse
from host.program import files_in, install_program
from host.scratch import remove_scratch_at_boot
from inputs import Install

NEEDED_MIB = 300
# A new Cloud NAT can drop packets for three minutes.
NAT_READY_S = 240
CURL_TIMEOUT = 28
TOOLS = ("curl", "ip", "tar", "openssl", "mkfs.ext4", "blkid", "blockdev", "resize2fs", "sha256sum", "cmp")


def install(node: Install) -> None:
    """If the mirror needs a user and password, they arrive on stdin as a curl configuration."""
    mirror = sys.stdin.read(4096)
    check_node(node)
    put_mount_units(node)
    load_units(node, has_changed=put_metadata_unit())
    harden_sshd(node.name)
    remove_scratch_at_boot()
    create_etcd_user()
    mount_data_disk(node)
    mark_if_rolled_back(node.copied)
    download_release(node, mirror)
    install_sent_files()
    log(f"etcd {node.version} is in {RELEASES}/v{node.version}")


def check_node(node: Install) -> None:
    """Asks the metadata server for the name, because a new VM may not have received its hostname yet."""
    own = required_metadata("instance/name", "name")
    if own != node.name:
        what = f"expected {node.name} at this address, but this VM is {own[:100]}"
        raise Refusal("WRONG_VM", what, "does the address belong to another VM?")
    for tool in TOOLS:
        if not shutil.which(tool):
            raise Refusal(
                "TOOL_MISSING", f"{tool} is not in the image", "use an image that includes it, such as debian-12"
            )


def load_units(node: Install, has_changed: bool) -> None:
    """Reloads systemd at most once, because that is slow. It loads new units without a reload."""
    needs = output_of("systemctl", "show", *MOUNTS, METADATA_UNIT, "--property", "NeedDaemonReload").strip()
    run_or_refuse("systemctl", "enable", "--quiet", "--no-reload", METADATA_UNIT)
    if "=yes" in needs:
        run_or_refuse("systemctl", "daemon-reload")
    # A killed run may have written the unit without reloading systemd.
    close_metadata(node.name, has_changed or needs.endswith("=yes"))


def download_release(node: Install, mirror: str) -> None:
    place = RELEASES / f"v{node.version}"
    known = place / "SHA256"
    if known.exists() and known.read_text().strip() == node.sha256:
        return
    RELEASES.mkdir(parents=True, exist_ok=True)
    free = free_mib(RELEASES)
    if free < NEEDED_MIB:
        what = f"no space for the release: {free} MiB free on the file system of {RELEASES}, {NEEDED_MIB} MiB needed"
        raise Refusal("BOOT_DISK_FULL", what, "free some space or raise bootDiskSizeGb")
    work = Path(tempfile.mkdtemp(prefix=".new.", dir=RELEASES))
    try:
        download(node, mirror, work / "release.tar.gz")
        unpack(node, work / "release.tar.gz", work / "v")
        # Another build of the same version is kept beside it, so that a running process keeps its files.
        if place.exists():
            place.rename(RELEASES / f".old.{int(clock.now())}")
        (work / "v").rename(place)
    finally:
        clear(work)


def download(node: Install, mirror: str, file: Path) -> None:
    log(f"downloading {node.url}")
    if node.url.startswith("gs://"):
        fix = "upload the release, or correct etcdDownloadBaseUrl: docs/operate/networks-and-ssh.md#run-without-internet-access"
        storage.download(node.url, file, if_missing=fix)
    else:
        download_over_http(node, mirror, file)
    got = hashlib.sha256(file.read_bytes()).hexdigest()
    if got != node.sha256:
        what = f"wrong checksum for {node.url}: got {got}, expected {node.sha256}; nothing was unpacked"
        raise Refusal("WRONG_RELEASE", what, "Check etcdSha256 or the mirror")


def download_over_http(node: Install, mirror: str, file: Path) -> None:
    retry_flags = ("--retry", "5", "--retry-all-errors", "--connect-timeout", "10", "--max-time", "300")
    command = ("curl", "--config", "-", "-fsSL", *retry_flags, "--output", str(file), node.url)
    status, output = CURL_TIMEOUT, ""

    def try_once() -> bool:
        nonlocal status, output
        status, output = run(*command, stdin=mirror, errors=True, timeout_s=600, use_proxy=True)
        return status != CURL_TIMEOUT

    # Only timeouts are worth a longer wait: a wrong URL should fail after curl's own retries.
    wait_until(NAT_READY_S, "the download server answers", try_once)
    if status != 0:
        log(output)
        fix = "check etcdDownloadBaseUrl and the controller's Internet access (Cloud NAT)"
        raise Refusal("DOWNLOAD_FAILED", f"download failed: {node.url}", fix)


def unpack(node: Install, tarball: Path, directory: Path) -> None:
    """Keeps only etcd's binaries, and records the tarball's checksum beside them."""
    directory.mkdir(mode=0o755)
    run_or_refuse("tar", "-xzf", str(tarball), "-C", str(directory), "--strip-components=1", "--no-same-owner")
    for path in directory.iterdir():
        if path.name in ("etcd", "etcdctl", "etcdutl"):
            path.chmod(0o755)
        else:
            clear(path)
    # On Arm, etcd 3.4 prints its version only if this variable is set, and prints a warning first.
    output = run("env", "ETCD_UNSUPPORTED_ARCH=arm64", f"{directory}/etcd", "--version").output
    version = output.partition("etcd Version: ")[2].partition("\n")[0]
    if version != node.version:
        what = f"the tarball contains etcd '{version}' instead of {node.version}; check etcdVersion and etcdSha256"
        raise Refusal("WRONG_RELEASE", what)
    (directory / "SHA256").write_text(f"{node.sha256}\n")
    for path in directory.iterdir():
        sync(path)


def install_sent_files() -> None:
    """Runs last, so that a failed install leaves no new settings behind for a later phase to apply after a revert."""
    sent = Path(__file__).parent.parent
    files = {name: (sent / name).read_text() for name in files_in(sent)}
    install_program({name: text for name, text in files.items() if name not in DECLARED_FILES})
    for name in DECLARED_FILES:
        if name in files:
            put_file(DECLARED / name, files[name])
