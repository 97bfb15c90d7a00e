"""
Checks that the tests notice a broken safety condition: `python3 scripts/break_safety_conditions.py [PATH...]`. It
breaks one condition at a time in a temporary copy of the repository, and expects the named test file to fail. With
paths, it breaks only the conditions whose source or test is in those files or folders. It needs neither root nor a lab.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

REPOSITORY = Path(__file__).resolve().parent.parent


class Break(NamedTuple):
    file: str
    # Text that occurs exactly once in the file.
    condition: str
    replacement: str
    # The test file that should notice.
    tests: str
    # Runs only the Jest tests whose name contains this text.
    test_name: str = ""


SIMULATION = "tests/unit/simulation/promise.test.ts"
ROLLOUT = "components/rollout/rollout.ts"
QUEUE = "components/rollout/queue.ts"
STEPS = "components/rollout/controllerSteps.ts"
STOP_RULE = "remote/cluster/stop_rule.py"
VM_CHANGE = "a fault and a kill at any moment of a machine type, with 3"
RESTART = "a fault and a kill at any moment of a setting that restarts etcd, with 3"
TWO_FAULTS = "two faults before a machine type, with 3"

# The part of the simulation that `npm test` runs has to catch these by itself.
SIMULATED_BREAKS = [
    Break(file, condition, replacement, SIMULATION, test_name)
    for file, condition, replacement, test_name in [
        # Ignoring a "no" from the stop rule.
        (STEPS, 'if (verdict.answer !== "yes")', "if (false)", VM_CHANGE),
        ("remote/cluster/stopping.py", "refuse_on(declared, verdict.reasons)", "pass", RESTART),
        # Not taking the lock.
        (STOP_RULE, "holder = cluster.lock(stop.holder)", "holder = stop.holder", VM_CHANGE),
        # Releasing it early.
        (
            ROLLOUT,
            "requirePermissionToStop();",
            "requirePermissionToStop().then(() => steps.releaseLock());",
            VM_CHANGE,
        ),
        ("remote/cluster/stopping.py", "yield", "yield cluster.unlock(stop.holder)", RESTART),
        # Counting no answer as healthy: from a controller, and from a member.
        (STEPS, 'return { answer: "no", reasons,', 'return { answer: "yes", reasons,', TWO_FAULTS),
        ("remote/cluster/blockers.py", "if not healthy]", "if not healthy and accepts_tcp(endpoint)]", VM_CHANGE),
        # Not waiting for the member. The stop rule still refuses the next stop, so it is the recovery that fails.
        (ROLLOUT, "await recover([...earlier, stopped], stopped);", "", VM_CHANGE),
        # Putting a healthy member before one that is down. The same goes for this one.
        (QUEUE, "PLACES.indexOf(place)", '(place === "serving" ? -1 : PLACES.indexOf(place))', VM_CHANGE),
        # Deleting a disk that the settings keep, or without the stop rule's check.
        ("core/plan/controllerPlan.ts", "!disk || losesData", "true", "--replace of one data disk, with 3"),
        (ROLLOUT, '!== "running" && !losesData', '!== "running"', "a data disk type, with 3"),
        # Not asking for consent.
        ("core/plan/dataDisks.ts", "acceptDataLoss === consent", "true", "a data disk type, with 1"),
        # Not naming the command that a plain `up` needs, or the way out of a run that cannot finish.
        (STEPS, 'status === "missing" || status === "new"', "false", VM_CHANGE),
        (STEPS, "first go back to the settings that keep it, and ", "", "a data disk type, with 3"),
    ]
]

BREAKS = [
    *SIMULATED_BREAKS,
    # A second check hides this from the simulation: the other controllers are asked first, and they only agree while
    # they have a quorum.
    Break(
        STEPS,
        "holder: this.holder, deletesData,",
        "holder: this.holder, deletesData: false,",
        "tests/unit/components/rollout/controllerSteps.test.ts",
    ),
    # Counting a silent member as healthy in the stop rule. The check of the peers' connections hides this from the
    # simulation.
    Break(
        "remote/cluster/health.py",
        "if not are_healthy[endpoint]]",
        "if not are_healthy[endpoint] and endpoint in statuses]",
        "tests/python/test_stop_rule.py",
    ),
    # Succeeding although a VM that was to be started is still stopped.
    Break(
        STEPS,
        'if (outcome === "not-started") this',
        "if (false) this",
        "tests/unit/components/rollout/stoppedVm.test.ts",
    ),
    # A restart that does not wait for its member cannot break the promise, because the stop rule refuses the next one.
    Break(
        "remote/phases/converge.py",
        "wait_for_self(declared)\n    return watched",
        "pass\n    return watched",
        "tests/python/test_converge.py",
    ),
    Break(STOP_RULE, "elif member in unhealthy:", "elif False:", "tests/python/test_converge.py"),
    Break(STOP_RULE, 'if not f"{holder}/".startswith(f"{stop.holder}/"):', "if False:", "tests/python/test_rollout.py"),
    Break(STOP_RULE, "and len(serving) > len(voters) // 2", "", "tests/python/test_stop_rule.py"),
    Break(STOP_RULE, "if waits_for_reads and health.may_be_stalled:", "if False:", "tests/python/test_stop_rule.py"),
    # Stopping the former leader on the answer from before the transfer.
    Break(
        "remote/cluster/handover.py",
        "return may_stop(cluster, stop)",
        "return verdict",
        "tests/python/test_handover.py",
    ),
    Break("remote/phases/bootstrap.py", "if MEMBER_WAS_HERE.exists():", "if False:", "tests/python/test_bootstrap.py"),
    Break("remote/cluster/join.py", "entries_behind(declared) < MAX_LAG", "True", "tests/python/test_join.py"),
    *(
        Break("remote/cluster/removed_member.py", condition, replacement, "tests/python/test_added_again.py")
        for condition, replacement in [
            ("None if own.name else ", ""),
            ("return cluster_ids_of(declared, members) == {ids.cluster}", "return True"),
            ("in [member.id for member in members]", "== own.id"),
            ("refuse_data_of_other_cluster(declared, members)", "pass"),
            ("return bool(ids)", "return True"),
        ]
    ),
    Break("remote/cluster/join.py", " and not has_wal()", "", "tests/python/test_added_again.py"),
    Break("remote/phases/membership.py", "member.id == leader))", "False))", "tests/python/test_membership.py"),
    Break("remote/cluster/versions.py", "if new > old + 1:", "if False:", "tests/python/test_upgrade.py"),
    Break(
        "remote/cluster/certificates.py",
        "if served and not is_issued_by(",
        "if False and not is_issued_by(",
        "tests/python/test_ca_rotation.py",
    ),
    Break(
        "remote/backups/database_copy.py",
        "os.pread(database.fileno(), META_BYTES, 0) != meta",
        "False",
        "tests/python/test_send_data.py",
    ),
    Break("remote/backups/revision.py", "if start <= served:", "if False:", "tests/python/test_restore.py"),
    Break(
        "remote/host/disk.py",
        'elif status != 0 or kind.strip() != "ext4":',
        "elif False:",
        "tests/python/test_install.py",
    ),
    # Taking a disk for blank without looking at its superblock.
    Break("remote/host/disk.py", "--bytes=2048", "--bytes=1024", "tests/python/test_install.py"),
    Break("remote/host/data_presence.py", "--bytes=2048", "--bytes=1024", "tests/python/test_data_state.py"),
    # Restoring a snapshot without verifying its checksum.
    Break(
        "remote/backups/restored_data.py",
        "version, file, directory, *flags)",
        'version, file, directory, "--skip-hash-check", *flags)',
        "tests/python/test_restore.py",
    ),
    # Judging a database by one of its two headers.
    Break("cli/backups/snapshotFile.ts", "Math.min(", "Math.max(", "tests/unit/cli/backups/snapshotFile.test.ts"),
    # Deploying any change without a reviewer, because this workflow has no matrix.
    Break(
        ".github/workflows/up-stack.yml",
        "outputs.suffixes)[inputs.stack])]",
        "outputs.suffixes)[matrix.stack])]",
        "tests/unit/github/safeOnly.test.ts",
        "takes an override",
    ),
    # Not waiting for a step that does nothing under Pulumi's mocks.
    *(
        Break(file, f"await {call}", f"void {call}", "tests/unit/components/rollout/pendingHostKeys.test.ts")
        for file, call in [
            ("components/rollout/schedule.ts", "requireConsoleInUp"),
            ("components/resources/controllerVm.ts", "access.waitForLogin"),
            ("components/rollout/liveSteps.ts", "VmAccess.of(vm).waitForLogin"),
        ]
    ),
    Break(STEPS, 'if (verdict.answer !== "yes")', "if (false)", "tests/unit/components/rollout/rollingChange.test.ts"),
    Break(
        STEPS, 'return outcome === "restarted";', "return false;", "tests/unit/components/rollout/rollingChange.test.ts"
    ),
    Break(ROLLOUT, '!== "running" && !losesData', '!== "running"', "tests/unit/components/rollout/rollout.test.ts"),
    Break("core/plan/controllerPlan.ts", "losesData ||\n", "\n", "tests/unit/core/plan/controllerPlan.test.ts"),
    Break(
        "components/resources/controllerVm.ts",
        "deleteBeforeReplace: mayReplaceDisk,",
        "deleteBeforeReplace: true,",
        "tests/unit/components/resources/replacements.test.ts",
    ),
    Break(
        "components/resources/network.ts",
        "{ deleteBeforeReplace: false }",
        "{}",
        "tests/unit/components/resources/replacements.test.ts",
    ),
    Break(
        "components/resources/clusterRestore.ts",
        "if (mismatch) await",
        "if (false) await",
        "tests/unit/components/resources/clusterRestore.test.ts",
    ),
    Break(
        "components/rollout/restoreAdmission.ts",
        "includesBackup(history, backup)",
        "false",
        "tests/unit/components/resources/clusterRestore.test.ts",
    ),
    *(
        Break(ROLLOUT, condition, replacement, "tests/unit/components/rollout/rollout.test.ts")
        for condition, replacement in [
            ("isRolling && haveRun.includes(true)", "false"),
            ("if (!areServing)", "if (false)"),
            (' || member?.state === "unknown"', ""),
        ]
    ),
    Break(
        "components/clusterRun.ts", "[this.registration.track]", "[]", "tests/unit/components/engine/failClosed.test.ts"
    ),
    Break(
        "cli/health/paths.ts",
        "!isBlocked(a, b) || !isBlocked(b, a)",
        "!isBlocked(a, b) && !isBlocked(b, a)",
        "tests/unit/cli/health/paths.test.ts",
    ),
    Break(
        "components/rollout/restoreAdmission.ts",
        "await requireConsent(plan, cluster, answers);",
        "",
        "tests/unit/components/rollout/restoreConsent.test.ts",
    ),
    Break(
        "components/rollout/restoreConsent.ts",
        "if (marked.length > 0)",
        "if (false)",
        "tests/unit/cli/restore/search.test.ts",
    ),
    Break("cli/restore/source.ts", "if (hasQuorum)", "if (false)", "tests/unit/cli/restore/source.test.ts"),
    Break(
        "cli/restore/survivors.ts", "...silentSurvivorAdvice(context), ", "", "tests/unit/cli/restore/advice.test.ts"
    ),
    Break(
        "cli/restore/run.ts", "if (inTheWay.length === 0) return;", "return;", "tests/unit/cli/restore/advice.test.ts"
    ),
    Break("cli/restore/run.ts", 'await confirm("Restore?", options);', "", "tests/unit/cli/restore/run.test.ts"),
]


def copy_repository(copy: Path) -> None:
    """Copies the working tree, so that a killed run cannot leave a broken condition behind."""
    listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    for name in subprocess.check_output(listing, cwd=REPOSITORY, text=True).split("\0"):
        if (REPOSITORY / name).is_file():
            (copy / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(REPOSITORY / name, copy / name)
    (copy / "node_modules").symlink_to(REPOSITORY / "node_modules")


def first_failure(copy: Path, tests: str, test_name: str = "") -> str:
    """Returns the name of the first test that fails, or an empty string."""
    if tests.endswith(".py"):
        # Python could otherwise reuse the bytecode of a file that has been rewritten within the same second.
        command = ["env", "PYTHONDONTWRITEBYTECODE=1", "pytest", "--quiet", "--exitfirst", "--tb=no", tests]
        pattern = r"^FAILED (\S+)"
    else:
        command = ["npx", "--no", "--", "jest", "--runInBand", "--verbose", "--no-colors", "--runTestsByPath", tests]
        command.append(f"--testNamePattern={re.escape(test_name)}")
        pattern = r"^ +✕ (.*?)(?: \(\d+ m?s\))?$"
    ran = subprocess.run(command, cwd=copy, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    failed = re.search(pattern, ran.stdout, re.M)
    if ran.returncode != 0 and not failed:
        sys.exit(f"{tests} did not run:\n{ran.stdout}")
    if tests == SIMULATION and failed:
        # A crash of the simulation would fail the test too, without having found anything.
        violation = re.search(r", with \d members?: (.*)", ran.stdout)
        if not violation:
            sys.exit(f"{tests} failed without a counterexample:\n{ran.stdout}")
        return f"{failed[1]}: {violation[1]}"
    return failed[1] if failed else ""


def failure_with(copy: Path, one: Break) -> str:
    source = copy / one.file
    text = source.read_text()
    if text.count(one.condition) != 1:
        sys.exit(f"{one.file} does not contain this exactly once: {one.condition}")
    source.write_text(text.replace(one.condition, one.replacement))
    failure = first_failure(copy, one.tests, one.test_name)
    source.write_text(text)
    return failure


def main(paths: list[str]) -> int:
    breaks = [one for one in BREAKS if any(path.startswith(tuple(paths) or "") for path in (one.file, one.tests))]
    if not breaks:
        sys.exit(f"no condition is listed for {', '.join(paths)}")
    unnoticed = 0
    # Run only the cases that `npm test` runs.
    os.environ["ETCD_TESTS_SAMPLE"] = "1"
    with tempfile.TemporaryDirectory() as directory:
        copy = Path(directory)
        copy_repository(copy)
        for tests in sorted({one.tests for one in breaks}):
            if failure := first_failure(copy, tests):
                sys.exit(f"{tests} fails although nothing is broken: {failure}")
        for one in breaks:
            failure = failure_with(copy, one)
            print(f"{one.file}: {one.condition}\n  {failure or 'NO TEST FAILED'}", flush=True)
            unnoticed += not failure
    return 1 if unnoticed else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
