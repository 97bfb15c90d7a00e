"""What `install` decides. The sandbox tests cover the user, file owners and mounts that it really creates."""

import hashlib
import io
import os
import re
import shutil
import tarfile

import pytest
from fake_controller import DISK
from fake_programs import DEVICE, EXT4_MAGIC, ext4_of
from phase_run import RUN_ID
from phases import install as install_phase

RELEASES = "/opt/etcd"
UNITS = "/etc/systemd/system"
METADATA_UNIT = "etcd-node-metadata.service"
SSHD_SETTINGS = "/etc/ssh/sshd_config.d/10-etcd-node.conf"


@pytest.fixture
def node(deploy, monkeypatch):
    # test_program.py tests this step.
    monkeypatch.setattr(install_phase, "install_sent_files", lambda: None)
    return deploy(stage="fresh")


def offer(node, version="3.4.10", contains=None):
    """Puts a tarball on the mirror, and returns the settings for it."""
    content, tarball = (contains or version).encode(), io.BytesIO()
    name = f"etcd-v{version}-linux-amd64"
    if f"{name}.tar.gz" not in node.mirror or contains:
        with tarfile.open(fileobj=tarball, mode="w:gz") as archive:
            for file in ("etcd", "etcdctl", "README.md"):
                entry = tarfile.TarInfo(f"{name}/{file}")
                entry.size = len(content)
                archive.addfile(entry, io.BytesIO(content))
        node.mirror[f"{name}.tar.gz"] = tarball.getvalue()
    sha256 = hashlib.sha256(node.mirror[f"{name}.tar.gz"]).hexdigest()
    return {"version": version, "url": f"https://mirror.invalid/v{version}/{name}.tar.gz", "sha256": sha256}


def install(node, **changes):
    disk = {"disk": "etcd-data", "size": "20", "copied": ""}
    return node.run("install", {"name": node.name, **disk, **offer(node), **changes})


class TestFreshController:
    def test_the_metadata_server_is_restricted_to_root_before_the_etcd_user_exists(self, node):
        run = install(node).ok()
        rule = "to 169.254.169.254 ipproto 6 dport 80-65534"
        assert re.findall(r"ExecStart=/bin/ip rule add (.*)", node.read(f"{UNITS}/{METADATA_UNIT}")) == [
            f"pref 90 {rule} iif lo uidrange 0-0 lookup main protocol kernel",
            f"pref 91 {rule} prohibit protocol kernel",
        ]
        steps = [f"enable --quiet --no-reload {METADATA_UNIT}", f"restart {METADATA_UNIT}", "getent passwd etcd"]
        assert run.order(*steps) == steps

    def test_nobody_can_log_in_with_a_password_or_as_root(self, node):
        assert install(node).ok().calls_with("systemctl reload") == ["systemctl reload ssh.service"]
        assert node.read(SSHD_SETTINGS).startswith(
            "PasswordAuthentication no\nKbdInteractiveAuthentication no\nPermitRootLogin no\n"
        )

    def test_a_boot_removes_the_temporary_copies_and_nothing_else(self, node):
        if not shutil.which("systemd-tmpfiles"):
            pytest.skip("it needs systemd-tmpfiles")
        install(node).ok()
        ours = [f"etcd-temporary-{kind}-a1b2c3d4" for kind in ("copy", "database", "snapshot")]
        for name in (*ours, "etcd-snapshot-20270109"):
            node.write(f"/var/tmp/{name}/file", "")
        remove = ["systemd-tmpfiles", "--remove", str(node.path("/etc/tmpfiles.d/etcd-node.conf"))]
        # The upgrade of a package runs it without --boot, perhaps while a copy is in use.
        assert os.spawnvp(os.P_WAIT, remove[0], remove) == 0
        assert len(node.list("/var/tmp")) == 4
        assert os.spawnvp(os.P_WAIT, remove[0], [*remove, "--boot"]) == 0
        assert node.list("/var/tmp") == ["etcd-snapshot-20270109"]

    def test_sshd_is_reloaded_under_its_other_unit_name(self, node):
        node.broken_units.add("ssh.service")
        assert install(node).ok().order("reload ssh.service", "reload sshd.service")[-1] == "reload sshd.service"

    def test_etcd_is_neither_linked_nor_started(self, node):
        run = install(node).ok()
        assert node.list("/usr/local/bin") == []
        assert [call for call in run.calls_with("systemctl") if call.endswith(" etcd")] == []

    def test_every_request_is_retried_because_cloud_nat_may_not_be_ready(self, node):
        assert ["--retry-all-errors" in call for call in install(node).ok().calls_with("curl ")] == [True, True]

    def test_etcd_3_4_is_installed_on_arm(self, node):
        node.is_arm = True
        install(node).ok()
        assert node.list(f"{RELEASES}/v3.4.10") == ["SHA256", "etcd", "etcdctl"]

    def test_a_file_that_cannot_be_written_fails_the_phase(self, node):
        node.write("/etc/ssh/sshd_config.d", "")
        install(node).refused("CHECK_INTERRUPTED", "/etc/ssh/sshd_config.d")

    def test_a_full_disk_is_reported_as_such(self, node):
        def fill_up():
            raise OSError(28, "No space left on device")

        node.before_call("mountpoint", fill_up)
        install(node).refused("DISK_FULL", "df -h")

    def test_a_container_without_routing_rules_gets_a_warning(self, node):
        node.skipped_units.add(METADATA_UNIT)
        install(node).ok().warned("stays open")
        node.skipped_units.clear()
        install(node).ok().without_warnings()

    @pytest.mark.parametrize(
        "units, code", [({METADATA_UNIT}, "METADATA_OPEN"), ({"ssh.service", "sshd.service"}, "SSHD_REFUSED")]
    )
    def test_a_unit_that_fails_also_fails_the_next_run(self, node, units, code):
        node.broken_units = units
        install(node).refused(code)
        install(node).refused(code)

    def test_the_metadata_unit_of_a_killed_run_is_enabled_by_the_next(self, node):
        node.kill_before("systemctl enable")
        install(node).killed()
        assert len(install(node).ok().calls_with(f"enable --quiet --no-reload {METADATA_UNIT}")) == 1


