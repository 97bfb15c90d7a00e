"""
Whatever another machine says is only data: docs/develop/untrusted-values.md. tests/unit/untrusted.test.ts has the values
that cross into the TypeScript code.
"""

import json
import re

import inputs
import pytest
from cluster import blockers, etcd
from errors import Refusal, Unknown
from fake_cluster import initial_cluster, peer_url
from host import config, paths, systemd
from host.log import log_output

COMMAND = "touch /tmp/pwned"
VALUES = {
    "carriage returns": f"controller-1\rBASH_ENV=$({COMMAND})\rZ",
    "line breaks": f"controller-1\nBASH_ENV=$({COMMAND})\n=== ca.pem\nend\tok\nhealth\thealthy",
    "commas": "controller-1, https://10.240.0.99:2380, https://10.240.0.99:2379, false",
    "a command": f"$({COMMAND})`{COMMAND}`",
    "an index that runs a command": f"a[$({COMMAND})]",
    "workflow commands": "::add-mask::x\n  ::stop-commands::y\n##[add-mask]z",
    "1 MiB": "x" * (1 << 20),
    "nothing": "",
}
DECLARED = inputs.Declared("controller-0", "3.4.10", initial_cluster(1))


def member_fields(name, client_url):
    fields = {"ID": 31, "Name": name, "PeerURL": peer_url(1), "ClientURL": client_url, "IsLearner": False}
    return "".join(f'"{name}" : {json.dumps(value)}\n' for name, value in fields.items())


def grant_permit(value):
    config.grant_permit("existing", value)
    return paths.PERMIT.read_text()


# What the programs print for a value, how the code reads it, and a pattern for the result.
CROSSINGS = {
    "a member's name": (
        lambda value: member_fields(value, value),
        lambda _: etcd.members()[0],
        rf"1f, (started, not-plain|unstarted, ), {peer_url(1)}, https://not-plain:1, false$",
    ),
    "the member list": (str, lambda _: etcd.members(), "refused: "),
    "whether a member waits for a founder": (
        str,
        lambda _: etcd.is_listed_as_unstarted_founder(peer_url(0), peer_url(1)),
        "refused: ",
    ),
    "the initial cluster": (str, grant_permit, "refused: MEMBER_LIST_INVALID: "),
    "an index or an ID": ('"RaftIndex" : {}'.format, lambda _: etcd.status()["RaftIndex"], "refused: "),
    "a version": (
        '{{"storage":"3.08.1","etcdserver":"{}"}}'.format,
        lambda _: list(etcd.versions()),
        r"(\['', '', ''\]|refused: .*)$",
    ),
    "alarms": (
        str,
        lambda _: blockers.refuse_on(DECLARED, blockers.alarm_blockers_except_nospace(DECLARED)),
        r"(  - (ALARM_RAISED|NO_QUORUM): .{1,700}\nrefused: .*|None)$",
    ),
    "what etcdctl says of a change": (str, lambda _: etcd.change("member", "add"), r"(.{1,66000}\n)*(True|False)$"),
    "etcd's journal": (str, lambda _: systemd.show_journal(), r"(.{0,400}\n)*None$"),
    "the VM's address": (str, lambda _: config.apply_declared(DECLARED), "refused: (WRONG_VM|NO_METADATA): .*$"),
}


def read(node, output, reader, value=""):
    """Returns what is logged, and what the reader returns, while every program prints `output`."""
    node.before_call("", lambda: (0, output, ""))
    with node.running("test", "") as (stdout, stderr):
        try:
            print(reader(value))
        except (Refusal, Unknown) as error:
            log_output(f"refused: {error}".replace("\n", " | "))
    return (stderr.getvalue() + stdout.getvalue()).rstrip()


@pytest.mark.parametrize("crossing", CROSSINGS)
def test_a_hostile_value_is_refused_or_made_harmless(node, crossing):
    printed, reader, pattern = CROSSINGS[crossing]
    for kind, value in VALUES.items():
        text = read(node, printed(value), reader, value)
        assert re.match(pattern, text), kind
        assert len(text) < 70_000, kind
        # Nothing that a terminal or GitHub's runner would obey.
        assert not re.search(r"[^\n\t -~]|^\s*::|##\[", text, re.M), kind
        assert not any(COMMAND in call for call in node.calls), kind


def test_ordinary_values_pass(node):
    member = read(node, member_fields("controller-1", "https://10.240.0.11:2379"), lambda _: etcd.members()[0])
    assert member == f"1f, started, controller-1, {peer_url(1)}, https://10.240.0.11:2379, false"
    index = read(node, '"RaftIndex" : 17237436991929494444\n', lambda _: etcd.status()["RaftIndex"])
    assert index == "17237436991929494444"
    assert read(node, '{"etcdserver":"3.5.33"}', lambda _: etcd.versions().server) == "3.5.33"
    permit = read(node, "", grant_permit, initial_cluster(2))
    assert permit == f"INITIAL_CLUSTER_STATE=existing\nINITIAL_CLUSTER={initial_cluster(2)}"
