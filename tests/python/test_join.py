"""A controller without usable data is removed from the cluster, and joins again as a learner."""

import re

import pytest
from fake_cluster import client_url, initial_cluster, peer_url
from fake_controller import DATABASE, DISK, PERMIT
from host.paths import BUCKET_RECORD
from phase_run import STARTED

# etcd is stopped before each of the two places at which old data may be archived.
JOINED = ["remove controller-0", "stop", "add controller-0", "stop", *STARTED, "promote controller-0"]
ALL = ["controller-0", "controller-1", "controller-2"]


@pytest.fixture
def lost(deploy):
    def create(*arguments, **options):
        node = deploy(*arguments, **options)
        node.lose_data()
        return node

    return create


@pytest.fixture
def node(lost):
    return lost()


def assert_joined_once(node):
    assert node.etcd.serves
    assert (node.cluster.names(), len(node.cluster.members)) == (ALL, 3)
    assert [state for state, _ in node.starts] == ["existing"]
    assert not node.exists(PERMIT)


def started_with(node):
    [(_, members)] = node.starts
    return ",".join(sorted(members.split(",")))


def replace_with_learner(cluster):
    cluster.remove(cluster[0].member)
    return cluster.add(0, learner=True)


class TestLostData:
    def test_the_member_is_removed_added_as_a_learner_and_promoted(self, node):
        old_id = node.etcd.member_id
        run = node.converge().ok()
        assert run.actions == JOINED
        assert run.calls_with("member add")[0].endswith(f"add controller-0 --peer-urls={peer_url(0)} --learner")
        assert_joined_once(node)
        assert node.etcd.member_id != old_id

    def test_it_joins_after_bootstrap_has_left_it_stopped(self, node):
        node.bootstrap(mode="update").ok().untouched()
        assert node.converge().ok().actions == JOINED

    def test_it_starts_with_the_members_that_etcd_lists_and_not_the_declared_ones(self, node):
        node.converge(size=5).ok()
        assert started_with(node) == initial_cluster(3)

    # systemd reads a carriage return in the permit as a line break, and would pass the rest to a script that runs as root.
    @pytest.mark.parametrize(
        "name", [f"controller-2={peer_url(2)}\rBASH_ENV=/tmp/x\rZ", f"controller-2, {peer_url(2)}"]
    )
    def test_another_members_unsafe_name_does_not_reach_the_permit(self, node, cluster, name):
        cluster[2].member.name = name
        node.converge().ok()
        assert started_with(node) == initial_cluster(3)

    def test_a_controller_that_is_not_listed_only_joins_even_while_the_database_is_full(self, node, cluster):
        cluster.remove(cluster[0].member)
        cluster.raise_alarm("NOSPACE")
        assert node.converge().ok().actions == JOINED[1:]

    def test_the_rest_of_its_data_is_archived_by_a_rename(self, node):
        node.write(DATABASE, "some of it")
        inode = node.path("/var/lib/etcd/member").stat().st_ino
        node.converge().ok()
        [archive] = node.archives()
        assert node.read(f"{DISK}/{archive}/member/snap/db") == "some of it"
        assert node.path(f"{DISK}/{archive}/member").stat().st_ino == inode

    def test_older_archives_are_kept_and_a_warning_names_the_new_one(self, node):
        node.write(DATABASE, "some of it")
        older = ["archive-20200101T000000Z", "archive-20210101T000000Z"]
        for name in older:
            node.write(f"{DISK}/{name}/db", name)
        run = node.converge().ok()
        *kept, newest = node.archives()
        assert [node.read(f"{DISK}/{name}/db") for name in kept] == older
        assert re.fullmatch(r"archive-\d{8}T\d{6}Z", newest)
        run.warned("with a new member ID", f"{DISK}/{newest}")

    def test_a_join_that_fails_later_has_named_its_archive(self, node, cluster):
        node.write(DATABASE, "some of it")
        cluster.refuse("member add", "etcdserver: unhealthy cluster")
        node.converge().refused("MEMBER_CHANGE_REFUSED").warned("with a new member ID", node.archives()[0])

    def test_a_snapshot_that_cannot_be_uploaded_causes_a_warning(self, node):
        BUCKET_RECORD.write_text("my-backups")
        node.storage.fail(403)
        node.converge().ok().warned("was not uploaded", "with a new member ID")

    def test_a_client_port_that_cannot_be_blocked_causes_a_warning(self, node):
        node.before_call("rule add", lambda: (2, "", "RTNETLINK answers: Operation not permitted"))
        node.converge().ok().warned("with a new member ID", "could not block the client port")

    def test_it_retries_until_the_cluster_accepts_a_learner(self, node, cluster):
        cluster.refuse("member add", "etcdserver: unhealthy cluster")
        node.clock.on_sleep(lambda: cluster.allow("member add"))
        assert node.converge().ok().actions.count("add controller-0") == 2

    def test_it_gives_up_if_the_cluster_never_accepts_a_learner(self, node, cluster):
        cluster.refuse("member add", "etcdserver: unhealthy cluster")
        node.converge().refused("MEMBER_CHANGE_REFUSED", "learner")
        assert node.starts == []

    def test_it_joins_with_authentication_if_the_certificates_user_is_root(self, node, cluster):
        cluster.role = "root"
        assert node.converge().ok().actions == JOINED


