"""`converge` does the least that is needed: nothing, a certificate reload or a restart. test_join.py has the joins."""

import re

import pki
import pytest
from fake_cluster import client_url, initial_cluster, peer_url
from fake_controller import DISK, ETCD_ENV, OTHER_ENV
from phase_run import RESTARTED, RUN_ID, STARTED

DECLARED_UNIT = "/var/lib/etcd-node/declared/etcd.service"


class TestNoRestart:
    def test_when_etcd_runs_the_declared_configuration(self, node):
        assert "the member is up to date" in node.converge().ok().untouched().stderr

    def test_when_only_pulumis_triggers_changed(self, node):
        node.converge(triggers={"pki": "2", "instance": "2"}).ok().untouched()

    def test_when_an_interrupted_run_installed_settings_that_were_since_reverted(self, node):
        reverted = node.config_hash()
        node.declare(OTHER_ENV)
        node.converge(config=reverted).refused("OPTIONS_MISMATCH", "--replace").untouched()

    def test_when_more_members_are_declared(self, node):
        node.converge(size=4).ok().untouched()
        assert f"INITIAL_CLUSTER={initial_cluster(4)}\n" in node.read("/etc/etcd/node.env")

    def test_when_only_the_certificate_changed_and_both_ports_are_checked(self, node):
        renewed = pki.issue("renewed")
        node.bootstrap(renewed).ok()
        run = node.converge().ok()
        assert run.actions == []
        assert node.read("/etc/etcd/kubernetes.pem") == renewed.cert
        assert re.findall(r"s_client -connect (\S+)", "\n".join(run.calls)) == [f"{node.ip}:2379", f"{node.ip}:2380"]

    def test_when_etcd_keeps_serving_the_old_certificate(self, node):
        node.etcd.use(pki.issue())
        node.bootstrap(pki.issue("renewed")).ok()
        assert node.converge().refused("CERTIFICATE_NOT_SERVED").actions == []

    @pytest.mark.parametrize("env", [f"# why\n{ETCD_ENV}", f"{ETCD_ENV}  # indented\n", f"\n{ETCD_ENV}\n \t\n"])
    def test_for_comments_and_empty_lines_in_the_settings(self, node, env):
        node.declare(env)
        assert node.converge().ok().actions == []
        assert node.read("/etc/etcd/etcd.env") == env

    def test_for_a_comment_in_the_unit_which_systemd_still_reloads(self, node):
        unit = f"# why\n\n{node.read(DECLARED_UNIT)}"
        node.write(DECLARED_UNIT, unit)
        run = node.converge().ok()
        assert (run.actions, run.calls_with("systemctl enable")) == ([], ["systemctl enable --quiet etcd"])
        assert node.read("/etc/systemd/system/etcd.service") == unit

    def test_when_a_comment_is_removed(self, deploy):
        node = deploy(env=f"# for a while\n{ETCD_ENV}")
        node.declare(ETCD_ENV)
        assert node.converge().ok().actions == []


