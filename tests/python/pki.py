"""Real certificates for the tests. Each is made once, and is valid for a period relative to the fake clock's start."""

import subprocess
import tempfile
import time
from functools import cache
from pathlib import Path
from typing import NamedTuple

# The tests replace `subprocess.Popen`.
POPEN = subprocess.Popen
START = int(time.time())
DAY = 86_400
VALID = (-DAY, DAY)
EXPIRED = (-2 * DAY, -DAY)

CONFIG = """
[ca]
default_ca = own
[own]
database = index
new_certs_dir = .
rand_serial = yes
default_md = sha256
policy = policy
[policy]
commonName = supplied
[authority]
basicConstraints = critical,CA:true
subjectKeyIdentifier = hash
[leaf]
authorityKeyIdentifier = keyid
subjectAltName = IP:127.0.0.1
"""

# The CA's generation and the validity period of each certificate, for the fake's TLS handshakes.
ISSUED = {}
# The private key of each certificate.
KEYS = {}


class Certificates(NamedTuple):
    ca: str
    cert: str
    key: str

    def files(self):
        return {"ca.pem": self.ca, "kubernetes.pem": self.cert, "kubernetes-key.pem": self.key}

    def on_stdin(self):
        return "".join(f"=== {name}\n{text}" for name, text in self.files().items())


def run_real(argv, stdin="", cwd=None):
    """Returns the exit code, stdout and stderr of a real program."""
    pipe = subprocess.PIPE
    with POPEN(argv, stdin=pipe, stdout=pipe, stderr=pipe, cwd=cwd, text=True) as process:
        stdout, stderr = process.communicate(stdin)
    return process.returncode, stdout, stderr


def openssl(*words, stdin="", cwd=None):
    status, stdout, stderr = run_real(["openssl", *words], stdin, cwd)
    assert status == 0, stderr
    return stdout


@cache
def key_of(name):
    return openssl("genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:prime256v1")


def sign(subject, key, generation, period, *flags):
    with tempfile.TemporaryDirectory() as work:
        files = {"config": CONFIG, "index": "", "key": key, "ca-key": key_of(generation)}
        if "-selfsign" not in flags:
            files["ca"] = ca(generation)
        for name, text in files.items():
            Path(work, name).write_text(text)
        openssl("req", "-new", "-key", "key", "-subj", subject, "-out", "request", cwd=work)
        since, until = (time.strftime("%y%m%d%H%M%SZ", time.gmtime(START + offset)) for offset in period)
        options = f"-batch -notext -config config -keyfile ca-key -in request -startdate {since} -enddate {until}"
        certificate = openssl("ca", *options.split(), *flags, cwd=work)
    ISSUED[certificate], KEYS[certificate] = (generation, period), key
    return certificate


def ca(generation=1, period=VALID):
    """All generations have the same name, like the program's own CAs."""
    return cached_ca(generation, period)


@cache
def cached_ca(generation, period):
    return sign("/CN=Kubernetes CA", key_of(generation), generation, period, "-selfsign", "-extensions", "authority")


@cache
def cached_leaf(name, generation, period):
    return sign("/CN=kubernetes", key_of(name), generation, period, "-cert", "ca", "-extensions", "leaf")


def issue(name="first", active=1, trusted=None, period=VALID):
    """Returns what `bootstrap` receives for these values of caActive and caTrusted. Each name has its own key."""
    bundle = "".join(ca(generation) for generation in trusted or [active])
    return Certificates(bundle, cached_leaf(name, active, period), key_of(name))


def trusts(bundle, certificate, now):
    def is_current(pem):
        since, until = ISSUED[pem][1]
        return since <= now - START <= until

    if certificate not in ISSUED or not is_current(certificate):
        return False
    return any(pem in bundle and ISSUED[pem][0] == ISSUED[certificate][0] and is_current(pem) for pem in ISSUED)