def test_a_member_that_was_removed_while_it_was_down_joins_without_its_old_data(node, cluster):
    node.write("/var/lib/etcd/member/wal/old.wal", "old")
    cluster.remove(cluster[0].member)
    node.converge().ok()
    assert_joined_once(node)
    assert node.list("/var/lib/etcd/member/wal") == ["0.wal"]


class TestLearner:
    def test_is_not_promoted_before_it_has_caught_up(self, node):
        node.etcd.lag = 1000
        run = node.converge().refused("NOT_CAUGHT_UP", "learner")
        assert run.actions == JOINED[:-1]
        assert len(run.calls_with("journalctl --unit etcd")) == 1

    def test_is_not_promoted_before_it_has_applied_anything(self, node):
        node.before_call("endpoint status", lambda: (0, '"RaftIndex" : 9\n"RaftAppliedIndex" : 0\n"DBSize" : 1\n', ""))
        assert node.converge().refused("NOT_CAUGHT_UP").actions == JOINED[:-1]

    def test_is_promoted_once_it_is_close_to_the_leader(self, node):
        node.etcd.lag = 999
        assert node.converge().ok().actions == JOINED

    def test_is_promoted_only_after_its_directories_are_synced(self, node):
        run = node.converge().ok()
        syncs = [f"fsync /var/lib/etcd/{directory}" for directory in ("member", "member/snap")]
        promotion = run.calls.index(run.calls_with("member promote")[0])
        assert [call for call in run.calls[:promotion] if call in syncs] == syncs

    @pytest.mark.parametrize("lag, promotion", [(999, ["member promote"]), (1000, [])])
    def test_has_its_client_port_closed_until_it_is_promoted_or_the_phase_fails(self, node, lag, promotion):
        node.etcd.lag = lag
        steps = node.converge().order("rule add", "rule del", "systemctl start", "member promote")
        assert steps == ["rule del", "rule add", "systemctl start", *promotion, "rule del"]
        assert not node.client_port_is_closed

    def test_is_promoted_by_the_next_run_if_this_one_gave_up(self, node, cluster):
        cluster.refuse("member promote", "etcdserver: can only promote a learner member which is in sync with leader")
        node.converge().refused("MEMBER_CHANGE_REFUSED", "promote")
        cluster.allow("member promote")
        assert node.converge().ok().actions == ["promote controller-0"]

    def test_is_started_by_the_next_run_if_it_is_down(self, node, cluster):
        replace_with_learner(cluster).client_urls = [client_url(0)]
        node.write("/var/lib/etcd/member/wal/0.wal", "")
        node.write(DATABASE, "")
        assert node.converge().ok().actions == [*STARTED, "promote controller-0"]

    def test_is_replaced_if_it_has_started_and_then_lost_its_data(self, node, cluster):
        cluster[0].member.is_learner = True
        assert node.converge().ok().actions == JOINED