class TestOneRestart:
    def test_when_the_settings_changed(self, node):
        node.declare(OTHER_ENV)
        assert node.converge().ok().actions == RESTARTED
        assert node.read("/etc/etcd/etcd.env") == OTHER_ENV
        node.converge().ok().untouched()

    @pytest.mark.parametrize(
        "before, after", [("#ETCD_PRE_VOTE=true", "ETCD_PRE_VOTE=true"), ("ETCD_NOTE=a#b", "ETCD_NOTE=a#c")]
    )
    def test_for_a_change_that_only_looks_like_a_comment(self, deploy, before, after):
        node = deploy(env=f"{ETCD_ENV}{before}\n")
        node.declare(f"{ETCD_ENV}{after}\n")
        assert node.converge().ok().actions == RESTARTED

    def test_when_the_unit_changed_after_systemd_has_reloaded_it(self, node):
        node.write(DECLARED_UNIT, "[Unit]\nDescription=other\n")
        run = node.converge().ok()
        assert run.actions == RESTARTED
        assert run.order("systemctl enable", "systemctl restart")[:2] == ["systemctl enable", "systemctl restart"]

    def test_when_the_ca_bundle_changed(self, node):
        both = pki.issue(trusted=[1, 2])
        node.bootstrap(both).ok()
        assert node.converge().ok().actions == RESTARTED
        assert node.etcd.trusted == both.ca

    def test_when_the_version_changed_with_every_binary_switched(self, node):
        assert node.converge("3.5.33").ok().actions == RESTARTED
        assert (node.linked_version("etcd"), node.linked_version("etcdctl")) == ("3.5.33", "3.5.33")

    def test_by_the_next_run_if_this_one_was_killed_just_before(self, node):
        node.declare(OTHER_ENV)
        node.kill_before("systemctl restart etcd")
        node.converge().killed()
        assert node.read("/etc/etcd/etcd.env") == OTHER_ENV
        assert node.converge().ok().actions == RESTARTED

    def test_although_a_declared_controller_has_not_joined_yet(self, node):
        node.declare(OTHER_ENV)
        assert node.converge(size=5).ok().actions == RESTARTED

    def test_of_a_member_that_is_down_although_a_second_one_is_too(self, node, cluster):
        node.declare(OTHER_ENV)
        node.etcd.stop("failed")
        cluster[1].stop()
        assert node.converge().ok().actions == RESTARTED

    def test_of_the_only_member(self, deploy):
        node = deploy(size=1)
        node.declare(OTHER_ENV)
        assert node.converge().ok().actions == RESTARTED


class TestRestartIsRefused:
    @pytest.fixture(autouse=True)
    def changed_settings(self, node):
        node.declare(OTHER_ENV)

    def test_while_another_member_is_unhealthy(self, node, cluster):
        cluster[2].hangs = True
        run = node.converge().blocked_by(("MEMBER_UNHEALTHY", client_url(2)))
        run.refused("MEMBER_UNHEALTHY", "nothing was changed on controller-0", "run 'pulumi up' again")

    def test_while_no_other_member_answers(self, node, cluster):
        cluster[1].fails_clients = cluster[2].fails_clients = True
        run = node.converge().blocked_by(("MEMBER_UNHEALTHY", client_url(1)), ("MEMBER_UNHEALTHY", client_url(2)))
        assert f"{client_url(1)} not healthy; {client_url(2)} not healthy" in run.stderr

    def test_while_the_members_disagree_on_the_member_list(self, node, cluster):
        cluster[2].stale_members = [cluster[0].member, cluster[2].member]
        node.converge().blocked_by("MEMBERS_DISAGREE")

    def test_while_there_is_a_learner(self, node, cluster):
        cluster.grow([3])
        cluster[3].member.is_learner = True
        node.converge().blocked_by("JOIN_UNFINISHED")

    @pytest.mark.parametrize("learner", [False, True])
    def test_while_a_member_has_never_started(self, node, cluster, learner):
        added = cluster.add(3, learner=learner)
        run = node.converge().blocked_by(("JOIN_UNFINISHED", peer_url(3)))
        assert f"etcdctl member remove {added.id:x}" in run.stderr

    def test_while_an_undeclared_member_is_unhealthy(self, node, cluster):
        cluster.grow([3])
        cluster[3].stop()
        node.converge().blocked_by(("MEMBER_UNHEALTHY", client_url(3)))

    def test_while_an_alarm_is_raised(self, node, cluster):
        cluster.raise_alarm("NOSPACE")
        node.converge().blocked_by(("ALARM_RAISED", f"memberID:{cluster[1].member_id} alarm:NOSPACE"))

    def test_for_an_alarm_although_the_first_member_does_not_report_alarms(self, node, cluster):
        cluster.raise_alarm("CORRUPT")
        cluster.refuse("alarm list", at=0)
        node.converge().blocked_by(("ALARM_RAISED", "alarm:CORRUPT"))

    def test_while_no_member_reports_alarms(self, node, cluster):
        cluster.refuse("alarm list")
        node.converge().blocked_by("NO_QUORUM")

    def test_with_all_reasons_at_once(self, node, cluster):
        cluster[2].hangs = True
        cluster.raise_alarm("CORRUPT")
        node.converge().blocked_by(("MEMBER_UNHEALTHY", client_url(2)), ("ALARM_RAISED", "alarm:CORRUPT"))

    @pytest.mark.parametrize("request_", ["alarm list", "member list"])
    def test_when_etcdctl_is_killed_and_the_next_run_continues(self, node, request_):
        node.before_call(request_, lambda: (-9, "", ""))
        node.converge().refused("CHECK_INTERRUPTED", "etcdctl was killed").untouched()
        node.hooks.clear()
        assert node.converge().ok().actions == RESTARTED


