"""
Runs between `install` and `bootstrap`, on all controllers in parallel, and replaces this member's data with a backup.
No member starts until every controller has finished.
"""

from backups.old_data import MEMBER, OLD_DATA_IS_IN, move_old_data_aside
from backups.restore_records import CLAIM, DATA, JUST_RESTORED, RESTORED_FOR, clear_marker, read_marker
from backups.restore_records import record_restore_from, restore_history
from backups.restored_data import BUILT_FROM, NEW_MEMBER, WORK, Built, build, built_in, settings_of
from backups.revision import served_revision
from cluster.blockers import refuse_on, restore_blockers
from cluster.origin import record_origin
from cluster.quota import declared_quota
from errors import Refusal
from host.config import apply_declared
from host.disk import require_data_disk
from host.files import clear, put_file, sync
from host.log import log
from host.paths import MEMBER_WAS_HERE
from host.systemd import stop_etcd
from host.warn import warn
from inputs import Restore, RestoreRun


def restore(declared: RestoreRun) -> None:
    if not declared.backup:
        log("this run restores nothing, so the data is left unchanged")
        return
    require_data_disk()
    # The Pulumi program checks this beforehand, but it cannot ask VMs that are stopped or missing.
    if declared.backup in restore_history():
        warn(f"{declared.backup} has already been restored here, so the data is left unchanged")
        return
    refuse_on(declared, restore_blockers(declared))
    built = built_in(MEMBER, declared) or replace_data(declared)
    log(f"restored {declared.backup}")
    if built.revision:
        # This is not left to `start_revision`, which does not run here if the `restore` command has prepared the data.
        if built.revision > int(declared.revision):
            fix = "restart every client after this restore"
            warn(f"the backup's revision {built.backup.revision} is ahead of the clock; {fix}")
        # The program compares this line across the members before it starts any of them.
        print(f"revision {built.revision}")


def replace_data(declared: RestoreRun) -> Built:
    built = build(declared, declared_quota(), lambda: served_revision(declared.version))
    try:
        refuse_on(declared, restore_blockers(declared))
        stop_etcd(timeout_s=100)
        move_old_data_aside()
        NEW_MEMBER.rename(MEMBER)
    finally:
        clear(WORK)
    sync(DATA)
    return built


def accept_restored_data(declared: Restore) -> None:
    """Allows etcd to start on the restored data, with the declared version and settings, whatever ran here before."""
    made_for = RESTORED_FOR.read_text()
    if made_for != settings_of(declared):
        what = f"a backup was restored here with {made_for}, but the settings now have {settings_of(declared)}"
        fix = "'npx --no etcd-on-gce status' prints the commands that continue the restore or abort it"
        raise Refusal("RESTORE_UNFINISHED", what, fix)
    apply_declared(declared)
    # From here on the restore cannot be aborted, so this has to be recorded before etcd can start.
    record_restore_from(declared.backup)
    record_origin("restored")
    # Whoever has claimed this controller has not agreed to lose the writes that the member is about to take.
    clear(CLAIM)
    marker = read_marker()
    if marker and marker.backup != declared.backup:
        # This restore has taken the place of an unfinished one.
        clear_marker()
    put_file(MEMBER_WAS_HERE, f"{declared.version}\n")
    JUST_RESTORED.touch()
    for file in (OLD_DATA_IS_IN, MEMBER / BUILT_FROM, RESTORED_FOR):
        clear(file)
    sync(MEMBER)