class TestInterruptedJoin:
    @pytest.mark.parametrize(
        "call",
        ["member remove", "member add", "systemctl stop", "systemctl enable", "systemctl start", "member promote"],
    )
    def test_is_finished_by_the_next_run(self, node, call):
        node.kill_before(call)
        node.converge().killed()
        node.converge().ok()
        assert_joined_once(node)
        assert not node.client_port_is_closed

    def test_keeps_the_learner_that_it_has_added(self, node, cluster):
        replace_with_learner(cluster)
        run = node.converge().ok()
        assert run.actions == ["stop", *STARTED, "promote controller-0"]
        assert "continuing an interrupted join" in run.stderr
        assert_joined_once(node)

    def test_of_a_new_controller_does_not_keep_a_lost_member_from_rejoining(self, node, cluster):
        cluster.add(3, learner=True)
        node.converge(size=5).ok().warned("with a new member ID", "which never started")
        assert_joined_once(node)

    def test_promotes_the_learner_although_another_member_briefly_has_a_stale_list(self, node, cluster):
        node.kill_before("member promote")
        node.converge().killed()
        cluster[2].stale_members = [cluster[1].member, cluster[2].member]
        node.clock.on_sleep(lambda: setattr(cluster[2], "stale_members", None))
        assert node.converge().ok().actions == ["promote controller-0"]
        assert_joined_once(node)

    def test_never_starts_a_removed_members_data_as_the_new_member(self, node, cluster):
        node.write("/var/lib/etcd/member/wal/old.wal", "old")
        cluster.remove(cluster[0].member)
        node.kill_before("systemctl stop")
        node.converge().killed()
        node.converge().ok()
        assert node.list("/var/lib/etcd/member/wal") == ["0.wal"]
        assert_joined_once(node)

    @pytest.mark.parametrize("request_", ["member remove", "member add", "member promote", "snapshot save"])
    def test_continues_at_once_if_only_an_answer_was_lost(self, node, cluster, request_):
        cluster.lose_answer(request_)
        assert node.converge().ok().actions == JOINED
        assert cluster.lost_answers == set()
        assert_joined_once(node)


class TestJoinIsRefused:
    def test_while_no_other_member_runs(self, node, cluster):
        cluster[1].stop()
        cluster[2].stop()
        run = node.converge().refused("NO_QUORUM", "etcd-on-gce status", "empty cluster").untouched()
        assert f"{client_url(1)} not healthy; {client_url(2)} not healthy" in run.stderr

    def test_for_the_only_member(self, lost):
        run = lost(size=1).converge().refused("NO_QUORUM", "restore").untouched()
        # The same run may just have deleted the data disk.
        assert "nothing was changed" not in run.error

    def test_while_a_member_answers_but_has_no_quorum(self, node, cluster):
        cluster[2].stop()
        run = node.converge().refused("NO_QUORUM", "etcd-on-gce status").untouched()
        # The stopped member still has its data, so a restore would lose writes for no reason.
        assert "restore" not in run.error

    def test_while_the_members_disagree_on_the_member_list(self, node, cluster):
        cluster[2].stale_members = [cluster[2].member]
        assert f"{client_url(2)} says: " in node.converge().blocked_by("MEMBERS_DISAGREE").stderr

    def test_while_a_member_has_an_unsafe_peer_url(self, node, cluster):
        cluster[2].member.peer_urls = ["https://odd_host:2380"]
        node.converge().blocked_by("MEMBER_LIST_INVALID")

    def test_while_another_member_is_unhealthy(self, lost):
        node = lost(size=5)
        node.cluster[2].hangs = True
        node.converge().blocked_by(("MEMBER_UNHEALTHY", client_url(2)))

    def test_while_an_alarm_other_than_nospace_is_raised(self, node, cluster):
        cluster.raise_alarm("NOSPACE")
        cluster.raise_alarm("CORRUPT")
        assert "alarm:NOSPACE" not in node.converge().blocked_by(("ALARM_RAISED", "alarm:CORRUPT")).stderr

    def test_while_another_controller_is_a_learner(self, node, cluster):
        cluster.add(3, learner=True, named=True).client_urls = [client_url(3)]
        node.converge(size=5).refused("JOIN_UNFINISHED", "controller-3", "etcdctl member remove").untouched()

    def test_while_a_learner_that_somebody_else_has_added_has_yet_to_start(self, node, cluster):
        remove = f"etcdctl member remove {cluster.add(3, learner=True).id:x}"
        run = node.converge().refused("JOIN_UNFINISHED", peer_url(3), "has never started", remove).untouched()
        assert "still joining" not in run.stderr

    def test_while_the_data_disk_is_not_mounted(self, node):
        node.is_mounted = False
        node.converge().refused("DISK_NOT_MOUNTED").untouched()

    def test_with_etcds_error_if_the_certificates_user_has_no_permissions(self, node, cluster):
        cluster.role = "none"
        assert "etcdserver: permission denied" in node.converge().refused("SNAPSHOT_FAILED").untouched().stderr

    @pytest.mark.parametrize("largest", [1, 2])
    def test_unless_two_copies_of_the_largest_database_fit(self, node, cluster, largest):
        cluster[largest].database_size = 5000 << 20
        node.converge().blocked_by(("DATA_DISK_FULL", "10000 MiB free", "10258 MiB"))

    def test_while_a_member_does_not_report_its_size(self, node, cluster):
        cluster.refuse("endpoint status", at=2)
        node.converge().blocked_by(("MEMBER_UNHEALTHY", client_url(2), "database"))


