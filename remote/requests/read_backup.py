"""Runs etcdctl on a temporary copy of a backup. client/backupReader.ts is the other end."""

import os
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import IO

from backups.temporary_copy import obstacle_to_reading, temporary_copy
from cluster.etcd import LOCAL, VERSION
from cluster.quota import MIB
from cluster.versions import minor_of, patch_of, series_of
from errors import Refusal
from host import clock
from host.paths import ETC, RELEASES
from host.sandbox import Sandbox, be_killed_first
from inputs import ReadBackup

# etcdctl's input arrives on this file descriptor, because stdin has delivered this program.
INPUT_FD = 3
# If the operator's machine vanishes, sshd may not notice for hours, and the copy must not stay that long.
TIME_LIMIT_S = 3600
POLL_S = 0.05
CA, CERTIFICATE, KEY = "ca.pem", "kubernetes.pem", "kubernetes-key.pem"
LOG = "etcd.log"
OTHER_CONTROLLER = "choose another controller with --on"
# What Go's runtime prints before its stack traces when it reaches the sandbox's limit.
OUT_OF_MEMORY = re.compile(rb"^(fatal error|runtime\S*): .*(out of memory|cannot allocate|pthread_create)", re.M)

# In the sandbox's network, LOCAL is the copy. With authentication on, etcd takes the user from the client's certificate.
ETCD_FLAGS = (
    f"--listen-client-urls={LOCAL}",
    f"--advertise-client-urls={LOCAL}",
    "--listen-peer-urls=http://127.0.0.1:2380",
    f"--trusted-ca-file={CA}",
    f"--cert-file={CERTIFICATE}",
    f"--key-file={KEY}",
    "--client-cert-auth",
    "--quota-backend-bytes=-1",
    "--logger=zap",
    "--log-level=error",
)
# The default timeouts are too short for a throttled server. The user's own come later, and override these.
ETCDCTL_FLAGS = (
    f"--endpoints={LOCAL}",
    f"--cacert={CA}",
    f"--cert={CERTIFICATE}",
    f"--key={KEY}",
    "--dial-timeout=30s",
    "--command-timeout=10m",
)


def read_backup(given: ReadBackup) -> None:
    """Exits with etcdctl's exit code."""
    request = replace(given, version=release_for(given.version))
    obstacle = obstacle_to_reading(request) if (ETC / KEY).exists() else "it has no certificates yet"
    if obstacle:
        raise Refusal("BACKUP_NOT_READ", f"this controller cannot read backups, because {obstacle}", OTHER_CONTROLLER)
    be_killed_first()
    try:
        with temporary_copy(request, "a copy of the backup", is_throttled=True) as (data, _):
            sys.exit(run_etcdctl(request, data))
    except Refusal as refusal:
        if refusal.code == "BACKUP_DAMAGED":
            raise Refusal(refusal.code, refusal.what, "choose another backup") from refusal
        raise


def release_for(written_by: str) -> str:
    """Upgrades leave the earlier releases installed. The one that is closest to the backup's, and not older, is the safest."""
    installed = [path.name[1:] for path in RELEASES.glob("v*") if VERSION.fullmatch(path.name[1:])]
    able = [version for version in installed if minor_of(version) >= minor_of(written_by)]
    if not able:
        what = f"the backup is from etcd {written_by}, and this controller has no release of {series_of(written_by)} or later"
        raise Refusal("BACKUP_NOT_READ", what, f"{OTHER_CONTROLLER}, or restore the backup to another stack")
    return min(able, key=lambda version: (minor_of(version), -patch_of(version)))


