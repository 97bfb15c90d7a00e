"""
Reports the hashes of the members' data for `verify`. One controller asks all members, because a login for each would
leave more time for a compaction between two hashes.
"""

import json

from cluster.consistency import hash_members
from inputs import HashData
from urls import client_url


def report_hashes(question: HashData) -> None:
    hashes, failures = hash_members({name: client_url(question.peer_urls[name]) for name in question.of.split(",")})
    print(json.dumps({"hashes": {name: each._asdict() for name, each in hashes.items()}, "failures": failures}))
