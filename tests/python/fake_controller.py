"""
Controllers that run the real phases in the test's own process. Their files are real, in a temporary directory. Their
programs (fake_programs.py), clock, network and file owners are fakes.
"""

import hashlib
import io
import json
import os
import shutil
import socket
import subprocess
import sys
import syslog
import tempfile
import time
from contextlib import ExitStack, contextmanager, redirect_stderr, redirect_stdout
from itertools import count
from pathlib import Path
from types import SimpleNamespace

import inputs
import main
import pki
import pytest
from alerts import report
from cluster import etcd as etcd_client
from fake_cluster import RAFT_INDEX, FakeCluster, initial_cluster, minor, peer_url, wal_of
from fake_etcdctl import server_at
from fake_monitoring import FakeMonitoring
from fake_programs import BLANK_DISK, DEVICE, PID, FakeProcess, Programs
from fake_storage import TOKEN, FakeStorage
from host import clock, config, files, harden, paths, storage
from host.systemd import variables
from phase_run import KILLED, Run
from phases import bootstrap

# The files of the controller that was used last. The others are kept beside it.
ROOT = paths.ETC.parent.parent
REMOTE = Path(main.__file__).parent
ETCD_ENV = "INITIAL_CLUSTER_TOKEN=etcd-cluster-0\nETCD_LOGGER=zap\n"
OTHER_ENV = f"{ETCD_ENV}ETCD_PRE_VOTE=true\n"
DISK = "/mnt/disks/etcd"
DATABASE = "/var/lib/etcd/member/snap/db"
WAL = "/var/lib/etcd/member/wal/0.wal"
SNAPSHOT_REQUEST = "/run/etcd-node/save-raft-snapshot"
PERMIT = "/var/lib/etcd-node/start-permit.env"


class Killed(BaseException):
    """The phase has been killed. No handler of the program catches this."""


class WriteGuard:
    """The tests may run as root, so a path that bypasses host/paths.py must not reach the real machine."""

    is_on = False

    def __call__(self, event, arguments):
        if not self.is_on or event not in ("open", "os.mkdir", "os.remove", "os.rename", "os.chmod", "shutil.rmtree"):
            return
        if event == "open" and not arguments[2] & (os.O_WRONLY | os.O_RDWR):
            return
        path = str(arguments[0])
        if path.startswith("/") and not path.startswith(str(ROOT.parent)) and "__pycache__" not in path:
            pytest.fail(f"{event} of {path}: add this path to remote/host/paths.py")


GUARD = WriteGuard()
sys.addaudithook(GUARD)


class InOrder(ExitStack):
    """Stands in for a thread pool, so that the order of calls is the same in every run."""

    def __init__(self, _workers):
        super().__init__()

    map = staticmethod(map)

    @staticmethod
    def submit(question):
        return SimpleNamespace(result=question)


class Stdout(io.StringIO):
    """Keeps what the program prints apart from the bytes that it writes to `sys.stdout.buffer`."""

    def __init__(self):
        super().__init__()
        self.buffer = io.BytesIO()


