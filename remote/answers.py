"""
The JSON document that each request returns, and that main.py prints. client/requests.ts and client/restoreRequests.ts
have the same fields, and explain them.
"""

from typing import Literal, Optional, TypedDict

from errors import Refusal

State = Literal["serving", "stopped", "no-quorum", "unhealthy"]
Role = Literal["leader", "follower", "learner"]
DataState = Literal["readable", "unreadable", "absent", "unknown"]
ReportCause = Literal["unreachable", "no-token", "denied", "clock", "rejected", "outage", "unfinished"]
DifferenceId = Literal[
    "wrong-vm",
    "file-changed",
    "unit-state",
    "unit-drop-in",
    "wrong-release",
    "wrong-version",
    "process-outdated",
    "certificate-invalid",
    "certificate-not-served",
    "metadata-rule-missing",
    "data-disk-unmounted",
    "wal-missing",
    "exited-as-removed",
    "marked-as-removed",
    "check-failed",
]
# The ID of a kind of difference, what was checked, the declared value and the value found. The IDs never change.
Difference = tuple[DifferenceId, str, str, str]


class Reason(TypedDict):
    code: str
    message: str


def reason_for(refusal: Refusal) -> Reason:
    """The message may quote another program's output, and is shown on one line."""
    return {"code": refusal.code, "message": refusal.message.replace("\n", " | ")}


class Failure(TypedDict):
    """Takes the place of the answer if the request fails."""

    error: Reason


# Rolling changes.


class Verdict(TypedDict):
    answer: Literal["yes", "wait", "no"]
    reasons: list[Reason]
    warning: str


class StopVerdict(Verdict):
    hasLock: bool


class Unlocked(TypedDict):
    isReleased: bool


class MemberState(TypedDict):
    state: State
    hasData: Optional[bool]
    hasServed: bool


# Backups and restores.


class BackupResult(TypedDict):
    address: Optional[str]
    failure: Optional[str]


class RestoreInProgress(TypedDict):
    backup: str
    source: str
    beganMs: Optional[int]
    configKey: Optional[str]
    grant: Optional[bool]
    bucketProject: Optional[str]
    ignoreSurvivors: Optional[bool]


class RestoreState(TypedDict):
    inProgress: Optional[RestoreInProgress]
    unstarted: str
    history: list[str]
    fingerprint: str
    silentAtStart: Optional[list[str]]
    mayHaveNewWrites: bool
    isEtcdDisabled: bool


class StateBeforeRestore(RestoreState):
    hasData: Optional[bool]
    hasEtcdUnit: bool


class BackupContents(TypedDict):
    revision: int
    sizeBytes: int
    keys: int


class BackupCheck(TypedDict):
    found: Optional[BackupContents]
    skipped: str


class RoomCheck(TypedDict):
    sizeBytes: int


class AccessCheck(TypedDict):
    failure: str
    hasAuthentication: Optional[bool]


class AbortResult(TypedDict):
    isStarted: bool


class StoredRevision(TypedDict):
    revision: Optional[int]


# Reports.


class OpenPorts(TypedDict):
    client: Optional[bool]
    peer: Optional[bool]


class WalFsync(TypedDict):
    p99Ms: float
    samples: int


class Crash(TypedDict):
    time: int
    result: str


class Crashes(TypedDict):
    windowHours: int
    count: int
    last: Optional[Crash]
    areAcknowledged: bool


class DiskUse(TypedDict):
    spacePercent: int
    inodesPercent: int


class Backups(TypedDict):
    last: str
    ageSeconds: int
    failure: str
    failureTime: Optional[int]
    isTimerOn: bool
    afterRestore: str


class ReportFailure(TypedDict):
    cause: ReportCause
    reason: str
    since: int


class Reports(TypedDict):
    isTimerOn: bool
    failure: Optional[ReportFailure]
    missedCount: int


class MemberStatus(TypedDict):
    time: int
    state: State
    stoppedAt: Optional[int]
    version: str
    memberIds: Optional[dict[str, str]]
    clusterId: Optional[str]
    role: Optional[Role]
    hasLeader: Optional[bool]
    revision: Optional[int]
    isBehind: Optional[dict[str, bool]]
    reaches: Optional[dict[str, OpenPorts]]
    droppedBy: Optional[list[str]]
    sizeBytes: Optional[int]
    inUseBytes: Optional[int]
    quotaBytes: Optional[int]
    compactedRevision: Optional[int]
    alarms: Optional[list[str]]
    lockHolder: Optional[str]
    isAccessDenied: bool
    walFsync: Optional[WalFsync]
    crashes: Optional[Crashes]
    failures: Optional[list[Crash]]
    isRestarting: Optional[bool]
    isDiskReadOnly: Optional[bool]
    diskStall: Optional[Literal["reads", "writes"]]
    bootDisk: Optional[DiskUse]
    dataDisk: Optional[DiskUse]
    certificateExpiry: Optional[float]
    caExpiry: Optional[float]
    backups: Optional[Backups]
    reports: Optional[Reports]
    rebootReasons: list[str]
    rebootDueSeconds: Optional[int]
    isRebooting: bool
    data: DataState
    isRolledBack: Optional[bool]
    restore: RestoreState


class CheckReport(TypedDict):
    differences: dict[str, list[Difference]]
    members: list[str]


class DataHash(TypedDict):
    revision: int
    compactRevision: int
    hash: int


class Hashes(TypedDict):
    hashes: dict[str, DataHash]
    failures: dict[str, str]


# Defragmentation.


class FullMembers(TypedDict):
    fullMembers: list[str]
