"""What the `restore` command asks of the controllers around the restore phase: the checks, the marker and the abort."""

import errno
import json
import os
import shutil
from itertools import count
from pathlib import Path

import pytest
from fake_controller import DATABASE, DISK, ETCD_ENV, GUARD
from phase_run import KILLED, STARTED
from test_restore import BACKUP, NAME, NOW_US, SNAPSHOT, database_of, restore, snapshot_of

OTHER_NAME = "20260131T130000Z-controller-2-3.5.33.db"
OTHER = f"gs://my-backups/{OTHER_NAME}"
MIB = 1 << 20
CLAIM = "/run/etcd-node/restore-claim"
MARKER = {"backup": BACKUP, "source": BACKUP, "beganMs": NOW_US // 1000, "configKey": "restoreFrom", "grant": True}
MARKER.update(bucketProject="backups", ignoreSurvivors=False)


@pytest.fixture
def serving(deploy):
    def create(size=3):
        node = deploy("3.5.33", size=size)
        node.storage.objects.update({NAME: SNAPSHOT, OTHER_NAME: snapshot_of("other data")})
        node.write(DATABASE, "today's data")
        return node

    return create


@pytest.fixture
def node(serving):
    return serving()


def ask(node, request, **inputs):
    return node.run(request, node.document(**inputs))


def claim(node, run):
    return ask(node, "claim-restore", run=run, fingerprint=state(node)["fingerprint"])


def order(node, request, **inputs):
    """Sends a request as the run that has claimed the controller."""
    node.write(CLAIM, "mine")
    return ask(node, request, run="mine", **inputs)


def prepare(node, **changes):
    inputs = {"backup": BACKUP, "revision": str(NOW_US), "sizeBytes": len(SNAPSHOT), "quotaBytes": 64 * MIB}
    return order(node, "prepare-restore", **{**inputs, **changes})


def begin(node, *silent):
    return order(node, "begin-restore", **MARKER, silent=silent)


def stop_all(node):
    for etcd in node.cluster.etcds:
        etcd.stop()


def state(node):
    return ask(node, "restore-state").answer()


def restore_and_start(node, backup):
    stop_all(node)
    restore(node, backup).ok()
    node.bootstrap(mode="update", backup=backup).ok()


class TestWhileEtcdServes:
    @pytest.fixture(autouse=True)
    def data_stays(self, node):
        yield
        assert (node.read(DATABASE), node.etcd.serves, node.list("/var/tmp")) == ("today's data", True, [])

    def test_the_backup_is_checked_and_described(self, node):
        found = {"revision": 82, "sizeBytes": 4096, "keys": 7}
        assert prepare(node).untouched().answer() == {"found": found, "skipped": ""}

    @pytest.mark.parametrize(
        "content, code",
        [
            pytest.param(database_of("size=8192"), "BACKUP_DAMAGED", id="cut off between two pages"),
            pytest.param(snapshot_of("wrong checksum"), "BACKUP_DAMAGED", id="wrong checksum"),
            pytest.param(snapshot_of("size=4096"), "QUOTA_TOO_SMALL", id="as large as the quota"),
        ],
    )
    def test_a_backup_that_cannot_be_used_is_refused_and_removed(self, node, content, code):
        node.storage.objects[NAME] = content
        before = node.list(DISK)
        prepare(node, quotaBytes=4096 if code == "QUOTA_TOO_SMALL" else MIB).refused(code).untouched()
        assert node.list(DISK) == before

    def test_nothing_is_downloaded_that_could_fill_the_data_disk(self, node):
        node.free_on_data_disk.mib = 2000
        prepare(node, sizeBytes=900 * MIB).refused("DATA_DISK_FULL", "2056 MiB")
        assert node.storage.requests == []

    def test_the_room_for_a_survivors_data_follows_from_its_database(self, node):
        node.free_on_data_disk.mib, node.etcd.database_size = 2000, 900 * MIB
        ask(node, "check-room", backup=BACKUP, sizeBytes=0).refused("DATA_DISK_FULL", "2056 MiB")

    def test_a_revision_that_has_been_served_is_refused(self, node, cluster):
        cluster.revision = NOW_US
        prepare(node).refused("REVISION_UNSAFE")

    def test_a_controller_says_why_it_cannot_check_the_backup(self, node):
        assert prepare(node, version="3.4.10").answer()["skipped"] == "etcd 3.4.10 is not installed there"
        node.set_scopes("logging.write")
        assert prepare(node).answer() == {"found": None, "skipped": "its VM has no access scope for Cloud Storage"}
        assert node.storage.requests == []

    def test_a_test_restore_leaves_nothing_behind(self, node):
        before = node.list(DISK)
        run = ask(node, "test-restore", backup=BACKUP, sizeBytes=len(SNAPSHOT)).untouched()
        assert run.answer()["found"] == {"revision": 82, "sizeBytes": 4096, "keys": 7}
        assert len(run.calls_with("snapshot restore /var/tmp/")) == 1
        assert "take the lock" not in run.calls
        node.storage.objects[NAME] = snapshot_of("wrong checksum")
        ask(node, "test-restore", backup=BACKUP, sizeBytes=len(SNAPSHOT)).refused("BACKUP_DAMAGED")
        assert node.list(DISK) == before

    def test_a_restore_does_not_begin_under_another_tools_stop_lock(self, node, cluster):
        cluster.hold_lock("defrag/controller-1")
        begin(node).refused("STOP_IN_PROGRESS", "defrag/controller-1")
        assert state(node)["inProgress"] is None

    def test_a_restore_does_not_begin_if_etcd_runs_where_it_cannot_be_stopped(self, node, cluster):
        begin(node, "controller-2").refused("ETCD_RUNS", "controller-2", "repair your SSH access")
        assert (state(node)["inProgress"], cluster.lock_holder) == (None, "")
        cluster[2].stop()
        begin(node, "controller-2").ok()

    def test_a_restore_that_is_called_off_leaves_no_copy_marker_or_lock(self, node, cluster):
        before = node.list(DISK)
        prepare(node).ok()
        begin(node).ok()
        assert cluster.lock_holder == "restore"
        order(node, "end-restore").ok()
        assert (node.list(DISK), cluster.lock_holder) == (before, "")


class TestPreparedCopy:
    @pytest.fixture(autouse=True)
    def prepared(self, node):
        prepare(node).ok()
        stop_all(node)

    def test_is_swapped_in_without_reading_either_database(self, node):
        run = restore(node).ok()
        assert (run.calls_with("snapshot"), len(node.storage.requests)) == ([], 1)
        assert run.stdout.startswith(f"revision {NOW_US}\n")
        assert node.path(DATABASE).read_bytes() == SNAPSHOT

    @pytest.mark.parametrize("changes", [{"revision": NOW_US + 1}, {"size": 5}, {"backup": OTHER}], ids=str)
    def test_is_not_used_for_a_restore_that_differs(self, node, changes):
        assert len(restore(node, **changes).ok().calls_with("snapshot restore /")) == 1


class TestAMemberThatHasRestartedWithoutAQuorum:
    def test_refuses_a_revision_that_it_served_before(self, node):
        node.write(DATABASE, f"revision={NOW_US}")
        node.etcd.stay_activating()
        run = prepare(node).refused("REVISION_UNSAFE").untouched()
        # The running process holds a lock on the file itself.
        assert (run.calls_with(f"snapshot status {DATABASE}"), node.list("/var/tmp")) == ([], [])

    def test_does_not_block_the_restore_if_its_database_cannot_be_read(self, node, monkeypatch):
        copy = shutil.copyfileobj

        def copy_from_bad_disk(source, *rest):
            if source.name == str(node.path(DATABASE)):
                raise OSError(errno.EIO, "Input/output error")
            copy(source, *rest)

        node.etcd.stay_activating()
        monkeypatch.setattr(shutil, "copyfileobj", copy_from_bad_disk)
        assert prepare(node).answer()["found"]

    def test_does_not_block_the_restore_if_there_is_no_room_to_copy_its_database(self, node):
        node.etcd.stay_activating()
        node.before_call("--block-size=1M /var/tmp", lambda: (0, "Avail IFree\n0 1000\n", ""))
        assert prepare(node).answer()["found"]


def test_the_restore_phase_refuses_a_backup_that_is_larger_than_the_declared_quota(node):
    stop_all(node)
    node.declare(f"{ETCD_ENV}ETCD_QUOTA_BACKEND_BYTES=4096\n")
    restore(node).refused("QUOTA_TOO_SMALL", "at least 5120").untouched()


class TestMarker:
    @pytest.fixture(autouse=True)
    def begun(self, node):
        begin(node).ok()
        stop_all(node)

    def test_is_reported_until_the_command_ends(self, node):
        assert state(node)["inProgress"] == ask(node, "status").answer()["restore"]["inProgress"] == MARKER
        restore_and_start(node, BACKUP)
        assert state(node)["inProgress"] == MARKER
        order(node, "end-restore").ok()
        assert state(node)["inProgress"] is None

    def test_turns_away_a_run_that_restores_nothing(self, node):
        for run in (node.bootstrap(mode="update"), node.converge(), node.membership()):
            run.refused("RESTORE_IN_PROGRESS", BACKUP, "status").untouched()
        assert node.may_stop()["reasons"][0]["code"] == "RESTORE_IN_PROGRESS"

    def test_keeps_the_old_data_from_being_recorded_as_restored(self, node):
        node.bootstrap(mode="update", backup=BACKUP).refused("RESTORE_IN_PROGRESS").untouched()
        assert state(node)["history"] == []

    def test_turns_no_run_away_once_the_member_has_started_on_the_backup(self, node):
        restore_and_start(node, BACKUP)
        node.bootstrap(mode="update").ok()

    def test_is_removed_by_another_restore(self, node):
        restore_and_start(node, OTHER)
        assert state(node)["inProgress"] is None


class TestClaim:
    @pytest.mark.parametrize(
        "request_name, inputs",
        [
            ("prepare-restore", {"backup": BACKUP, "revision": str(NOW_US), "sizeBytes": 1, "quotaBytes": MIB}),
            ("begin-restore", {**MARKER, "silent": []}),
            ("disable-etcd", {}),
            ("abort-restore", {}),
            ("end-restore", {}),
        ],
    )
    def test_only_the_last_run_to_claim_the_controller_is_obeyed(self, node, request_name, inputs):
        begin(node).ok()
        claim(node, "theirs").ok()
        ask(node, request_name, run="mine", **inputs).refused("RESTORE_IN_PROGRESS").untouched()
        assert state(node)["inProgress"] == MARKER
        ask(node, request_name, run="theirs", **inputs).ok()

    @pytest.mark.parametrize(
        "change",
        [lambda node: claim(node, "theirs"), lambda node: restore_and_start(node, OTHER)],
        ids=["another claim", "a whole restore"],
    )
    def test_is_refused_after_a_change_that_the_run_has_not_seen(self, node, change):
        seen = state(node)["fingerprint"]
        change(node)
        ask(node, "claim-restore", run="mine", fingerprint=seen).refused("RESTORE_IN_PROGRESS")

    def test_ends_when_the_member_starts_on_restored_data(self, node):
        claim(node, "mine").ok()
        restore_and_start(node, OTHER)
        ask(node, "disable-etcd", run="mine").refused("RESTORE_IN_PROGRESS").untouched()


class TestHistory:
    def test_a_backup_is_not_restored_again_after_another_one_or_after_the_setting_was_removed(self, node):
        restore_and_start(node, BACKUP)
        restore_and_start(node, OTHER)
        node.bootstrap(mode="update").ok()
        stop_all(node)
        restore(node, BACKUP).ok().untouched()
        node.bootstrap(mode="update", backup=BACKUP).ok()
        assert state(node)["history"] == [BACKUP, OTHER]
        assert node.path(DATABASE).read_bytes() == snapshot_of("other data")

    def test_begins_with_the_record_of_format_9ceef1f(self, node):
        node.write(f"{DISK}/restored-from", BACKUP)
        restore_and_start(node, OTHER)
        assert state(node)["history"] == [BACKUP, OTHER]


class TestAbort:
    def test_puts_the_old_data_back_and_starts_the_member_without_waiting(self, node):
        stop_all(node)
        restore(node).ok()
        assert state(node)["unstarted"] == BACKUP
        run = order(node, "abort-restore")
        assert (run.answer(), run.actions) == ({"isStarted": True}, STARTED)
        assert run.calls_with("systemctl start") == ["systemctl start --no-block etcd"]
        assert (node.read(DATABASE), node.archives(), state(node)["unstarted"]) == ("today's data", [], "")

    def test_is_refused_once_the_member_has_started_on_the_backup(self, node):
        begin(node).ok()
        restore_and_start(node, BACKUP)
        order(node, "abort-restore").refused("RESTORE_UNFINISHED", "too late").untouched()
        assert node.path(DATABASE).read_bytes() == SNAPSHOT

    def test_finds_the_old_data_after_attempts_with_two_backups(self, node):
        stop_all(node)
        restore(node).ok()
        restore(node, OTHER).ok()
        order(node, "abort-restore").ok()
        assert (node.read(DATABASE), node.archives()) == ("today's data", [])

    def test_does_not_start_a_member_that_had_no_data_on_an_older_archive(self, node):
        stop_all(node)
        node.lose_data()
        node.write(f"{DISK}/archive-20250101T000000Z/member/wal/0.wal", "")
        restore(node).ok()
        assert order(node, "abort-restore").answer() == {"isStarted": False}
        assert node.list(f"{DISK}/data") == []


class TestLeftUnfinishedInFormat9ceef1f:
    """Such a restore wrote no marker, did not note its archive, and archived the data of its own earlier attempts."""

    @staticmethod
    def leave(node, *archived):
        stop_all(node)
        node.lose_data()
        made_for = f"restoreFrom '{BACKUP}', etcd 3.5 and controllerCount 3"
        for hour, content in enumerate(archived):
            archive = f"{DISK}/archive-20260131T0{hour}0000Z"
            node.write(f"{archive}/member/wal/0.wal", "")
            node.write(f"{archive}/member/snap/db", content)
            moved_at = 100 * hour + 1
            os.utime(node.path(archive), (moved_at, moved_at))
            if content == "an attempt":
                node.write(f"{archive}/member/restored-for", made_for)
                os.utime(node.path(f"{archive}/member/restored-for"), (moved_at - 101, moved_at - 101))
        for name, content in (("wal/0.wal", ""), ("snap/db", SNAPSHOT), ("restored-for", made_for)):
            node.write(f"{DISK}/data/member/{name}", content)
        built_at = 100 * (len(archived) - 1) if archived[-1] != "ancient data" else 1000
        os.utime(node.path(f"{DISK}/data/member/restored-for"), (built_at, built_at))

    def test_is_reported_and_can_be_finished(self, node):
        self.leave(node, "today's data")
        assert state(node)["inProgress"] == {**dict.fromkeys(MARKER), "backup": BACKUP, "source": BACKUP}
        assert node.bootstrap(mode="update", backup=BACKUP).ok().actions == STARTED

    @pytest.mark.parametrize("archived", [["today's data"], ["ancient data", "today's data", "an attempt"]], ids=len)
    @pytest.mark.parametrize("is_retried", [False, True])
    def test_can_be_aborted(self, node, archived, is_retried):
        self.leave(node, *archived)
        if is_retried:
            restore(node).ok()
        order(node, "abort-restore").ok()
        assert node.read(DATABASE) == "today's data"

    def test_is_not_aborted_onto_data_that_was_archived_before_it(self, node):
        self.leave(node, "ancient data")
        assert order(node, "abort-restore").answer() == {"isStarted": False}


class TestAccess:
    def test_is_checked_by_a_read_a_write_and_a_delete(self, node, cluster):
        run = ask(node, "check-access")
        assert run.answer() == {"failure": "", "hasAuthentication": False}
        assert (run.order(" get /registry", " put ", " del "), cluster.keys) == (
            [" get /registry", " put ", " del "],
            {},
        )

    def test_fails_on_a_full_database(self, node, cluster):
        cluster.raise_alarm("NOSPACE")
        assert (
            "could not write a key: etcdserver: mvcc: database space" in ask(node, "check-access").answer()["failure"]
        )

    @pytest.mark.parametrize(
        "role, failure", [("root", ""), ("none", "could not read a key: etcdserver: permission denied")]
    )
    def test_reports_authentication(self, node, cluster, role, failure):
        cluster.role = role
        assert ask(node, "check-access").answer() == {"failure": failure, "hasAuthentication": True}


def test_a_backup_follows_a_restore_and_no_other_run(serving):
    node = serving(size=1)
    node.converge(bucket="my-backups").ok()
    node.membership().ok()
    restore_and_start(node, BACKUP)
    made = len(node.storage.objects)
    for _ in range(2):
        node.membership().ok()
        assert [name.startswith("origins/") for name in list(node.storage.objects)[made:]] == [True, False]
    after_restore = f"gs://my-backups/{list(node.storage.objects)[-1]}"
    later = ask(node, "backup-now").answer()["address"]
    backups = ask(node, "status").answer()["backups"]
    assert (backups["afterRestore"], backups["last"]) == (after_restore, later)


class TestKilledAtEveryStep:
    """Kills each request before every program that it starts, and before every file that it renames or deletes."""

    STEPS = [
        prepare,
        begin,
        lambda node: order(node, "disable-etcd"),
        restore,
        lambda node: node.bootstrap(mode="update", backup=BACKUP),
    ]

    @pytest.fixture
    def killed(self, serving, monkeypatch):
        """Yields a controller for each point of one step, with the steps before it done."""
        nodes = []
        for name in ("rename", "replace", "unlink", "rmdir"):

            def change(path, *arguments, real=getattr(Path, name), **options):
                if GUARD.is_on:
                    nodes[-1].execute(["sync", "before a change"], "")
                return real(path, *arguments, **options)

            monkeypatch.setattr(Path, name, change)

        def each_point(before, step):
            for point in count():
                nodes.append(node := serving(size=1))
                for earlier in before:
                    earlier(node).ok()
                node.kill_before("", skip=point)
                if step(node).exit_code != KILLED:
                    assert point > 0
                    return
                yield node

        return each_point

    def assert_continues(self, node, steps):
        for step in steps:
            step(node).ok()
        order(node, "end-restore").ok()
        assert (node.path(DATABASE).read_bytes(), node.etcd.serves, node.is_enabled) == (SNAPSHOT, True, True)
        assert [path.read_text() for path in node.path(DISK).glob("archive-*/member/snap/db")] == ["today's data"]
        assert self.leftovers(node) == ["origin", "restore-history"]

    def assert_aborts(self, node):
        order(node, "abort-restore").ok()
        order(node, "end-restore").ok()
        assert (node.read(DATABASE), node.etcd.serves, node.is_enabled) == ("today's data", True, True)
        assert self.leftovers(node) == []

    @staticmethod
    def leftovers(node):
        """A kill can leave an empty archive or a file that was about to be renamed, which nothing reads."""
        names = [name for name in node.list(DISK) if name not in ("data", "member-was-here", *node.archives())]
        return [name for name in names if not name.endswith(".new")]

    @pytest.mark.parametrize("index", range(len(STEPS)))
    def test_a_restore_can_be_continued(self, killed, index):
        for node in killed(self.STEPS[:index], self.STEPS[index]):
            has_started = BACKUP in state(node)["history"]
            self.assert_continues(node, self.STEPS[-2:] if has_started else self.STEPS)

    @pytest.mark.parametrize("index", range(len(STEPS)))
    def test_a_restore_can_be_aborted_unless_it_says_that_it_is_too_late(self, killed, index):
        for node in killed(self.STEPS[:index], self.STEPS[index]):
            if BACKUP in state(node)["history"]:
                order(node, "abort-restore").refused("RESTORE_UNFINISHED", "too late")
            else:
                self.assert_aborts(node)

    def test_an_abort_can_be_repeated(self, killed):
        for node in killed(self.STEPS[:4], lambda node: order(node, "abort-restore")):
            self.assert_aborts(node)

    def test_a_restore_can_be_continued_after_an_abort(self, killed):
        for node in killed(self.STEPS[:4], lambda node: order(node, "abort-restore")):
            self.assert_continues(node, self.STEPS)


def test_only_a_stop_by_the_restore_is_reported_as_disabled(node):
    begin(node).ok()
    stop_all(node)
    assert state(node)["isEtcdDisabled"] is False
    order(node, "disable-etcd").ok()
    assert state(node)["isEtcdDisabled"] is True
    order(node, "abort-restore").ok()
    assert state(node)["isEtcdDisabled"] is False


def test_the_program_learns_whether_there_is_data_to_lose_and_a_unit_to_disable(node):
    assert (state(node)["hasData"], state(node)["hasEtcdUnit"]) == (True, True)
    stop_all(node)
    node.path("/etc/systemd/system/etcd.service").unlink()
    assert (state(node)["hasData"], state(node)["hasEtcdUnit"]) == (True, False)
    node.path("/var/lib/etcd/member/wal/0.wal").unlink()
    assert state(node)["hasData"] is False


def test_silent_controllers_are_recorded_beside_the_marker_of_format_8b7490b2(node):
    stop_all(node)
    begin(node, "controller-1", "controller-2").ok()
    assert state(node)["silentAtStart"] == ["controller-1", "controller-2"]
    assert json.loads(node.read(f"{DISK}/restore-in-progress")) == MARKER
    order(node, "end-restore").ok()
    assert state(node)["silentAtStart"] is None


def test_a_member_that_a_restore_of_format_8b7490b2_has_stopped_is_recognised(node):
    node.write(f"{DISK}/restore-in-progress", json.dumps(MARKER))
    node.is_enabled = False
    found = state(node)
    assert (found["inProgress"], found["isEtcdDisabled"], found["silentAtStart"]) == (MARKER, True, None)
    assert found["mayHaveNewWrites"] is False


def test_a_stop_counts_only_until_the_member_writes_again(node):
    wal = "/var/lib/etcd/member/wal/0.wal"
    os.utime(node.path(wal), (1, 1))
    begin(node).ok()
    stop_all(node)
    assert state(node)["mayHaveNewWrites"] is True
    order(node, "disable-etcd").ok()
    assert state(node)["mayHaveNewWrites"] is False
    node.write(wal, "a write after `systemctl start etcd`")
    assert state(node)["mayHaveNewWrites"] is True


class TestThePhaseWarns:
    @pytest.mark.parametrize("is_prepared", [False, True])
    @pytest.mark.parametrize("revision, warnings", [(82, []), (NOW_US, ["restart every client"])], ids=["no", "yes"])
    def test_of_a_backup_that_is_ahead_of_the_clock(self, node, is_prepared, revision, warnings):
        node.storage.objects[NAME] = snapshot_of(f"revision={revision}")
        if is_prepared:
            prepare(node).ok()
        stop_all(node)
        assert ("prepared earlier" in restore(node).ok().warned(*warnings).stderr) == is_prepared

    def test_if_it_leaves_the_data_alone_because_the_backup_was_restored_before(self, node):
        restore_and_start(node, BACKUP)
        restore(node).ok().untouched().warned("has already been restored")
