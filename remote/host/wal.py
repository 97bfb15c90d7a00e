"""Reads from etcd's write-ahead log which member of which cluster wrote it. A stopped etcd cannot be asked."""

import re
from typing import NamedTuple, Optional

from host.paths import DATA_DIR

VARINT = rb"[\x80-\xff]{0,9}[\x00-\x7f]"
# The second record of every WAL file is its metadata, in protobuf: the record's type (1), a checksum, a length, and then
# the IDs of the member and the cluster.
METADATA = re.compile(rb"\x08\x01\x10%b\x1a[\x04-\x16]\x08(%b)\x10(%b)" % (VARINT, VARINT, VARINT))
HEADER_BYTES = 80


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