def run_etcdctl(request: ReadBackup, data: Path) -> int:
    """etcdctl is in the sandbox too, because `defrag --data-dir` writes to files, and `lock` and `watch` run commands."""
    release, deadline = RELEASES / f"v{request.version}", clock.monotonic() + TIME_LIMIT_S
    for name in (CA, CERTIFICATE, KEY):
        shutil.copyfile(ETC / name, data.parent / name)
    log = (data.parent / LOG).open("wb")
    sandbox = Sandbox(data.parent)
    server = [f"{release}/etcd", f"--data-dir={data}", *ETCD_FLAGS]
    # etcd reports that it is ready as it would to systemd. On Arm, 3.4 starts only with the second variable.
    variables = {"NOTIFY_SOCKET": "@ready", "ETCD_UNSUPPORTED_ARCH": "arm64"}
    client = [f"{release}/etcdctl", *ETCDCTL_FLAGS, *request.words]
    errors, shown = tempfile.TemporaryFile(dir=data.parent), 0
    with log, errors, socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as ready:
        ready.bind("\0ready")
        with sandbox.running(server, variables, subprocess.DEVNULL, log.fileno(), log.fileno()) as etcd:
            while not select.select([ready], [], [], POLL_S)[0]:
                require_serving(etcd, sandbox, deadline)
            print(request.readyLine, end="", flush=True)
            with sandbox.running(client, {}, INPUT_FD, None, errors.fileno()) as etcdctl:
                while etcdctl.poll() is None:
                    shown = show_errors(errors, shown)
                    require_serving(etcd, sandbox, deadline)
                    clock.sleep(POLL_S)
            errors.seek(shown)
            error_output = errors.read()
            if etcdctl.returncode != 0:
                require_enough_memory("etcdctl", etcdctl.returncode, error_output, sandbox)
                # etcdctl notices a crash while etcd is still writing its stack traces.
                with suppress(subprocess.TimeoutExpired):
                    etcd.wait(10 * POLL_S)
                require_serving(etcd, sandbox, deadline)
    sys.stderr.buffer.write(error_output)
    sys.stderr.flush()
    return etcdctl.returncode if etcdctl.returncode >= 0 else 128 - etcdctl.returncode


def show_errors(errors: IO[bytes], shown: int) -> int:
    """
    Copies the complete lines that etcdctl has written to its stderr since the offset `shown`, and returns the new offset.
    It stops where etcdctl runs out of memory, so that a message can replace Go's stack traces.
    """
    # etcdctl shares the file's position, so this must not move it.
    text = os.pread(errors.fileno(), MIB, shown)
    crash = OUT_OF_MEMORY.search(text)
    end = crash.start() if crash else text.rfind(b"\n") + 1
    sys.stderr.buffer.write(text[:end])
    sys.stderr.flush()
    return shown + end


def require_serving(etcd: "subprocess.Popen[bytes]", sandbox: Sandbox, deadline: float) -> None:
    """etcdctl would keep retrying if the copy's etcd has exited."""
    if clock.monotonic() > deadline:
        raise Refusal("BACKUP_NOT_READ", f"the copy was removed, because it is kept for only {TIME_LIMIT_S} s")
    if etcd.poll() is None:
        return
    log = (sandbox.directory / LOG).read_bytes()
    require_enough_memory("the copy of etcd", etcd.returncode, log, sandbox)
    output = log.decode(errors="replace")
    lines = output.splitlines()
    reason = next((line for line in lines if line.startswith(("panic", '{"level":"fatal', '{"level":"panic'))), "")
    raise Refusal("BACKUP_NOT_READ", f"the copy of etcd exited with code {etcd.returncode}: {reason or output[-500:]}")


def require_enough_memory(program: str, exit_code: int, errors: bytes, sandbox: Sandbox) -> None:
    """Both programs hold a whole answer in memory, so either of them can reach its limit first."""
    if exit_code == -signal.SIGKILL or OUT_OF_MEMORY.search(errors):
        what = f"{program} ran out of memory or was killed. It may use {sandbox.memory_limit_bytes // MIB} MiB, so that the member keeps enough"
        raise Refusal("BACKUP_NOT_READ", what, f"Ask for fewer keys, or {OTHER_CONTROLLER}")
