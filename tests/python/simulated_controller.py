"""
Runs the real phases for the simulation in tests/simulation, which starts this file as one long-lived process.

Each line on stdin names a phase, its document, and one view for each action that it has taken so far. A view has the
facts about the controller and the cluster that hold until the next action. The phase runs from its start, and the line
on stdout has its next action, or its exit, and the facts that it has read from the last view.
"""

import io
import json
import socket
import subprocess
import sys
import tempfile
from contextlib import nullcontext, redirect_stdout
from dataclasses import fields
from importlib import import_module
from pathlib import Path
from types import SimpleNamespace

REMOTE = Path(__file__).resolve().parents[2] / "remote"
sys.path.insert(0, str(REMOTE))

# The other modules copy these paths when they are imported. Nothing exists there, and nothing is written.
paths = import_module("host.paths")
ROOT = tempfile.TemporaryDirectory(prefix="etcd-simulation-")
for name, value in list(vars(paths).items()):
    if isinstance(value, Path):
        setattr(paths, name, Path(ROOT.name, value.relative_to("/")))

import main  # noqa: E402
from cluster.defrag import Usage  # noqa: E402
from cluster.etcd import LOCAL, Member, Status  # noqa: E402
from cluster.live_member import LiveMember  # noqa: E402
from cluster.stop_rule import may_stop  # noqa: E402
from errors import Refusal, Unanswered, Unknown, or_default  # noqa: E402

# One wait takes this long, so that every loop that polls ends after a few rounds.
WAIT_S = 200


class NextAction(BaseException):
    """The views have run out. No handler of the program catches this."""


class Replay:
    """The phase that is running."""

    def start(self, index, views):
        self.index, self.views, self.next_action, self.elapsed, self.read = index, iter(views), None, 0, {}
        self.act("begin")

    def act(self, kind, **details):
        view = next(self.views, None)
        if view is None:
            # A `finally` block may act again while the exception unwinds.
            self.next_action = self.next_action or {"kind": kind, **details}
            raise NextAction
        self.view, self.read = view, {}
        return self.sees("result")

    def sees(self, fact):
        if self.next_action:
            raise NextAction
        self.read[fact] = self.view[fact]
        return self.view[fact]


phase = Replay()


def index_of(url):
    return phase.index if url == LOCAL else int(url.split(":")[1].rpartition(".")[2]) - 10


def port(url):
    """Returns how a member's client port behaves: closed, silent, answers or healthy."""
    return phase.sees(f"port{index_of(url)}")


def require_port(url, *states):
    if port(url) not in states:
        raise Unanswered(f"{url} did not answer")


def members(at=LOCAL):
    """From etcd 3.5 on, this needs a quorum. A learner never answers it."""
    require_port(at, "healthy")
    return [
        Member(index + 1, f"controller-{index}", f"https://10.240.0.1{index}:2380", urls, role != "voter")
        for index, role in enumerate(phase.sees(f"role{index}") for index in range(7))
        if role != "none"
        for urls in [() if role == "added" else (f"https://10.240.0.1{index}:2379",)]
    ]


def status(at=LOCAL):
    """No member lags, and controller-0 leads. A member without a quorum knows of no leader."""
    require_port(at, "answers", "healthy")
    return Status(MemberID=index_of(at) + 1, Leader=int(port(at) == "healthy"), RaftIndex=1, RaftAppliedIndex=1)


def alarms(at):
    require_port(at, "healthy")
    return []


def active_peers(at):
    """The network never fails, so a member is connected to every voting member that answers."""
    require_port(at, "answers", "healthy")
    return {index + 1: phase.sees(f"port{index}") in ("answers", "healthy") for index in range(7)}


def change(_member, verb, argument, *_flags, at):
    index = phase.index if verb == "add" else int(argument, 16) - 1
    return port(at) == "healthy" and phase.act(verb, index=index)


def take_lock(holder, at):
    require_port(at, "healthy")
    return phase.act("lock", holder=holder)


def release_lock(holder, at):
    return port(at) == "healthy" and phase.act("unlock", holder=holder)


def ask_stop_rule(cluster, stop):
    """Tells the simulation when the rule is asked, because the promise refers to that moment."""
    phase.act("ask", index=index_of(stop.peer_url))
    return may_stop(cluster, stop)


def sleep(_seconds):
    phase.elapsed += WAIT_S
    phase.act("wait")


def wait_until(_timeout_s, _what, condition, _progress=None):
    if or_default(condition, False):
        return True
    sleep(WAIT_S)
    return or_default(condition, False)


def restart_etcd():
    phase.act("stop")
    phase.act("start")
    return True


def put_file(path, _text):
    if path is paths.MEMBER_WAS_HERE and not phase.sees("hasServed"):
        phase.act("served")


def returns(value):
    return lambda *_, **__: value


