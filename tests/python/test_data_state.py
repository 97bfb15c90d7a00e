"""Whether a member's data is reported as readable, unreadable, absent or unknown."""

import pytest
from fake_programs import BLANK_DISK, DEVICE, ext4_of

OPENED = '{"level":"info","msg":"starting etcd server"}'
DAMAGED_PAGE = "panic: freepages: failed to get all reachable pages (page 7: multiple references)"
FAILED = "etcd.service: Failed with result 'exit-code'."
RUNTIME_ERROR = "panic: runtime error: index out of range [3] with length 0\ngoroutine 1 [running]:\n"


def crash_with(node, text):
    node.etcd.crash_loop()
    node.etcd.journal += [OPENED, *text.splitlines(), FAILED]


@pytest.mark.parametrize(
    "text",
    [
        DAMAGED_PAGE,
        "panic: invalid freelist page: 2, page type is leaf",
        "panic: assertion failed: page 5: has unexpected type/flags: 0",
        '{"level":"panic","msg":"failed to open database","error":"file size too small 4096"}',
        '{"level":"fatal","msg":"failed to unmarshal mvccpb.KeyValue","error":"unexpected EOF"}',
        f"{RUNTIME_ERROR}go.etcd.io/bbolt.(*Cursor).search(0xc000)",
        pytest.param("[signal SIGBUS: bus error code=0x2]\n" + "a line of the stack dump\n" * 500, id="truncated file"),
    ],
)
def test_data_on_which_etcd_crashes_is_unreadable(node, text):
    crash_with(node, text)
    node.converge().refused("DATA_UNREADABLE")
    assert (node.status()["data"], node.archives()) == ("unreadable", [])


@pytest.mark.parametrize(
    "text",
    [
        '{"level":"panic","msg":"failed to open database","error":"permission denied"}',
        '{"level":"fatal","msg":"failed to commit tx","error":"no space left on device"}',
        '{"level":"warn","msg":"apply request took too long","request":"key:invalid database"}',
        f"{RUNTIME_ERROR}go.etcd.io/etcd/server/v3/etcdserver.(*EtcdServer).run(0xc000)",
        "fatal error: out of memory\ngoroutine 1 [running]:\nruntime.mallocgc()\n\tmalloc.go:1\ngo.etcd.io/bbolt.Open()",
        pytest.param(f"{DAMAGED_PAGE}\n{OPENED}", id="repaired since"),
        pytest.param(f"[signal SIGBUS]\n{FAILED}\npanic: read-only file system", id="another cause since"),
    ],
)
def test_another_cause_does_not_make_the_data_unreadable(node, text):
    crash_with(node, text)
    assert node.status()["data"] == "readable"


@pytest.mark.parametrize("restarts, data", [("3", "unreadable"), ("0", "readable")])
def test_a_retry_by_systemd_keeps_the_verdict_but_a_start_by_hand_may_follow_a_repair(node, restarts, data):
    crash_with(node, DAMAGED_PAGE)
    node.etcd.stay_activating()
    node.unit_properties["etcd"] = {"NRestarts": restarts}
    assert node.status()["data"] == data


def test_a_clean_stop_ends_the_verdict_even_if_etcd_logs_only_warnings(node):
    crash_with(node, DAMAGED_PAGE)
    node.etcd.stop()
    node.etcd.journal.append("etcd.service: Deactivated successfully.")
    assert node.status()["data"] == "readable"


def test_restored_data_is_not_judged_by_a_crash_on_the_data_that_it_replaced(node):
    crash_with(node, DAMAGED_PAGE)
    node.write("/var/lib/etcd/member/restored-for", "restoreFrom 'gs://backups/a.db', etcd 3.4.10")
    assert node.status()["data"] == "readable"


def test_a_mounted_disk_without_a_log_has_no_data(node):
    crash_with(node, DAMAGED_PAGE)
    node.lose_data()
    assert node.status()["data"] == "absent"


@pytest.mark.parametrize("disk, data", [("detached", "unknown"), ("used", "unknown"), ("blank", "absent")])
def test_an_empty_mount_point_means_no_data_only_if_the_disk_is_blank(node, disk, data):
    node.lose_data()
    node.is_mounted = False
    if disk != "detached":
        node.write(DEVICE, ext4_of(20) if disk == "used" else BLANK_DISK)
    assert node.status()["data"] == data
    assert node.run("member-state", node.document()).answer()["hasData"] is {"unknown": None, "absent": False}[data]
