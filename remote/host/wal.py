"""Reads facts that etcd does not report, or not while it is stopped, from its write-ahead log and raft snapshots."""

import re
from typing import NamedTuple, Optional

from host.files import file_contains
from host.paths import DATA_DIR

VARINT = rb"[\x80-\xff]{0,9}[\x00-\x7f]"
# The second record of every WAL file is its metadata, in protobuf: the record's type (1), a checksum, a length, and then
# the IDs of the member and the cluster.
METADATA = re.compile(rb"\x08\x01\x10%b\x1a[\x04-\x16]\x08(%b)\x10(%b)" % (VARINT, VARINT, VARINT))
HEADER_BYTES = 80
# The method of a v2 quorum read, in protobuf: the field's tag, the length and the text.
V2_READ = "\x12\x04QGET"


class WalIds(NamedTuple):
    member: int
    cluster: int


def ids_in_wal() -> Optional[WalIds]:
    """Returns None if there is no WAL, or if its first records are damaged."""
    # A running etcd deletes its oldest files.
    newest = max(DATA_DIR.glob("member/wal/*.wal"), default=None)
    if not newest:
        return None
    with newest.open("rb") as file:
        found = METADATA.search(file.read(HEADER_BYTES))
    return WalIds(number_in(found[1]), number_in(found[2])) if found else None


def number_in(varint: bytes) -> int:
    return sum((byte & 0x7F) << 7 * index for index, byte in enumerate(varint))


def has_v2_reads() -> bool:
    """3.4 logs one whenever it is asked for /health. The v2 API itself is off, so there are no other client requests."""
    return any(file_contains(V2_READ, file) for file in sorted(DATA_DIR.glob("member/wal/*.wal")))


def raft_snapshot_index() -> int:
    """Returns the index after which a starting etcd replays the log. A snapshot's name is TERM-INDEX.snap, in hex."""
    return max((int(file.stem.partition("-")[2], 16) for file in DATA_DIR.glob("member/snap/*-*.snap")), default=0)
