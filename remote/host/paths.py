"""
Where things are on a controller. Every absolute path that the program reads or writes starts with one of these, so that
the tests can move all of them into a temporary directory.
"""

from pathlib import Path

# The installed program, and etcd's start guard.
LIB = Path("/usr/local/lib/etcd-node")
# The configuration that the last `install` delivered. etcd does not see it until `apply_declared` puts it in place.
DECLARED = Path("/var/lib/etcd-node/declared")
DECLARED_FILES = ("etcd.service", "comeBack.conf", "etcd.env")
PERMIT = Path("/var/lib/etcd-node/start-permit.env")
# Holds the name of the backup bucket, if any. Its mtime is the time of the last good backup or bucket change.
BUCKET_RECORD = Path("/var/lib/etcd-node/newest-backup")
RUN_DIR = Path("/run/etcd-node")
# Tells the start guard to make etcd save raft snapshots all the time, for the next start only.
RAFT_SNAPSHOT_REQUEST = RUN_DIR / "save-raft-snapshot"
ETC = Path("/etc/etcd")
# Each is a link to a directory of certificates: the ones that etcd reads, and the ones that `bootstrap` delivered.
CURRENT_PKI = ETC / "pki/current"
DECLARED_PKI = ETC / "pki/declared"
DATA_DIR = Path("/var/lib/etcd")
DATABASE = DATA_DIR / "member/snap/db"
DISK_MOUNT = Path("/mnt/disks/etcd")
# Marks a data disk that has held a member, so that no new cluster is ever created on it. The disk outlives the VM. The
# file contains the etcd version that last ran on the data.
MEMBER_WAS_HERE = DISK_MOUNT / "member-was-here"
# The snapshots that are taken before a step that cannot be undone.
SNAPSHOTS = DISK_MOUNT / "snapshots"
RELEASES = Path("/opt/etcd")
BIN = Path("/usr/local/bin")
UNITS = Path("/etc/systemd/system")
UNIT = UNITS / "etcd.service"
# Holds the settings that must not cause a restart. Any change to the unit itself does.
DROP_IN = UNITS / "etcd.service.d/comeBack.conf"
# Backups are staged on the boot disk, because etcd exits when the data disk is full.
SCRATCH = Path("/var/tmp")
TMPFILES_RULES = Path("/etc/tmpfiles.d/etcd-node.conf")

BOOT_MOUNT = Path("/")
DISKS = Path("/dev/disk/by-id")
PROCESSES = Path("/proc")
SSHD_SETTINGS = Path("/etc/ssh/sshd_config.d/10-etcd-node.conf")
# Debian's and Ubuntu's links to the most recently installed kernel.
DEBIAN_KERNEL = Path("/vmlinuz")
UBUNTU_KERNEL = Path("/boot/vmlinuz")
REBOOT_REQUIRED = Path("/run/reboot-required")