class Deployment:
    """
    A cluster and its controllers. A controller gets its files when a test first asks for it, at one of three stages:
    "fresh" (a new VM), "installed" (ready for `bootstrap`) or "running" (a member of the healthy cluster).
    """

    def __init__(self, monkeypatch, version, size, stage, certificates=None, env=ETCD_ENV):
        self.version, self.size, self.stage, self.env = version, size, stage, env
        self.certificates = certificates or pki.issue()
        self.cluster, self.storage = FakeCluster(), FakeStorage()
        self.monitoring = FakeMonitoring(self.cluster.clock)
        self.controllers, self.current = {}, None
        # Owners by inode. The files stay open, so that no other file gets the same inode.
        self.owners, self.open_files = {}, []
        if stage == "running":
            self.cluster.found(size, version, self.certificates)
        self.replace_system(monkeypatch.setattr)

    def replace_system(self, patch):
        fake_time = SimpleNamespace(strftime=time.strftime, gmtime=time.gmtime)
        for name in ("time", "monotonic", "sleep"):
            setattr(fake_time, name, getattr(self.cluster.clock, name))
        patch(clock, "time", fake_time)
        patch(subprocess, "Popen", lambda argv, **streams: FakeProcess(self.current, argv, **streams))
        # The program copies its environment for every command, and os.environ would decode each variable again.
        patch(os, "environ", dict(os.environ))
        patch(socket, "create_connection", self.connect)
        patch(socket, "gethostname", lambda: self.current.name)
        patch(storage, "HTTPSConnection", self.storage.connection)
        patch(report, "HTTPSConnection", self.monitoring.connection)
        patch(etcd_client, "ThreadPoolExecutor", InOrder)
        patch(shutil, "chown", self.chown)
        patch(shutil, "which", lambda tool: None if tool in self.current.missing_tools else tool)
        patch(files, "owner_of", lambda path: self.owners.get(path.stat().st_ino, "root:root"))
        patch(Path, "is_block_device", Path.exists)
        patch(files, "os", SimpleNamespace(**{**vars(os), "open": self.open, "fsync": self.fsync}))
        patch(syslog, "syslog", lambda _text: None)
        patch(tempfile, "tempdir", str(ROOT.parent))
        # The lock would be held until pytest exits. test_host.py tests it.
        patch(main, "take_lock", lambda: self.current.calls.append("take the lock"))

    def connect(self, address, timeout):
        if not server_at(self.current.etcd, f"https://{address[0]}:{address[1]}"):
            raise ConnectionRefusedError
        return io.BytesIO()

    def open(self, path, *arguments):
        self.last_opened = path
        return os.open(path, *arguments)

    def fsync(self, _handle):
        self.current.calls.append(f"fsync {self.last_opened}".replace(str(ROOT), ""))

    def chown(self, path, user, group):
        self.open_files.append(os.open(path, os.O_RDONLY))
        self.owners[os.stat(path).st_ino] = f"{user}:{group}"

    def controller(self, index):
        if index not in self.controllers:
            self.controllers[index] = Controller(self, index)
            self.controllers[index].create(self.stage if index < self.size else "installed")
        return self.controllers[index]

    def all(self):
        return [self.controller(index) for index in range(self.size)]

    def close(self):
        for handle in self.open_files:
            os.close(handle)
        for directory in ROOT.parent.glob("root*"):
            shutil.rmtree(directory)


