"""
The programs that a phase starts on a fake controller. Each is a method that returns its output or raises `Exit`. Only
`cmp`, `tar` and `openssl` really run, and any other program fails the test.
"""

import io
import json
import re
import shlex
import shutil
import signal
import subprocess
from contextlib import redirect_stderr
from pathlib import Path

import main
import pki
import pytest
from fake_etcdctl import Etcdctl, Failure, http_get, parse, server_at
from host import paths
from host.systemd import variables

PID = "100"
DEVICE = "/dev/disk/by-id/google-etcd-data"
BLANK_DISK = bytes(4096)
EXT4_MAGIC = b"\x53\xef"
OPENSSL_RESULTS = {}


class Exit(Exception):
    def __init__(self, status, stdout="", stderr=""):
        self.result = (status, stdout, stderr)


class Hangs(Exception):
    """The program never exits by itself."""


class FakeProcess:
    """Stands in for `subprocess.Popen`. The program runs once its stdin is closed."""

    def __init__(self, controller, argv, stdin, stdout, stderr, env=None):
        self.controller, self.target, self.merges = controller, stdout, stderr == subprocess.STDOUT
        # Without `timeout --foreground SECONDS`.
        self.argv = argv[3:] if argv[0] == "timeout" else argv
        self.returncode, self.stdin, self.stdout = None, self, io.BytesIO()
        self.input = b""
        if stdin != subprocess.PIPE:
            self.close()

    def write(self, data):
        self.input += data

    def close(self):
        try:
            self.returncode, stdout, stderr = self.controller.execute(self.argv, self.input.decode())
        except Hangs:
            self.controller.hanging.append(self)
            return
        output = stdout + stderr if self.merges else stdout
        if self.target == subprocess.PIPE:
            self.stdout = io.BytesIO(output.encode())
        else:
            self.target.write(output)

    def wait(self, timeout=None):
        if self.returncode is None:
            raise subprocess.TimeoutExpired(self.argv, timeout)

    def kill(self):
        self.returncode = -signal.SIGKILL
        self.controller.hanging.remove(self)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        pass


def value_after(flag, argv):
    return argv[argv.index(flag) + 1]


def ext4_of(gib):
    """
    Returns the start of a formatted disk. Its first 1024 bytes are zeros, and the superblock follows:
    https://docs.kernel.org/filesystems/ext4/super.html
    """
    superblock = bytearray(1024)
    superblock[0x4:0x8] = (gib << 18).to_bytes(4, "little")
    # Blocks have 1024 << 2 bytes.
    superblock[0x18] = 2
    superblock[0x38:0x3A] = EXT4_MAGIC
    return bytes(1024) + superblock + bytes(2048)


def http_error(status, argv):
    """Without `--fail`, curl prints the error page and succeeds."""
    if any(re.fullmatch(r"--fail|-[a-zA-Z]*f[a-zA-Z]*", word) for word in argv):
        raise Exit(22, stderr=f"curl: (22) The requested URL returned error: {status}\n")
    return f"<html>Error {status}</html>\n"


