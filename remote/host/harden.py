"""Restricts access to the metadata server and to sshd."""

from errors import Refusal
from host.files import put_file
from host.paths import SSHD_SETTINGS, UNITS
from host.process import output_of, succeeds
from host.warn import warn

METADATA_UNIT = "etcd-node-metadata.service"
METADATA_ADDRESS = "169.254.169.254"

# Matches TCP by number, because an image may lack /etc/protocols. The range covers HTTPS as well as port 80: the server
# accepts a client key that Google's guest agent makes world-readable. DNS (also over TCP) and time use lower ports of
# the same address. The kernel rejects a range that ends at 65535.
METADATA_RULE = f"to {METADATA_ADDRESS} ipproto 6 dport 80-65534"
# The action of each routing rule in the unit, by priority. The first lets root through, and the second stops all others.
METADATA_ACTIONS = {"90": "lookup main", "91": "prohibit"}

# Leaves TCP forwarding as the image configures it, because a controller may serve as the bastion.
SSHD_TEXT = (
    "PasswordAuthentication no\nKbdInteractiveAuthentication no\nPermitRootLogin no\n"
    "X11Forwarding no\nAllowAgentForwarding no\nPermitTunnel no\n"
)


def put_metadata_unit() -> bool:
    """
    Writes the unit that closes the metadata server to pods and to every user but root, and returns whether it changed.
    The server hands out the token of the VM's service account. The unit uses routing rules, which every image
    supports. Without `protocol kernel`, systemd-networkd would delete them when it starts.
    """
    return put_file(
        UNITS / METADATA_UNIT,
        f"""[Unit]
Description=Metadata server for root alone
DefaultDependencies=no
ConditionCapability=CAP_NET_ADMIN
Wants=network-pre.target
Before=network-pre.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStartPre=-/bin/ip rule del pref 91
ExecStartPre=-/bin/ip rule del pref 90
ExecStart=/bin/ip rule add pref 90 {METADATA_RULE} iif lo uidrange 0-0 lookup main protocol kernel
ExecStart=/bin/ip rule add pref 91 {METADATA_RULE} prohibit protocol kernel
[Install]
WantedBy=multi-user.target
""",
    )


def missing_metadata_rules() -> list[str]:
    """Returns their priorities. It asks the kernel, because the unit stays active if somebody deletes its rules."""

    def exists(priority: str, action: str) -> bool:
        rules = output_of("ip", "rule", "show", "pref", priority).splitlines()
        return any(f"to {METADATA_ADDRESS} " in rule and action in rule for rule in rules)

    return [priority for priority, action in METADATA_ACTIONS.items() if not exists(priority, action)]


def close_metadata(name: str, has_changed: bool) -> None:
    """Expects that systemd has already loaded the unit."""
    if not has_changed and not missing_metadata_rules():
        return
    if not succeeds("systemctl", "restart", METADATA_UNIT):
        what = f"access to the metadata server could not be restricted to root; see 'journalctl -u {METADATA_UNIT}' on {name}"
        raise Refusal("METADATA_OPEN", what)
    # This only happens in a container without CAP_NET_ADMIN.
    if missing_metadata_rules():
        warn("the metadata server stays open to every process: this host is not allowed to add routing rules")


def harden_sshd(name: str) -> None:
    # The unit's name depends on the image.
    if put_file(SSHD_SETTINGS, SSHD_TEXT) and not any(
        succeeds("systemctl", "reload", unit) for unit in ("ssh.service", "sshd.service")
    ):
        # Otherwise the next run would assume that sshd has loaded them.
        SSHD_SETTINGS.unlink()
        what = f"sshd did not accept its new settings; see 'journalctl -u ssh -u sshd' on {name}"
        raise Refusal("SSHD_REFUSED", what)
