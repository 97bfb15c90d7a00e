"""The JSON document of each phase and request. core/controller/phases.ts and client/requests.ts have the same fields."""

import json
from dataclasses import dataclass, fields
from typing import Any, ClassVar, Dict, Protocol, Type, TypeVar

from errors import Refusal
from urls import client_url


class Dataclass(Protocol):
    __dataclass_fields__: ClassVar[Dict[str, Any]]


Input = TypeVar("Input", bound=Dataclass)


@dataclass(frozen=True)
class Declared:
    """The settings of this member and its cluster. `members` is etcd's initial cluster: name=peerURL,…."""

    name: str
    version: str
    members: str

    @property
    def peer_urls(self) -> dict[str, str]:
        """Maps each member's name to its peer URL."""
        return dict(entry.split("=", 1) for entry in self.members.split(","))

    @property
    def own_peer_url(self) -> str:
        return self.peer_urls[self.name]

    @property
    def ip(self) -> str:
        return self.own_peer_url.split("/")[2].split(":")[0]

    @property
    def endpoints(self) -> list[str]:
        """The members' client URLs."""
        return [client_url(url) for url in self.peer_urls.values()]

    @property
    def others(self) -> list[str]:
        return [client_url(url) for name, url in self.peer_urls.items() if name != self.name]

    @property
    def majority(self) -> int:
        return len(self.peer_urls) // 2 + 1


@dataclass(frozen=True)
class Install:
    """`copied` is when the data disk was created from a snapshot or another copy. It is empty for any other disk."""

    name: str
    disk: str
    size: str
    copied: str
    version: str
    url: str
    sha256: str


@dataclass(frozen=True)
class Restore(Declared):
    """`backup` is a gs:// address; empty when there is nothing to restore."""

    backup: str


@dataclass(frozen=True)
class RestoreRun(Restore):
    """`revision` is where the restored cluster starts: the time of the restore in microseconds, the same on all members."""

    revision: str


@dataclass(frozen=True)
class SizedRestore(Restore):
    """`sizeBytes` is the size of the backup, so that a lack of space is noticed before the download."""

    sizeBytes: int


@dataclass(frozen=True)
class ReadBackup(SizedRestore):
    """
    `version` is the release that wrote the backup, and `words` are etcdctl's arguments. `readyLine` is printed just before
    etcdctl starts.
    """

    words: list[str]
    readyLine: str


@dataclass(frozen=True)
class Claimed(Declared):
    """`run` identifies a run of the `restore` command: see backups/restore_claim.py."""

    run: str


@dataclass(frozen=True)
class ClaimRestore(Claimed):
    fingerprint: str


@dataclass(frozen=True)
class PrepareRestore(RestoreRun, Claimed):
    """`version` and `quotaBytes` are those of the coming `pulumi up`, which may differ from the running member's."""

    sizeBytes: int
    quotaBytes: int


@dataclass(frozen=True)
class BeginRestore(Restore, Claimed):
    """`silent` names the controllers that the command could not reach. restore_records.Marker explains the rest."""

    silent: list[str]
    source: str
    beganMs: int
    configKey: str
    grant: bool
    bucketProject: str
    ignoreSurvivors: bool


@dataclass(frozen=True)
class Bootstrap(Restore):
    """
    `mode` is `create` until the command has succeeded once. `founders` is a list of names, and `config` is the hash of
    DECLARED_FILES.
    """

    mode: str
    founders: str
    config: str


@dataclass(frozen=True)
class Converge(Declared):
    """
    Without a `bucket` there are no backups. `interval` is the number of minutes between two of them. Without `reports`
    there are no alerts.
    """

    config: str
    bucket: str
    interval: str
    reports: str


@dataclass(frozen=True)
class Report(Declared):
    """
    `reports` has the cluster's labels and the checks' limits: name=value,…. During an upgrade, the new program gets the
    document of the old unit, so it must not require a new field.
    """

    reports: str

    @property
    def options(self) -> dict[str, str]:
        return dict(entry.split("=", 1) for entry in self.reports.split(","))


@dataclass(frozen=True)
class HashData(Declared):
    """`of` lists the members to hash: name,name,…."""

    of: str


@dataclass(frozen=True)
class Check(Declared):
    """`sha256` is the release tarball's checksum. `files` has the SHA-256 of each delivered file and certificate."""

    instance: str
    sha256: str
    files: dict[str, str]


@dataclass(frozen=True)
class Backup:
    name: str
    bucket: str


@dataclass(frozen=True)
class MayStop(Declared):
    """
    `name` is the controller that is asked, and `target` the one that is to stop. `expectsStop` is false if the plan
    expects its VM to keep running, and the question is only a precaution. stop_rule.Stop explains the rest.
    """

    target: str
    holder: str
    deletesData: bool
    expectsStop: bool


@dataclass(frozen=True)
class Reboot(Declared):
    holder: str


@dataclass(frozen=True)
class Defrag(Declared):
    holder: str


@dataclass(frozen=True)
class Lock(Declared):
    holder: str


def read(kind: Type[Input], document: str) -> Input:
    """Drops the triggers, which only exist to make Pulumi run the phase again."""
    values = json.loads(document)
    values.pop("triggers", None)
    sent = {name: type(value).__name__ for name, value in values.items()}
    known = {field.name: getattr(field.type, "__name__") for field in fields(kind)}
    if sent != known:
        raise Refusal("OPTIONS_MISMATCH", f"the phase received {sent}, but expects {known}")
    return kind(**values)
