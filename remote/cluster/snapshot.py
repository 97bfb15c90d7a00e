"""
Takes snapshots of a running member. Before a step that cannot be undone, one is kept on the data disk, and uploaded if
there is a backup bucket.
"""

import socket
import subprocess
import tempfile
from contextlib import suppress
from pathlib import Path

from cluster.etcd import command, running_version
from cluster.origin import upload_with_marker
from cluster.quota import MIB
from cluster.snapshot_file import has_checksum
from errors import Refusal, Unanswered, Unknown
from host.clock import STAMP, Progress, stamp, wait_until
from host.files import clear, free_mib
from host.log import log, log_output
from host.paths import BUCKET_RECORD, DISK_MOUNT, SNAPSHOTS
from host.process import MAX_OUTPUT_BYTES, without_proxy
from host.warn import warn

KEEP_SNAPSHOTS = 2
# Abort a snapshot whose file has not grown for this long.
STALL_S = 120


def fetch_snapshot(endpoint: str, file: Path) -> bool:
    """
    Ignores etcdctl's exit code. It writes FILE.part and renames that when complete, so the file's existence shows
    success.
    """
    part = Path(f"{file}.part")

    def progress() -> Progress:
        size = 0
        with suppress(FileNotFoundError):
            size = part.stat().st_size
        return Progress(size, f"{size // MIB} MiB so far")

    with tempfile.TemporaryFile("w+", errors="replace") as output:
        call = [*command(endpoint, limit="3600s"), "snapshot", "save", str(file)]
        process = subprocess.Popen(
            call, stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT, env=without_proxy()
        )

        def has_ended() -> bool:
            with suppress(subprocess.TimeoutExpired):
                process.wait(1)
            return process.returncode is not None

        if not wait_until(STALL_S, f"the snapshot of {endpoint} is saved", has_ended, progress):
            process.kill()
            process.wait()
            clear(part)
        output.seek(0)
        log_output(output.read(MAX_OUTPUT_BYTES))
    return file.exists()


def save_snapshot(endpoint: str) -> None:
    """Saves one member's data, and deletes all but the newest snapshots. The caller has checked that there is space."""
    SNAPSHOTS.mkdir(mode=0o700, exist_ok=True)
    # Remove the partial files that a killed etcdctl has left.
    for part in SNAPSHOTS.glob("*.part"):
        part.unlink()
    file = SNAPSHOTS / f"{stamp()}.db"
    if not fetch_snapshot(endpoint, file):
        what = f"no snapshot of {endpoint} could be saved to {file}, for the reason above, so nothing was changed"
        free = free_mib(DISK_MOUNT)
        raise Refusal("SNAPSHOT_FAILED", what, f"is there space on the data disk? ({free}M free)")
    if not has_checksum(file):
        # Otherwise it would count as one of the newest.
        file.unlink()
        raise Refusal("SNAPSHOT_FAILED", f"the snapshot {file} is incomplete; nothing was changed")
    log(f"saved a snapshot to {file}")
    if BUCKET_RECORD.exists():
        upload_copy(file, endpoint)
    for old in sorted(SNAPSHOTS.glob(f"{STAMP}.db"))[:-KEEP_SNAPSHOTS]:
        old.unlink()


def upload_copy(file: Path, endpoint: str) -> None:
    """Uploads the snapshot without retries: the copy on the data disk is enough, and a repair may be waiting."""
    try:
        name = f"{file.stem}-{socket.gethostname().split('.')[0]}-{version_for_name(endpoint)}.db"
        address = f"gs://{BUCKET_RECORD.read_text()}/{name}"
        upload_with_marker(file, address, attempts=1)
        log(f"uploaded the snapshot to {address}")
    except (Refusal, Unknown) as error:
        warn(f"the snapshot {file} was not uploaded, and exists only on this controller: {error}")


def version_for_name(endpoint: str) -> str:
    """`backup list` and `restore` reject a backup whose name has no version."""
    version = ""

    def has_answered() -> bool:
        nonlocal version
        version = running_version(endpoint)
        return version != ""

    if not wait_until(10, f"{endpoint} reports its version", has_answered):
        raise Unanswered(f"{endpoint} did not report its etcd version, which is part of a backup's name")
    return version
