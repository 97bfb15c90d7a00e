"""The network paths between members: whether a new connection gets through, and which peers etcd is connected to."""

import re
import socket
from typing import Optional

from answers import OpenPorts
from cluster.etcd import accepts_tcp, ask_all, get, metrics
from errors import Unanswered
from inputs import Declared
from urls import client_url

PROBE_TIMEOUT_S = 3
ACTIVE_PEER = re.compile(r'^etcd_network_active_peers\{[^}]*\bRemote="([0-9a-f]{1,16})"[^}]*\} ([0-9])', re.M)


def can_connect(url: str) -> Optional[bool]:
    """Returns None if the port is open but the request fails, for which a busy member or a certificate may be to blame."""
    try:
        # A real request comes first, because etcd 3.4 logs a warning for each bare TCP connection.
        get(f"{url}/version", "--http1.1", "--max-time", str(PROBE_TIMEOUT_S))
        return True
    except Unanswered:
        return None if accepts_tcp(url) else False


def probe_others(declared: Declared) -> dict[str, OpenPorts]:
    """Opens new connections, because a stateful firewall keeps etcd's existing ones alive until a member restarts."""
    others = {name: url for name, url in declared.peer_urls.items() if name != declared.name}
    results = ask_all(can_connect, [*declared.others, *others.values()])
    return {name: {"client": results[client_url(url)], "peer": results[url]} for name, url in others.items()}


def drops_connections(url: str) -> bool:
    """A controller whose etcd is stopped refuses a connection at once, unless a firewall or a route drops it."""
    host, _, port = url.rpartition("//")[2].rpartition(":")
    try:
        socket.create_connection((host, int(port)), timeout=1).close()
        return False
    except OSError as error:
        return not isinstance(error, ConnectionRefusedError)


def active_peers(at: str) -> dict[int, bool]:
    """Whether this member counts each peer as connected, by ID. One that it has not reached since its start is missing."""
    return {int(peer, 16): gauge != "0" for peer, gauge in ACTIVE_PEER.findall(metrics(at))}
