"""The steps of the `defrag` command."""

import answers
from cluster.defrag import defragment
from cluster.etcd import LOCAL, command
from cluster.live_cluster import LiveCluster
from cluster.live_member import LiveMember, own_status
from cluster.quota import clear_nospace_alarm, full_members
from cluster.stop_rule import Stop
from errors import Refusal
from host.process import run
from inputs import Declared, Defrag
from requests.rollout import as_answer

COMPACT_TIMEOUT_S = 600


def compact(_: Declared) -> None:
    """`--physical` waits until the old revisions are deleted. Otherwise the defragmentation would copy them."""
    call = [*command(LOCAL, limit=f"{COMPACT_TIMEOUT_S}s"), "compact", "--physical", str(own_status().revision)]
    exit_code, output = run(*call, timeout_s=COMPACT_TIMEOUT_S + 10, errors=True)
    if exit_code != 0 and "required revision has been compacted" not in output:
        raise Refusal("COMMAND_FAILED", f"the compaction failed: {output.strip()[-300:]}")


def defrag(declared: Defrag) -> answers.Verdict:
    stop = Stop(declared.own_peer_url, declared.holder, relieves_nospace=True, is_maintenance=True)
    return as_answer(defragment(LiveCluster(declared), LiveMember(declared), stop))


def clear_nospace(declared: Declared) -> answers.FullMembers:
    """Leaves the alarm raised if any member is still full, and names those members."""
    full = full_members(declared)
    if not full:
        clear_nospace_alarm(declared)
    return {"fullMembers": full}
