"""Formats, mounts and grows the data disk. The disk outlives the VM, so an existing file system is always kept."""

from pathlib import Path

from errors import Refusal
from host.clock import wait_until
from host.etcd_user import give_data_to_etcd
from host.files import put_file
from host.log import log
from host.paths import BOOT_MOUNT, DATA_DIR, DISKS, DISK_MOUNT, UNITS
from host.process import output_of, run, run_or_refuse, succeeds
from inputs import Install

GIB = 1 << 30
# A newer image would add features, such as orphan_file, with which an older image cannot grow the file system.
EXT4_FEATURES = (
    "none,has_journal,ext_attr,resize_inode,dir_index,filetype,extent,64bit,flex_bg,"
    "sparse_super,large_file,huge_file,dir_nlink,extra_isize,metadata_csum"
)
DISK_UNIT, DATA_UNIT = MOUNTS = ("mnt-disks-etcd.mount", "var-lib-etcd.mount")


def device_of(node: Install) -> Path:
    return DISKS / f"google-{node.disk}"


def fsck_unit_of(device: Path) -> str:
    """Escapes the path as systemd does. The hyphen is the only special character that a disk's name can have."""
    instance = "-".join(part.replace("-", r"\x2d") for part in device.relative_to(BOOT_MOUNT).parts)
    return f"systemd-fsck@{instance}.service"


def put_mount_units(node: Install) -> None:
    # Only a line in /etc/fstab gets this check automatically. It skips a disk that is already mounted. With `Requires`,
    # a check that cannot run would keep etcd from starting, and stopping the check's unit would stop etcd.
    fsck = fsck_unit_of(device_of(node))
    put_mount_unit(DISK_UNIT, str(device_of(node)), DISK_MOUNT, "discard,defaults", f"Wants={fsck}\nAfter={fsck}")
    # systemd unloads a stopped unit, and forgets how it exited, unless another unit refers to it.
    dependencies = f"RequiresMountsFor={DISK_MOUNT}\nBefore=etcd.service"
    put_mount_unit(DATA_UNIT, f"{DISK_MOUNT}/data", DATA_DIR, "bind", dependencies)


def put_mount_unit(unit: str, what: str, where: Path, options: str, dependencies: str) -> None:
    text = f"""[Unit]
Description=etcd data disk
{dependencies}
[Mount]
What={what}
Where={where}
Options={options}
[Install]
WantedBy=local-fs.target
"""
    put_file(UNITS / unit, text)


def is_mounted() -> bool:
    return run("mountpoint", "-q", str(DATA_DIR)).status == 0


def require_data_disk() -> None:
    """An unmounted disk looks like lost data, and must never be mistaken for it."""
    if not is_mounted():
        fix = "see 'systemctl status var-lib-etcd.mount', mount it and run 'pulumi up' again"
        raise Refusal("DISK_NOT_MOUNTED", f"{DATA_DIR} is not on the data disk", fix)


def mount_data_disk(node: Install) -> None:
    device = device_of(node)
    if not wait_until(60, f"{device} appears", device.is_block_device):
        raise Refusal(
            "DATA_DISK_MISSING", f"the data disk {device} did not appear in 60 s", "is it attached to the VM?"
        )
    format_empty_disk(device)
    for directory in (DISK_MOUNT, DATA_DIR):
        directory.mkdir(parents=True, exist_ok=True)
    run_or_refuse("systemctl", "enable", "--quiet", "--no-reload", *MOUNTS)
    if not succeeds("systemctl", "start", DISK_UNIT):
        raise Refusal("DISK_NOT_MOUNTED", "the data disk could not be mounted", f"see 'journalctl -u {DISK_UNIT}'")
    grow_file_system(device, int(node.size))
    data = DISK_MOUNT / "data"
    data.mkdir(exist_ok=True)
    data.chmod(0o700)
    give_data_to_etcd()
    if not succeeds("systemctl", "start", DATA_UNIT):
        raise Refusal("DISK_NOT_MOUNTED", f"{DATA_DIR} could not be mounted", f"see 'journalctl -u {DATA_UNIT}'")
    if not is_mounted():
        raise Refusal("DISK_NOT_MOUNTED", f"{DATA_DIR} is not on the data disk")


def format_empty_disk(device: Path) -> None:
    """
    blkid exits with code 2 both for a blank device and for one that it cannot read. So a disk is only formatted if it
    also has nothing but zeros where ext4 keeps its superblock.
    """
    status, kind = run("blkid", "--probe", "--match-tag", "TYPE", "--output", "value", str(device))
    if status == 2:
        if run("cmp", "--bytes=2048", str(device), "/dev/zero").status != 0:
            what = f"the data disk {device} has no recognisable file system, but is either unreadable or not blank"
            raise Refusal("DISK_NOT_EMPTY", f"{what}; it was not formatted", "See 'dmesg' on the controller")
        log("formatting the empty data disk")
        lazy = "lazy_itable_init=0,lazy_journal_init=0,discard"
        if not succeeds("mkfs.ext4", "-q", "-m", "0", "-L", "etcd-data", "-O", EXT4_FEATURES, "-E", lazy, str(device)):
            raise Refusal("DISK_FORMAT_FAILED", f"mkfs.ext4 failed on {device}")
    elif status != 0 or kind.strip() != "ext4":
        content = f"{kind.strip() or 'something unreadable'} (blkid exit code {status})"
        raise Refusal(
            "DISK_NOT_EMPTY",
            f"the data disk {device} contains {content}, not ext4",
            "move its contents elsewhere, or wipe it by hand",
        )


def grow_file_system(device: Path, gib: int) -> None:
    def size() -> int:
        return int(output_of("blockdev", "--getsize64", str(device)))

    if not wait_until(60, f"the VM sees a disk of {gib} GiB", lambda: size() >= gib * GIB):
        what = f"the data disk is still {size() // GIB} GiB after 60 s, instead of {gib} GiB"
        raise Refusal("DISK_NOT_GROWN", what, "compare dataDiskSizeGb with the disk")
    # resize2fs rejects a file system with features that it does not know, even if there is nothing to grow.
    if not succeeds("resize2fs", str(device.resolve())) and file_system_bytes(device) < gib * GIB:
        what = "the file system on the data disk could not be grown; see the output of resize2fs above, and 'dmesg' on the controller"
        raise Refusal("DISK_NOT_GROWN", what)


def file_system_bytes(device: Path) -> int:
    """Reads the superblock: https://docs.kernel.org/filesystems/ext4/super.html"""
    with device.open("rb") as disk:
        superblock = disk.read(2048)[1024:]
    blocks = int.from_bytes(superblock[0x4:0x8] + superblock[0x150:0x154], "little")
    return blocks * (1024 << int.from_bytes(superblock[0x18:0x1C], "little"))