class TestReleaseInABucket:
    NAME = "etcd-v3.4.10-linux-amd64.tar.gz"
    URL = f"gs://releases/{NAME}"

    @pytest.fixture(autouse=True)
    def uploaded(self, node):
        offer(node)
        node.storage.objects.update(node.mirror)

    def test_is_downloaded_with_the_vms_token(self, node):
        install(node, url=self.URL).ok()
        assert node.storage.requests == [f"GET /storage/v1/b/releases/o/{self.NAME}?alt=media"]
        assert node.read(f"{RELEASES}/v3.4.10/SHA256") == offer(node)["sha256"] + "\n"

    def test_still_has_its_checksum_verified(self, node):
        install(node, url=self.URL, sha256="0" * 64).refused("WRONG_RELEASE", self.URL)
        assert node.list(RELEASES) == []

    @pytest.mark.parametrize(
        "status, fix", [(404, "etcdDownloadBaseUrl"), (403, "gs://releases --role=roles/storage.objectViewer")]
    )
    def test_that_cannot_be_read_is_reported_with_the_fix(self, node, status, fix):
        node.storage.fail(status)
        install(node, url=self.URL).refused("STORAGE_REFUSED", fix)
        assert node.list(RELEASES) == []


class TestSecondRun:
    @pytest.fixture(autouse=True)
    def first(self, node):
        return install(node).ok()

    def test_downloads_formats_and_changes_nothing(self, node):
        def contents():
            return {path: path.read_bytes() for path in node.path("/").rglob("*") if path.is_file()}

        before = contents()
        run = install(node).ok().untouched()
        assert contents() == before
        assert run.order("curl --config", "systemctl restart", "systemctl reload", "daemon-reload") == []

    def test_prints_another_run_id(self, node, first):
        ids = {first.stdout, install(node).ok().stdout}
        assert len(ids) == 2 and all(re.fullmatch(RUN_ID, each) for each in ids)

    def test_restarts_a_metadata_unit_that_a_killed_run_changed_but_did_not_reload(self, node):
        node.needs_daemon_reload = True
        steps = ["systemctl daemon-reload", f"systemctl restart {METADATA_UNIT}"]
        assert install(node).ok().order(*steps) == steps

    def test_closes_the_metadata_server_again_if_somebody_has_opened_it(self, node):
        node.routing_rules.clear()
        assert install(node).ok().calls_with("systemctl restart") == [f"systemctl restart {METADATA_UNIT}"]
        assert sorted(node.routing_rules) == ["90", "91"]

    def test_installs_another_version_beside_the_first(self, node):
        install(node, **offer(node, "3.4.27")).ok()
        assert node.list(RELEASES) == ["v3.4.10", "v3.4.27"]

    def test_replaces_another_build_of_the_same_version_and_keeps_the_old_files(self, node):
        node.write(f"{RELEASES}/v3.4.10/SHA256", "0" * 64)
        install(node).ok()
        assert node.read(f"{RELEASES}/v3.4.10/SHA256") == offer(node)["sha256"] + "\n"
        old, _ = node.list(RELEASES)
        assert old.startswith(".old.") and node.list(f"{RELEASES}/{old}") == ["SHA256", "etcd", "etcdctl"]

    def test_keeps_the_installed_release_if_a_new_one_is_refused(self, node):
        install(node, version="3.4.27", sha256="f" * 64).refused("WRONG_RELEASE")
        assert (node.list(RELEASES), node.read(f"{RELEASES}/v3.4.10/etcd")) == (["v3.4.10"], "3.4.10")


