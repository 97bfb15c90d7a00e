"""
Snapshots on the data disk, taken before a step that cannot be undone. etcd exits when its disk is full, so a snapshot
that would not fit is refused before it is started.
"""

import json
import socket
import subprocess
import tempfile
from contextlib import suppress
from pathlib import Path
from typing import Iterable, NamedTuple, Optional

from cluster.blockers import Blockers
from cluster.etcd import command, running_version
from cluster.quota import MIB, database_size
from errors import Refusal, Unanswered, Unknown
from host import clock
from host.clock import Progress, wait_until
from host.files import clear, free_mib
from host.log import log, log_output
from host.paths import DECLARED, DISK_MOUNT, RELEASES
from host.process import MAX_OUTPUT_BYTES, run, succeeds, without_proxy
from host.storage import upload
from host.warn import warn

SNAPSHOTS = DISK_MOUNT / "snapshots"
KEEP_SNAPSHOTS = 2
# Holds the name of the backup bucket, if any. Its mtime is the time of the last good backup or bucket change.
NEWEST_BACKUP = DECLARED.with_name("newest-backup")
# Abort a snapshot whose file has not grown for this long.
STALL_S = 120
# Space reserved for etcd's own WAL and database to grow during the snapshot.
SPARE_MIB = 256
# Matches the timestamps that the program names its files with. Files with other names are left alone.
STAMP = "[0-9]*T[0-9]*Z"
FULL_DISK_ADVICE = (
    f"raise dataDiskSizeGb, or delete what you no longer need from {SNAPSHOTS} and {DISK_MOUNT}/archive-*. "
    "An archive may hold the only copy of some writes"
)


def stamp() -> str:
    return clock.format_utc("%Y%m%dT%H%M%SZ", clock.now())


def new_archive() -> Path:
    """Only a person deletes an archive. After a recovery by hand, the program cannot know which copy is newer."""
    archive = DISK_MOUNT / f"archive-{stamp()}"
    archive.mkdir(exist_ok=True)
    return archive


def archive_command() -> str:
    """The shell command with which an operator moves this member's data aside."""
    return f"sudo systemctl stop etcd && sudo mv {DISK_MOUNT}/data/member {DISK_MOUNT}/archive-{stamp()}"


def disk_space_blockers(count: int, what: str, endpoints: Iterable[str]) -> Blockers:
    """Requires free space for `count` copies of the largest of these members' databases, plus a reserve for etcd."""
    sizes = []
    for endpoint in endpoints:
        try:
            sizes.append(database_size(endpoint) // MIB + 1)
        except Unanswered:
            yield Refusal(
                "MEMBER_UNHEALTHY",
                f"{endpoint} did not report its database size, so it is unknown whether the data disk can hold a copy",
            )
            return
    need = count * max(sizes) + SPARE_MIB
    free = free_mib(DISK_MOUNT)
    if free < need:
        yield Refusal("DATA_DISK_FULL", f"the data disk has {free} MiB free, and {what} {need} MiB", FULL_DISK_ADVICE)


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


def is_complete_snapshot(file: Path) -> bool:
    """A snapshot is a multiple of 512 bytes, followed by a SHA-256."""
    return file.stat().st_size % 512 == 32


def snapshot_tool(version: str) -> tuple[str, str]:
    """etcd 3.4 has no etcdutl, and the etcdctl of 3.6 no longer reads snapshot files."""
    tool = RELEASES / f"v{version}/etcdutl"
    return str(tool if tool.exists() else tool.with_name("etcdctl")), "snapshot"


class SnapshotStatus(NamedTuple):
    revision: int
    # The size that the database's own header records, in bytes.
    size: int
    # Older releases count every stored revision of a key, and etcd's own records.
    keys: int


def status_of(version: str, file: Path) -> Optional[SnapshotStatus]:
    """Checks the structure of a snapshot or database file, and returns None if it is damaged."""
    status, output = run(*snapshot_tool(version), "status", str(file), "--write-out=json", timeout_s=600, errors=True)
    # Some releases log to stderr before they print the result.
    for line in output.splitlines() if status == 0 else []:
        with suppress(ValueError, LookupError, TypeError):
            found = json.loads(line)
            return SnapshotStatus(int(found["revision"]), int(found["totalSize"]), int(found.get("totalKey", 0)))
    log(f"etcd cannot read {file}: {output[:300]}")
    return None


def can_bump_revision(version: str) -> bool:
    """A call that fails is an error: a member that skipped the bump would start at a different revision than the rest."""
    status, usage = run(*snapshot_tool(version), "restore", "--help", errors=True)
    if status != 0:
        raise Unanswered(f"the restore tool of etcd {version} failed to run: {usage[:300]}")
    return "--bump-revision" in usage


def restore_snapshot(version: str, file: Path, directory: Path, *flags: str) -> bool:
    """Runs the release's own tool, which verifies the SHA-256 at the end of a snapshot."""
    return succeeds(*snapshot_tool(version), "restore", str(file), f"--data-dir={directory}", *flags, timeout_s=3000)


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
    if not is_complete_snapshot(file):
        # Otherwise it would count as one of the newest.
        file.unlink()
        raise Refusal("SNAPSHOT_FAILED", f"the snapshot {file} is incomplete; nothing was changed")
    log(f"saved a snapshot to {file}")
    if NEWEST_BACKUP.exists():
        upload_copy(file, running_version(endpoint))
    for old in sorted(SNAPSHOTS.glob(f"{STAMP}.db"))[:-KEEP_SNAPSHOTS]:
        old.unlink()


def upload_copy(file: Path, version: str) -> None:
    """Uploads the snapshot without retries: the copy on the data disk is enough, and a repair may be waiting."""
    address = f"gs://{NEWEST_BACKUP.read_text()}/{file.stem}-{socket.gethostname().split('.')[0]}-{version}.db"
    try:
        upload(file, address, attempts=1)
        log(f"uploaded the snapshot to {address}")
    except (Refusal, Unknown) as error:
        warn(f"the snapshot {file} was not uploaded, and exists only on this controller: {error}")