class TestVersions:
    """A controller without data is never the first to run a minor version: there is no data to check the upgrade on."""

    @pytest.fixture
    def node(self, lost):
        return lost("3.5.33")

    def test_it_joins_with_the_version_that_the_others_run(self, node):
        assert node.converge("3.5.33").ok().actions == JOINED

    def test_it_joins_with_a_newer_patch_version(self, lost):
        assert lost("3.5.32").converge("3.5.33").ok().actions == JOINED

    def test_it_is_not_the_first_with_a_new_minor_version(self, node):
        node.converge("3.6.14").blocked_by(("UPGRADE_TOO_EARLY", "etcd 3.6 yet", "set etcdVersion 3.5.33"))

    def test_not_even_if_an_earlier_run_has_added_it_as_a_learner(self, node, cluster):
        replace_with_learner(cluster)
        node.converge("3.6.14").blocked_by(("UPGRADE_TOO_EARLY", "set etcdVersion 3.5.33"))

    def test_it_joins_in_the_middle_of_an_upgrade(self, node, cluster):
        cluster[1].version = "3.6.14"
        assert node.converge("3.6.14").ok().actions == JOINED

    def test_it_starts_3_6_under_a_leader_on_3_6_which_has_no_v2_requests_to_send(self, node, cluster):
        cluster[2].version = "3.6.14"
        assert node.converge("3.6.14").ok().actions == [*JOINED[:3], "move-leader controller-2", *JOINED[3:]]

    def test_it_joins_with_3_7_only_once_no_member_can_send_it_log_entries_of_3_5(self, lost):
        node = lost("3.6.14")
        node.cluster[1].version = "3.7.3"
        node.converge("3.7.3").blocked_by(("UPGRADE_TOO_EARLY", "log entries", "set etcdVersion 3.6.14"))
        node.cluster[2].version = "3.7.3"
        node.converge("3.7.3").ok()

    def test_it_does_not_join_with_an_older_minor_version(self, lost):
        lost("3.6.14").converge("3.5.33").blocked_by(("UPGRADE_PATH", "only a healthy member"))

    def test_it_does_not_join_with_a_minor_version_that_another_member_is_too_old_for(self, node, cluster):
        cluster[1].version, cluster[2].version = "3.5.20", "3.6.14"
        node.converge("3.6.14").blocked_by(("UPGRADE_PATH", f"{client_url(1)} runs etcd 3.5.20", "3.5.32 or later"))


def test_a_join_waits_for_a_member_whose_reads_have_stalled(node, cluster):
    node.lose_data()
    cluster[2].stall_reads(8)
    node.converge().ok()
    assert node.etcd.serves