class TestFailedRestart:
    @pytest.fixture(autouse=True)
    def bad_settings(self, node):
        node.declare(OTHER_ENV)
        node.instead_of_start = lambda: node.etcd.stop("failed")
        node.etcd.journal.append("unknown flag --nonsense")

    def test_is_reported_with_the_end_of_etcds_journal(self, node):
        run = node.converge().refused("SELF_UNHEALTHY", "'journalctl -u etcd' on controller-0")
        assert "unknown flag --nonsense\n" in run.stderr
        assert run.actions == RESTARTED

    def test_is_repaired_by_reverting_the_settings(self, node):
        node.converge().refused("SELF_UNHEALTHY")
        node.instead_of_start = None
        node.declare(ETCD_ENV)
        assert node.converge().ok().actions == RESTARTED

    def test_includes_a_member_that_does_not_catch_up(self, node):
        node.instead_of_start, node.etcd.lag = None, 1000
        node.converge().refused("NOT_CAUGHT_UP")


def test_a_stopped_member_is_started_although_another_one_is_down(node, cluster):
    node.etcd.stop("failed")
    cluster[2].hangs = True
    assert node.converge().ok().actions == STARTED


class TestStartingMember:
    """Enough members run for a quorum."""

    @pytest.mark.parametrize("size, stopped", [(3, []), (3, [2]), (1, [])])
    def test_is_waited_for(self, deploy, size, stopped):
        node = deploy(size=size)
        node.etcd.stay_activating()
        for index in stopped:
            node.cluster[index].stop()
        node.clock.on_sleep(node.etcd.start)
        assert "waiting for a quorum" not in node.converge().ok().untouched().stderr
        assert node.etcd.serves

    def test_is_waited_for_until_a_founder_that_was_slow_to_vote_gives_it_a_quorum(self, node, cluster):
        cluster[1].hangs = cluster[2].hangs = True
        node.etcd.start()
        node.clock.on_sleep(cluster[1].start)
        node.converge().ok().untouched()
        assert node.etcd.serves

    def test_that_never_becomes_healthy_fails_the_phase(self, node):
        node.etcd.stay_activating()
        node.converge().refused("SELF_UNHEALTHY").untouched()

    def test_that_fails_is_reported_with_the_health_of_the_others(self, node, cluster):
        node.etcd.stay_activating()
        cluster[2].hangs = True
        run = node.converge().refused("SELF_UNHEALTHY").untouched()
        assert f"{client_url(1)} healthy; {client_url(2)} not healthy" in run.stderr

    def test_is_restarted_if_its_settings_have_been_fixed(self, node):
        node.etcd.stay_activating()
        node.declare(OTHER_ENV)
        assert node.converge().ok().actions == RESTARTED


