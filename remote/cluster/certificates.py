"""
Decides whether the declared certificates can be put in place now.

A CA is rotated in three steps: trust both, sign with the new one, trust only the new one. A step is safe only once
every member has completed the previous one, including the process that still runs on this controller.
"""

import re
import ssl
from pathlib import Path
from typing import Optional

from cluster.blockers import Blockers, self_is_healthy
from cluster.etcd import accepts_tcp, ask_all, client_error
from errors import Refusal
from host import clock
from host.clock import wait_until
from host.config import activate_declared_pki
from host.log import log
from host.openssl import certificates_in, has_expired, is_issued_by, is_valid_now, served_certificate, validity_period
from host.openssl import verification_error
from host.paths import BIN, CURRENT_PKI, DECLARED_PKI
from host.systemd import is_down, restart_etcd_without_waiting
from host.warn import warn
from inputs import Declared

# Certificates are dated by the machine that runs Pulumi, and this node's clock may be a few seconds behind it.
CLOCK_TIMEOUT_S = 60


def serves_declared_leaf(declared: Declared) -> bool:
    served = ask_all(served_certificate, [f"{declared.ip}:2379", f"{declared.ip}:2380"])
    leaves = [*served.values(), *certificates_in((DECLARED_PKI / "kubernetes.pem").read_text())[:1]]
    return all(leaves) and len({ssl.PEM_cert_to_DER_cert(leaf) for leaf in leaves}) == 1


def ca_changes() -> bool:
    """True if the declared certificates have another CA bundle, or are signed by another CA."""
    if not (CURRENT_PKI / "ca.pem").exists() or CURRENT_PKI.samefile(DECLARED_PKI):
        return False
    bundle = (DECLARED_PKI / "ca.pem").read_text()
    leaves = [(pki / "kubernetes.pem").read_text() for pki in (CURRENT_PKI, DECLARED_PKI)]
    has_one_signer = any(all(is_issued_by(ca, leaf) for leaf in leaves) for ca in certificates_in(bundle))
    return not has_one_signer or (CURRENT_PKI / "ca.pem").read_text() != bundle


def certificate_blockers(declared: Declared) -> Blockers:
    if not ca_changes():
        return
    endpoints = declared.endpoints
    if not self_is_healthy():
        # The installed certificates may be what has broken this member, so a rollback cannot wait for its answer.
        yield from installed_certificate_blockers(declared.name)
        endpoints = declared.others
    yield from filter(None, ask_all(certificate_blocker_at, endpoints).values())


def installed_certificate_blockers(name: str) -> Blockers:
    """Checks this member's files instead of its process. In a cluster of one, nothing else prevents a skipped step."""
    if not trusts(DECLARED_PKI, certificate_of=CURRENT_PKI):
        yield missing_ca_refusal(name)
    elif not trusts(CURRENT_PKI, certificate_of=DECLARED_PKI):
        yield untrusted_ca_refusal(name, "it is not in the installed ca.pem")


def trusts(pki: Path, certificate_of: Path) -> bool:
    return is_issued_by((pki / "ca.pem").read_text(), (certificate_of / "kubernetes.pem").read_text())


def certificate_blocker_at(endpoint: str) -> Optional[Refusal]:
    served = served_certificate(endpoint, CURRENT_PKI) if accepts_tcp(endpoint) else ""
    if served and not is_issued_by((DECLARED_PKI / "ca.pem").read_text(), served):
        return missing_ca_refusal(endpoint)
    error = client_error(endpoint, DECLARED_PKI) if served else ""
    if served and not error:
        return None
    if served and not client_error(endpoint, CURRENT_PKI):
        return untrusted_ca_refusal(endpoint, f"etcdctl says: {error}")
    return Refusal(
        "MEMBER_UNHEALTHY",
        f"{endpoint} does not answer, so it is unknown which CAs it trusts",
        "bring it back before the CA changes",
    )


def untrusted_ca_refusal(member: str, evidence: str) -> Refusal:
    return Refusal(
        "CA_NOT_TRUSTED",
        f"{member} does not trust the CA that signs the new certificate ({evidence})",
        "revert caActive, add the new CA to caTrusted, run 'pulumi up', and then set caActive. If you have done that, etcd cannot use this CA: docs/operate/certificates.md",
    )


def missing_ca_refusal(member: str) -> Refusal:
    """
    In a rotation, this member already trusts the CA that signs its new certificate. If it does not, the CA was swapped
    in one step. The plan refuses settings that do that, so Pulumi has lost the CA's key and generated another.
    """
    if trusts(CURRENT_PKI, certificate_of=DECLARED_PKI):
        return Refusal(
            "CA_STILL_USED",
            f"{member} still uses a certificate from the CA that is being removed from caTrusted",
            "put that CA back into caTrusted until every member has a certificate signed by caActive",
        )
    return Refusal(
        "CA_STILL_USED",
        f"the CA that signed the certificate of {member} is gone from the stack, and the members do not trust the new one",
        "Go back to an older state that has the CA, or move to the new CA with 'restore controller-N': docs/operate/certificates.md#if-the-ca-is-lost",
    )


def wait_for_validity(pki: Path) -> None:
    if "not yet valid" in verification_error(pki):
        log(f"the certificates are not valid yet by this controller's clock: waiting up to {CLOCK_TIMEOUT_S} s")
        wait_until(
            CLOCK_TIMEOUT_S, "the certificates are valid", lambda: "not yet valid" not in verification_error(pki)
        )
    if found := verification_error(pki):
        if not re.search("not yet valid|has expired", found):
            what = f"openssl rejects the certificate: {found}"
            raise Refusal(
                "CERTIFICATE_NOT_VALID", what, "If you supplied the CA, check it: docs/operate/certificates.md"
            )
        since, until = map(date, validity_period(pki))
        what = f"openssl rejects the certificate: {found}. The certificate chain is valid from {since} until {until}, and this controller's clock says {date(clock.now())}"
        # A certificate keeps the dates that a wrong clock has given it.
        fix = "If this controller's clock is wrong, correct it. If not, check the clock of the machine that runs 'pulumi up', correct it if needed, and then renew the certificate: docs/operate/certificates.md#one-certificate-or-a-new-key"
        raise Refusal("CERTIFICATE_NOT_VALID", what, fix)


def date(seconds: float) -> str:
    return clock.format_utc("%a %b %d %H:%M:%S UTC %Y", seconds)


def replace_unusable_certificate() -> None:
    """
    Replaces an expired or untrusted certificate during `bootstrap`. Such a member cannot talk to the others, so
    `converge` would wait for it forever. A changed CA bundle is left to `converge`, which checks the other members
    first.
    """
    if not (CURRENT_PKI / "kubernetes.pem").exists() or is_valid_now(CURRENT_PKI):
        return
    if (CURRENT_PKI / "ca.pem").read_text() == (DECLARED_PKI / "ca.pem").read_text():
        log("the installed certificate is untrusted or has expired; switching etcd to the declared one")
        activate_declared_pki()
    elif all(map(has_expired, certificates_in((CURRENT_PKI / "ca.pem").read_text()))):
        # No member can talk to its peers or to a client, so all members restart at once.
        warn(
            "every installed CA has expired, so the members trust no one: restarting etcd with the declared certificates"
        )
        activate_declared_pki()
        if (BIN / "etcd").exists() and not is_down():
            restart_etcd_without_waiting()
    else:
        what = "the installed certificate has expired, and cannot be renewed in the same run that changes the CAs"
        fix = "revert caTrusted and caActive, run 'pulumi up', then change them"
        raise Refusal("CERTIFICATE_NOT_VALID", what, fix)