SIMULATED = {
    "host.clock": {"sleep": sleep, "monotonic": lambda: phase.elapsed, "wait_until": wait_until},
    "host.systemd": {
        "etcd_state": lambda: {"stopped": "inactive", "ready": "active"}.get(phase.sees("unit"), "activating"),
        "is_awaiting_restart": lambda: phase.sees("unit") == "crashing",
        "is_defragmenting": lambda: phase.sees("isDefragmenting"),
        "start_etcd": lambda: phase.act("start"),
        "restart_etcd": restart_etcd,
    },
    "host.files": {"has_wal": lambda: phase.sees("hasData"), "put_file": put_file, "free_mib": returns(10_000)},
    "host.config": {
        "is_in_place": lambda _: phase.sees("isInPlace"),
        "was_started_with": lambda _: phase.sees("wasStartedWith"),
        "apply_declared": lambda _: phase.sees("isInPlace") or phase.act("configure"),
        "grant_permit": lambda *_: phase.act("permit"),
    },
    "host.paths": {
        "UNIT": SimpleNamespace(exists=lambda: phase.sees("hasUnit")),
        "MEMBER_WAS_HERE": SimpleNamespace(
            exists=lambda: phase.sees("hasServed"), read_text=lambda: "3.5.33", touch=returns(None)
        ),
    },
    "cluster.etcd": {
        "accepts_tcp": lambda url: port(url) != "closed",
        "is_healthy": lambda url=LOCAL: port(url) == "healthy",
        "ask_all": lambda question, urls: {url: question(url) for url in urls},
        "ask_both": lambda first, second: (first(), second()),
        "members": members,
        "status": status,
        "alarms": alarms,
        "change": change,
        "running_version": returns(""),
    },
    "cluster.connections": {"active_peers": active_peers},
    "host.data_presence": {"has_data": lambda: phase.sees("hasData")},
    "cluster.stop_lock": {"take": take_lock, "release": release_lock},
    "cluster.stop_rule": {"may_stop": ask_stop_rule},
    "cluster.join": {"archive_data": lambda: phase.act("archive")},
    # A refusal logs its reasons, each with its advice.
    "host.log": {"log_output": lambda text: print(text, end="")},
    "host.client_port": {"closed_client_port": nullcontext},
}

# Certificates, quotas, versions, leadership, backups, cluster IDs and logs are not simulated. These functions do
# nothing, and find no problem.
LEFT_OUT = {
    "backups.backup": "schedule_backups",
    "backups.first_backup": "make_first_backup",
    "backups.restore_records": "record_restore_from refuse_during_restore",
    "cluster.blockers": "log_health_of_others",
    "cluster.certificates": "certificate_blockers replace_unusable_certificate",
    "cluster.disk_space": "disk_space_blockers",
    "cluster.downgrade": "end_unwanted_downgrade",
    "cluster.exit_reasons": "exited_as_removed exited_on_unreadable_data",
    "cluster.handover": "hand_over",
    "cluster.lag": "advance_log",
    "cluster.minor_upgrade": "changes_minor watch",
    "cluster.quota": "clear_nospace_alarm quota_blockers raises_quota",
    "cluster.removed_member": "refuse_data_of_other_cluster",
    "cluster.snapshot": "save_snapshot",
    "cluster.undo_upgrade": "has_to_undo_upgrade",
    "cluster.versions": "version_blockers",
    "host.client_port": "open_client_port",
    "host.config": "require_declared",
    "host.disk": "require_data_disk",
    "host.files": "clear sync take_lock",
    "host.log": "log",
    "host.systemd": "reset_failed_etcd show_journal",
    "host.warn": "warn",
    "phases.bootstrap": "refuse_new_minor stage_certificates",
}


def replace_everywhere(module, name, replacement):
    """The program's modules import functions by name, so each has a reference of its own."""
    original = getattr(import_module(module), name)
    for each in list(sys.modules.values()):
        if str(getattr(each, "__file__", "")).startswith(str(REMOTE)) and vars(each).get(name) is original:
            setattr(each, name, replacement)


def not_simulated(what, *_, **__):
    raise NotImplementedError(f"{what} is not simulated: add its caller to SIMULATED or LEFT_OUT in {__file__}")


def replace_machine():
    for module, names in LEFT_OUT.items():
        for name in names.split():
            replace_everywhere(module, name, returns(""))
    for module, replacements in SIMULATED.items():
        for name, replacement in replacements.items():
            replace_everywhere(module, name, replacement)
    replace_everywhere("cluster.certificates", "serves_declared_leaf", returns(True))
    LiveMember.usage = returns(Usage(size=1, in_use=1))
    LiveMember.defragment_offline = lambda _: restart_etcd()
    subprocess.Popen = socket.create_connection = not_simulated


def next_action(name, document, views):
    kind, _ = main.ENTRY_POINTS[name]
    # The fields that the simulation leaves out are empty.
    document = {**{field.name: field.type() for field in fields(kind)}, **document}
    stdout = io.StringIO()
    try:
        with redirect_stdout(stdout):
            phase.start(int(document["name"][-1]), views)
            main.run_entry_point(name, json.dumps(document))
    except NextAction:
        return phase.next_action
    except (Refusal, Unknown) as error:
        return {"kind": "exit", "error": f"{stdout.getvalue()}{main.refusal_for(error)}"}
    output = stdout.getvalue()
    return {"kind": "exit", "answer": json.loads(output) if output.startswith("{") else {}}


if __name__ == "__main__":
    replace_machine()
    requests, sys.stdin = sys.stdin, io.StringIO()
    for line in requests:
        action = next_action(*json.loads(line))
        print(json.dumps({"action": action, "read": list(phase.read)}), flush=True)