class Programs:
    def __init__(self, controller, stdin):
        self.node, self.etcd, self.stdin = controller, controller.etcd, stdin

    def run(self, program, *argv):
        """Returns the exit code, stdout and stderr."""
        name = Path(program).name
        try:
            if name in ("etcd", "etcdctl", "etcdutl"):
                return 0, self.release_binary(Path(program), argv), ""
            method = getattr(self, re.sub(r"\W", "_", name), None)
            if not method:
                pytest.fail(f"the fake controller has no program {program}")
            return 0, method(*argv) or "", ""
        except Exit as error:
            return error.result
        except Failure as error:
            return 1, "", f"Error: {error}\n"

    def env(self, *argv):
        self.environment = [word for word in argv if re.match(r"[A-Z_]+=", word)]
        raise Exit(*self.run(*argv[len(self.environment) :]))

    def release_binary(self, path, argv):
        """A fake binary is a file that contains its version."""
        if not path.exists():
            raise Exit(127)
        version = path.read_text()
        if path.name == "etcd":
            if self.node.is_arm and "ETCD_UNSUPPORTED_ARCH=arm64" not in self.environment:
                raise Exit(1, "arm64 is unsupported\n")
            return f"etcd Version: {version}\n"
        call = Etcdctl(self.etcd, version, argv, self.stdin)
        self.note_change(call)
        output = call.run()
        if call.request == "put" and self.node.stores_writes:
            with paths.DATABASE.open("a") as database:
                database.write(call.arguments[1])
        return output

    def note_change(self, call):
        if call.request == "member add":
            self.node.actions.append(f"add {call.arguments[0]}")
        elif call.request in ("member remove", "member promote", "move-leader"):
            self.node.actions.append(f"{call.request.split()[-1]} {call.listed(call.arguments[0]).name}")

    def curl(self, *argv):
        url = argv[-1]
        if url.startswith("http://metadata.google.internal/"):
            if "Metadata-Flavor: Google" not in argv:
                return http_error(403, argv)
            source = self.node.metadata
        elif "--output" in argv:
            source = self.node.mirror
        else:
            certificates = [value_after(flag, argv) for flag in ("--cacert", "--cert", "--key")]
            return http_get(self.etcd, url, certificates, "--http1.1" in argv)
        content = source.get(url.rpartition("/")[2])
        if content is None:
            return http_error(404, argv)
        if "--output" not in argv:
            return content
        Path(value_after("--output", argv)).write_bytes(content)

    def openssl(self, verb, *argv):
        if verb == "s_client":
            server = server_at(self.etcd, "https://" + value_after("-connect", argv))
            return server.certificate() if server and not server.hangs else ""
        if verb == "verify" and "-no_check_time" not in argv:
            # Rounded, so that results can be reused.
            argv = ("-attime", str(pki.START + int(self.node.clock.elapsed) // 20 * 20), *argv)
        key = (verb, self.stdin, *(Path(word).read_text() if word.startswith("/") else word for word in argv))
        if key not in OPENSSL_RESULTS:
            OPENSSL_RESULTS[key] = pki.run_real(["env", *self.environment, "openssl", verb, *argv], self.stdin)
        raise Exit(*OPENSSL_RESULTS[key])

    def tar(self, *argv):
        raise Exit(*pki.run_real(["tar", *argv]))

    def systemctl(self, *argv):
        verb, *units = [word for word in argv if not word.startswith("--")] + [""]
        if verb == "is-system-running":
            raise Exit(0 if self.node.system_state == "running" else 1, f"{self.node.system_state}\n")
        if verb == "show":
            properties = self.properties_of(units[0])
            names = value_after("--property", argv).split(",")
            return "".join(f"{properties[n]}\n" if "--value" in argv else f"{n}={properties[n]}\n" for n in names)
        if units[0] == "etcd":
            if verb in ("enable", "disable"):
                self.node.is_enabled = verb == "enable"
            return self.control_etcd("stop" if verb == "disable" and "--now" in argv else verb)
        if units[0] in self.node.broken_units and verb in ("start", "restart", "reload"):
            raise Exit(1, stderr=f"Job for {units[0]} failed.\n")
        if verb == "is-active" and units[0] not in self.node.active_units:
            raise Exit(3)
        if verb == "daemon-reload":
            self.node.needs_daemon_reload = False
        elif verb in ("start", "restart") and units[0] not in self.node.skipped_units:
            self.start_unit(units[0])

    def properties_of(self, unit):
        properties = {"LoadState": "loaded", "ActiveState": "active", "SubState": "dead", "Result": "success"}
        properties.update(UnitFileState="enabled", NeedDaemonReload="yes" if self.node.needs_daemon_reload else "no")
        if unit == "etcd":
            properties.update(
                ActiveState=self.etcd.state,
                SubState="auto-restart" if self.etcd.crash_loops else "running" if self.etcd.listens else "dead",
                MainPID=PID if self.etcd.listens else "0",
                NRestarts="0",
                UnitFileState="enabled" if self.node.is_enabled else "disabled",
                FragmentPath=paths.UNIT,
                DropInPaths=" ".join(map(str, paths.DROP_IN.parent.glob("*"))),
            )
        return {**properties, **self.node.unit_properties.get(unit, {})}

    def control_etcd(self, verb):
        if verb == "is-active":
            raise Exit(0 if self.etcd.state == "active" else 3, f"{self.etcd.state}\n")
        if verb in ("stop", "start", "restart"):
            self.node.actions.append(verb)
        if verb in ("stop", "restart"):
            self.etcd.cluster.note_stop(self.etcd)
            self.etcd.stop()
        if verb in ("start", "restart") and not self.etcd.listens:
            self.node.start_etcd()

    def start_unit(self, unit):
        if unit == "var-lib-etcd.mount" and not paths.DATA_DIR.is_symlink():
            shutil.rmtree(paths.DATA_DIR)
            paths.DATA_DIR.symlink_to(paths.DISK_MOUNT / "data")
        elif unit == "etcd-backup.service":
            *_, phase, document = shlex.split(variables((paths.UNITS / unit).read_text())["ExecStart"])
            with redirect_stderr(io.StringIO()):
                main.main(phase, document)
        elif unit == "etcd-node-metadata.service":
            for command in re.findall(r"^ExecStart=(.*)", (paths.UNITS / unit).read_text(), re.M):
                self.run(*command.split())
        self.node.active_units.add(unit)

    def systemd_run(self, *argv):
        assert argv[-2:] == ("systemctl", "reboot")
        if self.node.system_state == "stopping" or "reboot.timer" in self.node.broken_units:
            raise Exit(1, stderr="Failed to start transient timer unit\n")
        self.etcd.cluster.note_stop(self.etcd)
        self.node.actions.append("reboot")

    def journalctl(self, *argv):
        if "--output=json" in argv:
            return self.matching_entries(argv)
        lines = self.etcd.journal if value_after("--unit", argv) == "etcd" else self.node.backup_journal
        if "--since" in argv:
            assert value_after("--since", argv) == f"@{int((paths.BIN / 'etcd').lstat().st_mtime)}"
            lines = lines[self.node.lines_before_release :]
        lines = lines[-int(value_after("--lines", argv)) :] if "--lines" in argv else lines
        return "".join(f"{line}\n" for line in (lines[::-1] if "--reverse" in argv else lines))

    def matching_entries(self, argv):
        """Matches on the same field are alternatives, and every field has to match."""
        flags, matches = parse(argv)
        hours = int(re.fullmatch(r"-(\d+)h", flags["since"])[1]) if "since" in flags else None
        since = self.node.clock.time() - 3600 * hours if hours else 0
        fields = {match.partition("=")[0] for match in matches}
        shown = ["__REALTIME_TIMESTAMP", *flags["output-fields"].split(",")]
        lines = [
            json.dumps({name: entry[name] for name in shown if name in entry}) + "\n"
            for entry in self.node.systemd_journal
            if int(entry["__REALTIME_TIMESTAMP"]) >= since * 1_000_000
            and all(f"{field}={entry.get(field)}" in matches for field in fields)
        ]
        return "".join(lines[-int(flags.get("lines", 0)) :])

    def ip(self, _rule, verb, _pref, priority, *rule):
        rules = self.node.routing_rules
        if verb == "show":
            return f"{priority}:\tfrom all {rules[priority]}\n" if priority in rules else ""
        if verb == "add":
            rules[priority] = " ".join(rule)
        elif rules.pop(priority, None) is None:
            raise Exit(2)

    def mountpoint(self, *argv):
        assert argv[-1] == str(paths.DATA_DIR), "the fake knows no other mount point"
        if not self.node.is_mounted:
            raise Exit(32)

    def df(self, columns, *argv):
        node = self.node
        is_data_disk = node.is_mounted and Path(argv[-1]).resolve().is_relative_to(paths.DISK_MOUNT)
        if "pcent" in columns:
            return f"Use% IUse%\n{node.data_disk_use if is_data_disk else node.boot_disk_use}\n"
        free = node.free_on_data_disk if is_data_disk else node.free_on_boot_disk
        return f"Avail IFree\n{free.mib} {free.inodes}\n"

    def du(self, *argv):
        return f"1\t{argv[-1]}\n"

    def grep(self, _flags, text, file):
        raise Exit(2 if not Path(file).exists() else 0 if text.encode() in Path(file).read_bytes() else 1)

    def sync(self, *_):
        pass

    def getent(self, *_):
        """The sandbox tests create the user."""

    def require_data_disk(self, device):
        assert Path(device) == self.node.path(DEVICE), "the fake knows no other device"

    def blkid(self, *argv):
        self.require_data_disk(argv[-1])
        assert argv[:-1] == ("--probe", "--match-tag", "TYPE", "--output", "value"), "the fake knows no other query"
        raise Exit(*self.node.blkid)

    def cmp(self, *argv):
        raise Exit(*pki.run_real(["cmp", *argv]))

    def mkfs_ext4(self, *argv):
        self.require_data_disk(argv[-1])
        self.node.actions.append("format")
        self.node.write(DEVICE, ext4_of(self.node.disk_gib))
        self.node.blkid = (0, "ext4\n")

    def blockdev(self, query, device):
        self.require_data_disk(device)
        assert query == "--getsize64", "the fake knows no other query"
        return f"{self.node.disk_gib << 30}\n"

    def resize2fs(self, device):
        self.require_data_disk(device)
