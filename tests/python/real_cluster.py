"""Three real etcd processes on loopback ports, from the lab's mirror. test_fake_cluster.py compares the fake with them."""

import json
import os
import shutil
import socket
import subprocess
import tarfile
import time
from contextlib import ExitStack
from pathlib import Path

import pki
import pytest

USER_CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache"))
MIRROR = Path(os.environ.get("ETCD_LAB_CACHE", USER_CACHE / "etcd-on-gce")) / "mirror"


def free_ports(count):
    with ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(count)]
        return [each.getsockname()[1] for each in sockets]


class RealCluster:
    """Has the same methods as `FakeDriver` in test_fake_cluster.py. There are addresses for a fourth member."""

    def __init__(self, version, directory):
        tarball = next(MIRROR.glob(f"v{version}/etcd-*.tar.gz"), None)
        if not tarball:
            pytest.skip(f"etcd {version} is not in {MIRROR}; run 'lab/toolchain/steps/etcd.sh make {version}'")
        if not shutil.which("curl"):
            pytest.skip("it needs curl (on Debian or Ubuntu: sudo apt-get install curl)")
        self.directory, self.processes = directory, {}
        with tarfile.open(tarball) as archive:
            for entry in archive:
                if Path(entry.name).name in ("etcd", "etcdctl"):
                    (directory / Path(entry.name).name).write_bytes(archive.extractfile(entry).read())
                    (directory / Path(entry.name).name).chmod(0o755)
        for name, text in pki.issue().files().items():
            (directory / name).write_text(text)
        urls = [f"https://127.0.0.1:{port}" for port in free_ports(8)]
        self.client_urls, self.peer_urls = urls[:4], urls[4:]

    def start(self, index, size=3):
        tls = ["cert-file=kubernetes.pem", "key-file=kubernetes-key.pem", "trusted-ca-file=ca.pem", "client-cert-auth"]
        members = ",".join(f"controller-{each}={url}" for each, url in enumerate(self.peer_urls[:size]))
        flags = [f"name=controller-{index}", f"initial-cluster={members}", *tls, *(f"peer-{flag}" for flag in tls)]
        flags += [f"{flag}-client-urls={self.client_urls[index]}" for flag in ("listen", "advertise")]
        flags += [f"{flag}-peer-urls={self.peer_urls[index]}" for flag in ("listen", "initial-advertise")]
        flags.append(f"initial-cluster-state={'new' if size == 3 else 'existing'}")
        with open(self.directory / f"{index}.log", "a") as log:
            command = ["./etcd", *(f"--{flag}" for flag in flags)]
            self.processes[index] = subprocess.Popen(command, cwd=self.directory, stdout=log, stderr=log)

    def stop(self, index):
        process = self.processes.pop(index)
        process.kill()
        process.wait()

    def close(self):
        for index in list(self.processes):
            self.stop(index)

    def pause(self):
        time.sleep(0.3)

    def raise_alarm(self, kind, member_id):
        body = json.dumps({"action": "ACTIVATE", "memberID": str(member_id), "alarm": kind})
        tls = "--cacert ca.pem --cert kubernetes.pem --key kubernetes-key.pem".split()
        url = f"{self.client_urls[0]}/v3/maintenance/alarm"
        status, _, error = pki.run_real(["curl", "-fsS", *tls, "--data", body, url], cwd=self.directory)
        assert status == 0, error

    def enable_authentication(self, etcdctl):
        """The certificate's user is root."""
        for user in ("root", "kubernetes"):
            etcdctl("user", "add", f"{user}:secret")
        etcdctl("role", "add", "root")
        for user in ("root", "kubernetes"):
            etcdctl("user", "grant-role", user, "root")
        etcdctl("auth", "enable")

    def revoke_permissions(self, etcdctl):
        etcdctl("user", "revoke-role", "kubernetes", "root")