class Controller:
    """A test sets the attributes and files, runs a phase, and checks the `Run` and the state that it left."""

    def __init__(self, deployment, index):
        self.deployment, self.cluster, self.storage = deployment, deployment.cluster, deployment.storage
        self.etcd, self.clock = self.cluster[index], self.cluster.clock
        self.name, self.ip = self.etcd.name, self.etcd.ip
        self.metadata = {"name": self.name, "ip": self.ip, "id": "100", "email": "etcd@p.iam.gserviceaccount.com"}
        self.metadata["project-id"] = "p"
        self.metadata["token"] = json.dumps({"access_token": TOKEN})
        self.set_scopes("logging.write", "devstorage.read_write")
        self.mirror, self.missing_tools, self.is_arm = {}, set(), False
        self.system_state = "running"
        self.is_mounted = True
        self.free_on_boot_disk = SimpleNamespace(mib=8000, inodes=1000)
        self.free_on_data_disk = SimpleNamespace(mib=10_000, inodes=1000)
        # The space and the inodes in use, as df prints them.
        self.boot_disk_use, self.data_disk_use = " 15%    6%", "  1%    1%"
        # What systemd has logged about its units, as the fields of journal entries.
        self.systemd_journal = []
        # etcd's journal has no times, so this marks the only one that is asked for: when its release was linked.
        self.lines_before_release = 0
        self.blkid, self.disk_gib = (2, ""), 20
        # A broken unit fails to start, and a skipped one has a condition that is not met.
        self.active_units, self.broken_units, self.skipped_units = set(), set(), set()
        self.unit_properties, self.needs_daemon_reload, self.backup_journal = {}, False, []
        self.is_enabled = True
        # The rules of `ip rule`, by priority.
        self.routing_rules = {}
        # Whether a write reaches the database file.
        self.stores_writes = True
        # Whether etcd saves a raft snapshot when it is started with `snapshot-count` 1.
        self.saves_raft_snapshots = True
        # Is called instead of `Etcd.start`, when etcd has passed the start guard.
        self.instead_of_start = None
        # The initial cluster state and the initial cluster of every start.
        self.starts = []
        self.calls, self.actions, self.hooks, self.hanging, self.is_killed = [], [], {}, [], False

    @property
    def client_port_is_closed(self):
        return any("sport 2379" in rule for rule in self.routing_rules.values())

    # Files

    @property
    def root(self):
        return ROOT if self.deployment.current is self else ROOT.with_name(f"root-{self.name}")

    def enter(self):
        """Moves this controller's files to where the program's paths point."""
        previous = self.deployment.current
        if previous is not self:
            self.root.mkdir(exist_ok=True)
            if previous:
                ROOT.rename(ROOT.with_name(f"root-{previous.name}"))
            self.root.rename(ROOT)
            self.deployment.current = self

    def path(self, path):
        self.enter()
        return ROOT / path.lstrip("/")

    def read(self, path):
        return self.path(path).read_text()

    def write(self, path, content):
        self.path(path).parent.mkdir(parents=True, exist_ok=True)
        self.path(path).write_bytes(content if isinstance(content, bytes) else content.encode())

    def remove(self, *names):
        for name in names:
            files.clear(self.path(name))

    def exists(self, path):
        return os.path.lexists(self.path(path))

    def list(self, path):
        return sorted(os.listdir(self.path(path))) if self.exists(path) else []

    def access(self, path):
        return files.access_to(self.path(path))

    def archives(self):
        return [name for name in self.list(DISK) if name.startswith("archive-")]

    def linked_version(self, binary="etcd"):
        return self.read(f"/usr/local/bin/{binary}") if self.exists(f"/usr/local/bin/{binary}") else None

    # Setting up

    def create(self, stage):
        for directory in ("/usr/local/bin", "/run/etcd-node", "/var/tmp", "/var/lib"):
            self.path(directory).mkdir(parents=True)
        if stage == "fresh":
            self.write(DEVICE, BLANK_DISK)
            return
        self.path(f"{DISK}/data").mkdir(0o700, parents=True)
        shutil.chown(self.path(f"{DISK}/data"), "etcd", "etcd")
        paths.DATA_DIR.symlink_to(self.path(f"{DISK}/data"))
        harden.put_metadata_unit()
        harden.close_metadata(self.name, has_changed=True)
        harden.harden_sshd(self.name)
        self.declare(self.deployment.env)
        for name in ("etcd.service", "comeBack.conf"):
            shutil.copyfile(REMOTE / name, paths.DECLARED / name)
        self.install_release(self.deployment.version)
        if stage == "running":
            self.create_member()

    def create_member(self):
        bootstrap.stage_certificates(self.deployment.certificates.on_stdin())
        config.apply_declared(inputs.Declared(**self.document()))
        self.write(WAL, wal_of(self.etcd.member_id))
        self.write(DATABASE, "")
        self.write(f"{DISK}/member-was-here", f"{self.deployment.version}\n")
        self.load_configuration()

    def declare(self, env):
        """Delivers an etcd.env, as `install` does."""
        self.write("/var/lib/etcd-node/declared/etcd.env", env)

    def install_release(self, version):
        for name in ("etcd", "etcdctl", "SHA256"):
            self.write(f"/opt/etcd/v{version}/{name}", version)

    def set_scopes(self, *names):
        scopes = [f"https://www.googleapis.com/auth/{name}" for name in names]
        self.metadata["?recursive=true"] = json.dumps({"email": self.metadata["email"], "scopes": scopes})

    def lose_data(self):
        self.etcd.stop("failed")
        self.remove("/var/lib/etcd/member")

    def replace_vm(self):
        """Keeps the data disk, and what `install` delivers."""
        self.etcd.stop()
        self.remove("/etc/etcd", "/etc/systemd", "/usr/local/bin/etcd", "/usr/local/bin/etcdctl", PERMIT)
        self.remove("/run/etcd-node/started-with")

    # etcd's unit

    def start_etcd(self):
        """Follows remote/start-guard.sh, which has its own tests in the sandbox, and then starts the process."""
        has_data, settings = files.has_wal(), dict(variables(self.read("/etc/etcd/node.env")))
        if not self.is_mounted or self.exists("/var/lib/etcd/member/restored-for"):
            return
        if not has_data:
            if not self.exists(PERMIT):
                return
            settings.update(variables(self.read(PERMIT)))
        self.remove(PERMIT)
        state, members = settings["INITIAL_CLUSTER_STATE"], settings["INITIAL_CLUSTER"]
        self.actions.append(f"etcd {state}")
        self.starts.append((state, members))
        self.load_configuration()
        if self.exists(SNAPSHOT_REQUEST):
            self.remove(SNAPSHOT_REQUEST, "/run/etcd-node/started-with")
            if self.saves_raft_snapshots:
                self.write(f"/var/lib/etcd/member/snap/{2:016x}-{RAFT_INDEX:016x}.snap", self.etcd.version)
        if self.instead_of_start:
            return self.instead_of_start()
        if not has_data:
            self.become_member(state, [entry.partition("=")[2] for entry in members.split(",")])
        self.etcd.start()

    def load_configuration(self):
        env = self.read("/etc/etcd/etcd.env")
        started_with = config.fingerprint(paths.BIN / "etcd", paths.UNIT, env, paths.ETC / "ca.pem")
        self.write("/run/etcd-node/started-with", started_with)
        self.write(f"/proc/{PID}/environ", env.replace("\n", "\0"))
        if self.etcd.version != self.linked_version():
            self.lines_before_release = len(self.etcd.journal)
        self.etcd.version, self.etcd.trusted = self.linked_version(), self.read("/etc/etcd/ca.pem")
        self.etcd.certificate = lambda: (self.root / "etc/etcd/kubernetes.pem").read_text()

    def become_member(self, state, urls):
        """Asserts what real etcd requires of a member that starts without data."""
        cluster = self.cluster
        if state == "new" and not cluster.members:
            cluster.minor = minor(self.etcd.version)
            cluster.leader = [cluster.add(index, named=True) for index in range(len(urls))][0].id
        assert sorted(urls) == sorted(url for member in cluster.members for url in member.peer_urls)
        member = next(member for member in cluster.members if peer_url(self.etcd.index) in member.peer_urls)
        assert not member.client_urls, "this member has already been bootstrapped"
        self.etcd.member_id = member.id
        self.write(WAL, wal_of(self.etcd.member_id))
        self.write(DATABASE, "")

    # Faults

    def before_call(self, fragment, hook):
        """Runs `hook` before each call that contains the fragment. A result replaces exit code, stdout and stderr."""
        self.hooks[fragment] = hook

    def kill_before(self, fragment, skip=0):
        """Kills the phase when it is about to make such a call, after `skip` of them have been made."""
        skipped = count()

        def kill():
            if next(skipped) < skip:
                return
            del self.hooks[fragment]
            self.is_killed = True
            # Hard links keep the inodes, by which the owners are known.
            shutil.copytree(ROOT, ROOT.with_name("root-when-killed"), symlinks=True, copy_function=os.link)
            raise Killed

        self.before_call(fragment, kill)

    def execute(self, argv, stdin):
        if self.is_killed:
            raise Killed
        call = " ".join(argv).replace(str(ROOT), "")
        self.calls.append(call)
        for fragment, hook in list(self.hooks.items()):
            if fragment in call and isinstance(result := hook(), tuple):
                return result
        return Programs(self, stdin).run(*argv)

    # Running the program

    def state(self):
        names = ("/etc/etcd/etcd.env", "/etc/etcd/ca.pem", "/etc/etcd/kubernetes.pem", "/usr/local/bin/etcd", PERMIT)
        state = {name: self.read(name) for name in names if self.exists(name)}
        return {**state, "archives": self.archives(), "members": [member.id for member in self.cluster.members]}

    @contextmanager
    def running(self, phase, stdin):
        self.enter()
        self.calls, self.actions = [], []
        # File names contain the time in seconds.
        self.clock.phase_began = self.clock.elapsed = self.clock.elapsed + 1
        stdout, stderr = Stdout(), io.StringIO()
        with pytest.MonkeyPatch.context() as patch, redirect_stdout(stdout), redirect_stderr(stderr):
            patch.setattr(sys, "argv", [str(REMOTE), phase])
            patch.setattr(sys, "stdin", io.StringIO(stdin))
            patch.setattr(GUARD, "is_on", True)
            yield stdout, stderr

    def run(self, phase, document, stdin=""):
        before = self.state()
        with self.running(phase, stdin) as streams:
            try:
                exit_code = main.main(phase, json.dumps(document))
            except Killed:
                # Undo the cleanup that the exception has caused, which a killed process would not have done.
                exit_code, self.is_killed = KILLED, False
                shutil.rmtree(ROOT)
                ROOT.with_name("root-when-killed").rename(ROOT)
        stdout, stderr = (stream.getvalue().replace(str(ROOT), "") for stream in streams)
        assert "Traceback" not in stderr, stderr
        return Run(
            exit_code, stdout, stderr, self.calls, self.actions, before, self.state(), streams[0].buffer.getvalue()
        )

    def document(self, version=None, size=None, **others):
        members = initial_cluster(size or self.deployment.size)
        return {"name": self.name, "version": version or self.deployment.version, "members": members, **others}

    def config_hash(self):
        texts = [self.read(f"/var/lib/etcd-node/declared/{name}") for name in paths.DECLARED_FILES]
        return hashlib.sha256(json.dumps(texts, separators=(",", ":")).encode()).hexdigest()[:16]

    def bootstrap(self, certificates=None, stdin="", **changes):
        founders = ",".join(f"controller-{index}" for index in range(self.deployment.size))
        defaults = {"mode": "create", "founders": founders, "backup": "", "config": self.config_hash()}
        stdin += (certificates or self.deployment.certificates).on_stdin()
        return self.run("bootstrap", self.document(**{**defaults, **changes}), stdin)

    def converge(self, version=None, stdin="", **changes):
        """Installs the release first, as `install` would have."""
        if version:
            self.install_release(version)
        defaults = {"config": self.config_hash(), "bucket": "", "interval": "60", "reports": ""}
        return self.run("converge", self.document(version, **{**defaults, **changes}), stdin)

    def membership(self, **changes):
        return self.run("membership", self.document(**changes))

    def check(self):
        """Returns the differences by check. The first call puts two files in the place of the installed program."""
        program = {"main.py": "main\n", "phases/converge.py": "converge\n"}
        for name, text in {} if self.exists("/usr/local/lib/etcd-node") else program.items():
            self.write(f"/usr/local/lib/etcd-node/{name}", text)
        sent = {**program, "etcd.env": self.deployment.env, "ca.pem": self.deployment.certificates.ca}
        hashes = {name: hashlib.sha256(text.encode()).hexdigest() for name, text in sent.items()}
        document = self.document(instance="100", sha256=self.deployment.version, files=hashes)
        return self.run("check", document).untouched().answer()["differences"]

    def status(self):
        return self.run("status", self.document()).untouched().answer()

    def may_stop(self, target=0, holder="up", deletes_data=False, expects_stop=False, **changes):
        question = dict(
            target=f"controller-{target}", holder=holder, deletesData=deletes_data, expectsStop=expects_stop
        )
        return self.run("may-stop", self.document(**question, **changes)).answer()
