"""
Reports the hashes of the members' data for `verify`. One controller asks all members, because a login for each would
leave more time for a compaction between two hashes.
"""

import answers
from cluster.consistency import hash_members
from inputs import HashData
from urls import client_url


def report_hashes(question: HashData) -> answers.Hashes:
    hashes, failures = hash_members({name: client_url(question.peer_urls[name]) for name in question.of.split(",")})
    return {"hashes": hashes, "failures": failures}