class TestWithoutMajority:
    """After all VMs were stopped, the first member to start cannot become healthy until more have followed."""

    @pytest.fixture
    def node(self, deploy):
        node = deploy()
        node.cluster[1].stop()
        node.cluster[2].stop()
        node.etcd.start()
        return node

    @pytest.mark.parametrize("size, running", [(3, 1), (5, 2)])
    def test_a_starting_member_passes_without_waiting(self, deploy, size, running):
        node = deploy(size=size)
        for index in range(running, size):
            node.cluster[index].stop()
        node.etcd.start()
        node.clock.on_sleep(lambda: pytest.fail("it waited"))
        assert "waiting for a quorum" in node.converge().ok().untouched().stderr

    def test_it_passes_although_systemd_reports_it_as_active(self, node):
        node.etcd.state = "active"
        assert "waiting for a quorum" in node.converge().ok().stderr

    def test_it_gets_a_renewed_certificate(self, node):
        node.bootstrap(pki.issue("renewed")).ok()
        node.converge().ok()
        assert node.read("/etc/etcd/kubernetes.pem") == pki.issue("renewed").cert

    def test_it_does_not_pass_with_changed_settings(self, node):
        node.declare(OTHER_ENV)
        run = node.converge().refused("NO_QUORUM", "waiting for a quorum").untouched()
        assert f"{client_url(1)} not healthy; {client_url(2)} not healthy" in run.stderr

    def test_a_member_in_a_crash_loop_gets_changed_settings(self, node):
        node.etcd.crash_loop()
        node.declare(OTHER_ENV)
        assert node.converge().ok().warned("crash loop").actions == STARTED
        assert node.read("/etc/etcd/etcd.env") == OTHER_ENV

    def test_a_stopped_member_does_not_get_changed_settings(self, node):
        node.etcd.stop("failed")
        node.declare(OTHER_ENV)
        assert "waiting for a quorum" not in node.converge().blocked_by("NO_QUORUM").stderr


class TestUnreadableData:
    LINES = [
        "panic: tocommit(458) is out of range [lastIndex(3)]. Was the raft log corrupted, truncated, or lost?",
        '{"level":"fatal","msg":"failed to read WAL, cannot be repaired","error":"wal: crc mismatch"}',
        '{"level":"panic","msg":"failed to recover v3 backend from snapshot"}',
    ]

    @pytest.mark.parametrize("line", LINES)
    def test_is_recognised_and_the_error_says_how_to_rejoin(self, node, line):
        node.etcd.crash_loop()
        node.etcd.journal.append(line)
        node.converge().refused("DATA_UNREADABLE", "sudo mv", "--replace '**::member-0-converge'")

    @pytest.mark.parametrize("size", [1, 3])
    def test_is_not_to_be_moved_aside_if_it_may_be_the_only_copy(self, deploy, size):
        node = deploy(size=size)
        node.cluster[1].hangs = node.cluster[2].hangs = True
        node.etcd.journal.append(self.LINES[0])
        # Between two crashes it listens for a moment.
        node.etcd.stay_activating()
        node.clock.on_sleep(node.etcd.crash_loop)
        run = node.converge().refused("DATA_UNREADABLE", "only copy", "docs/operate/restore.md")
        assert "sudo mv" not in run.stderr


class TestUnmountedDisk:
    """An unmounted disk looks like lost data."""

    @pytest.fixture(autouse=True)
    def unmounted(self, node):
        node.etcd.stop("failed")
        node.is_mounted = False

    @pytest.mark.parametrize("mode", ["create", "update"])
    def test_bootstrap_does_not_start_the_member(self, node, mode):
        node.bootstrap(mode=mode).refused("DISK_NOT_MOUNTED", "systemctl status var-lib-etcd.mount").untouched()

    def test_converge_neither_removes_nor_wipes_nor_restarts_it(self, node):
        node.declare(OTHER_ENV)
        node.converge().refused("DISK_NOT_MOUNTED").untouched()

    def test_it_starts_on_its_data_once_the_disk_is_back(self, node):
        node.is_mounted = True
        assert node.bootstrap(mode="update").ok().actions == STARTED
        node.converge().ok().untouched()
        assert node.exists(f"{DISK}/data/member/wal/0.wal")


class TestRunId:
    """The next phase gets it on stdin, so that Pulumi runs that phase whenever this one has run."""

    def test_differs_in_every_run_with_or_without_a_restart(self, node):
        runs = [node.converge(stdin="run 5d4c1c3e-1111-4222-8333-444455556666\n") for _ in range(2)]
        node.declare(OTHER_ENV)
        ids = {run.ok().stdout for run in [*runs, node.converge()]}
        assert len(ids) == 3 and all(re.fullmatch(RUN_ID, each) for each in ids)

    def test_is_not_printed_by_a_phase_that_fails(self, node):
        node.is_mounted = False
        assert [run.refused("DISK_NOT_MOUNTED").stdout for run in (node.converge(), node.bootstrap())] == ["", ""]