class TestReleaseIsRefused:
    @pytest.fixture(autouse=True)
    def nothing_is_installed(self, node):
        yield
        assert node.list(RELEASES) == node.list("/usr/local/bin") == []

    def test_before_it_is_unpacked_if_its_checksum_is_wrong(self, node):
        release = offer(node)
        run = install(node, sha256="f" * 64).refused("WRONG_RELEASE", release["url"], release["sha256"], "f" * 64)
        assert "etcdSha256" in run.error and run.calls_with("tar -x") == []

    def test_if_it_cannot_be_downloaded(self, node):
        url = "https://mirror.invalid/nothing.tar.gz"
        install(node, url=url).refused("DOWNLOAD_FAILED", url, "etcdDownloadBaseUrl", "Cloud NAT")

    def test_if_it_contains_another_version(self, node):
        install(node, **offer(node, contains="3.4.9")).refused("WRONG_RELEASE", "'3.4.9'", "3.4.10", "etcdVersion")

    def test_if_no_inode_is_free(self, node):
        node.free_on_boot_disk.inodes = 0
        install(node).refused("BOOT_DISK_FULL", " 0 MiB free")


class TestWrongMachine:
    def test_the_metadata_server_does_not_answer(self, node):
        del node.metadata["name"]
        install(node).refused("NO_METADATA", "name").untouched()

    def test_the_vm_has_another_name(self, node):
        install(node, name="controller-1").refused("WRONG_VM", "controller-1", "this VM is controller-0").untouched()

    def test_the_image_lacks_a_tool(self, node):
        node.missing_tools.add("resize2fs")
        install(node).refused("TOOL_MISSING", "resize2fs").untouched()


class TestDataDisk:
    def test_is_checked_before_it_is_mounted(self, node):
        install(node).ok()
        # As printed by `systemd-escape --path --template=systemd-fsck@.service`.
        fsck = r"systemd-fsck@dev-disk-by\x2did-google\x2detcd\x2ddata.service"
        assert f"\nWants={fsck}\nAfter={fsck}\n[Mount]" in node.read(f"{UNITS}/mnt-disks-etcd.mount")

    def test_of_a_replaced_vm_keeps_its_data(self, node):
        node.blkid = (0, "ext4\n")
        node.write(f"{DISK}/data/member/wal/0.wal", "acknowledged")
        install(node).ok().untouched()
        assert node.read("/var/lib/etcd/member/wal/0.wal") == "acknowledged"

    # blkid exits with 4 for a usage error, and with 8 for an ambivalent signature.
    @pytest.mark.parametrize("status, kind", [(0, "xfs"), (0, "LVM2_member"), (4, ""), (8, "")])
    def test_with_anything_but_ext4_is_not_formatted(self, node, status, kind):
        node.blkid = (status, f"{kind}\n")
        install(node).refused(
            "DISK_NOT_EMPTY", f"{kind or 'something unreadable'} (blkid exit code {status})"
        ).untouched()

    @pytest.mark.parametrize(
        "content",
        [ext4_of(20).replace(EXT4_MAGIC, bytes(2)), b"\1" + bytes(4095), bytes(2047) + b"\1" + bytes(2048)],
        ids=["damaged superblock", "first byte", "last byte of the superblock"],
    )
    def test_without_a_signature_is_not_formatted_unless_it_is_blank(self, node, content):
        node.write(DEVICE, content)
        install(node).refused("DISK_NOT_EMPTY", "dmesg").untouched()

    def test_that_cannot_be_read_is_not_formatted(self, node):
        # Even root cannot read from a directory.
        node.remove(DEVICE)
        node.path(DEVICE).mkdir()
        install(node).refused("DISK_NOT_EMPTY", "dmesg").untouched()

    def test_that_does_not_appear_fails_the_phase(self, node):
        node.remove(DEVICE)
        install(node).refused("DATA_DISK_MISSING", DEVICE)

    @pytest.mark.parametrize("unit", ["mnt-disks-etcd.mount", "var-lib-etcd.mount"])
    def test_that_does_not_mount_fails_the_phase(self, node, unit):
        node.broken_units.add(unit)
        install(node).refused("DISK_NOT_MOUNTED", f"'journalctl -u {unit}'")
        assert node.list(RELEASES) == []

    def test_that_is_not_mounted_although_its_units_started_fails_the_phase(self, node):
        node.is_mounted = False
        install(node).refused("DISK_NOT_MOUNTED", "/var/lib/etcd is not on the data disk")

    def test_that_is_growing_is_waited_for_and_its_file_system_is_resized(self, node):
        node.clock.on_sleep(lambda: setattr(node, "disk_gib", 30))
        assert install(node, size="30").ok().order("blockdev", "resize2fs") == ["blockdev", "blockdev", "resize2fs"]

    def test_that_does_not_grow_fails_the_phase(self, node):
        assert install(node, size="30").refused("DISK_NOT_GROWN", "20 GiB", "30").calls_with("resize2fs") == []

    def test_whose_file_system_does_not_grow_fails_the_phase(self, node):
        node.blkid = (0, "ext4\n")
        node.write(DEVICE, ext4_of(10))
        node.before_call("resize2fs", lambda: (1, "", "Permission denied to resize filesystem"))
        assert "Permission denied" in install(node).refused("DISK_NOT_GROWN", "file system").stderr
