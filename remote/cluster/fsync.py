"""How long this member's disk takes to sync the write-ahead log, according to etcd's own metrics."""

import re
from typing import NamedTuple

from cluster.etcd import metrics
from errors import Unanswered

BUCKET = re.compile(r'^etcd_disk_wal_fsync_duration_seconds_bucket\{le="([0-9.]+|\+Inf)"\} ([0-9.e+]+)$', re.M)


class FsyncTimes(NamedTuple):
    """Covers the time since etcd started."""

    p99_ms: float
    samples: int


def wal_fsync_times() -> FsyncTimes:
    """Interpolates within the histogram's bucket, as `histogram_quantile` does, so that it agrees with a dashboard."""
    # Each bucket has its upper bound in seconds, and counts all samples up to that bound.
    buckets = sorted((float(bound), int(float(count))) for bound, count in BUCKET.findall(metrics()))
    if not buckets or buckets[-1][1] == 0:
        raise Unanswered("the member reported no fsync times")
    samples = buckets[-1][1]
    rank = 0.99 * samples
    lower, below = 0.0, 0
    for upper, count in buckets[:-1]:
        if count >= rank:
            return FsyncTimes(round(1000 * (lower + (upper - lower) * (rank - below) / (count - below)), 1), samples)
        lower, below = upper, count
    # The last bucket has no upper bound.
    return FsyncTimes(1000 * lower, samples)
