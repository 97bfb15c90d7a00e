import { FILES, read } from "../repository";
import { anchorsOf } from "./pages";

/**
 * Links to the docs from the messages, stack files and alerts of the releases from 0.2.0 to 0.11.0. They must keep
 * working, because users of those releases read the current docs. After a release, add the links that
 * `git grep docs/operate/` finds, those in the settings' effects, and any section that a message names by its title.
 */
const RELEASED = [
  "backup.md",
  "backup.md#how-often",
  "backup.md#recover-deleted-backups",
  "backup.md#set-it-up",
  "backup.md#when-a-backup-fails",
  "certificates.md",
  "certificates.md#if-the-ca-is-lost",
  "certificates.md#renew-certificates",
  "certificates.md#rotate-the-ca",
  "certificates.md#use-your-own-ca",
  "command-line.md#a-split-cluster",
  "command-line.md#crashes",
  "command-line.md#disk-space",
  "command-line.md#finding-ids",
  "command-line.md#log-in-to-a-controller",
  "command-line.md#reboot-for-kernel-patches",
  "control-plane.md",
  "control-plane.md#let-the-api-servers-connect",
  "control-plane.md#several-clusters",
  "disasters.md#recover-from-disk-snapshots",
  "disasters.md#recover-the-state",
  "error-codes.md",
  "failed-runs.md#a-vm-is-missing-from-the-state",
  "failed-runs.md#recover-from-a-killed-run",
  "findings.md",
  "findings.md#comparing-the-data",
  "findings.md#finding-ids",
  "first-cluster.md",
  "full-database.md",
  "full-database.md#3-raise-the-quota-if-necessary",
  "full-database.md#raise-the-quota",
  "github-actions.md",
  "github-actions.md#outdated-runs",
  "github-actions.md#remove-a-reviewer",
  "github-actions.md#runners",
  "github-actions.md#set-it-up-once",
  "github-actions.md#without-required-reviewers",
  "how-restore-works.md#consent",
  "how-restore-works.md#restore-by-pull-request",
  "how-up-works.md#limits",
  "incidents.md",
  "incidents.md#3-are-the-vms-running",
  "incidents.md#4-what-does-etcd-say",
  "incidents.md#a-blocked-path",
  "incidents.md#a-full-disk",
  "incidents.md#a-lost-vm",
  "incidents.md#a-majority-is-down",
  "incidents.md#a-split-cluster",
  "incidents.md#a-vm-does-not-come-back",
  "incidents.md#an-unmounted-disk",
  "incidents.md#broken-data",
  "incidents.md#crashes",
  "incidents.md#disk-space",
  "incidents.md#find-your-alert",
  "incidents.md#lost-data",
  "incidents.md#recover-from-disk-snapshots",
  "incidents.md#slow",
  "incidents.md#the-login-is-refused",
  "incidents.md#the-members-data-differs",
  "incidents.md#the-vm-does-not-start",
  "library.md",
  "library.md#a-run-that-ends-early",
  "library.md#unit-test-your-program",
  "limits.md",
  "lost-disks.md",
  "majority-down.md",
  "member-down.md",
  "member-down.md#etcd-is-stopped-or-unhealthy",
  "member-down.md#the-member-has-bad-data",
  "member-down.md#the-member-has-no-data",
  "member-down.md#the-vm-or-its-disk-is-gone",
  "monitoring.md",
  "networks-and-ssh.md",
  "networks-and-ssh.md#os-login",
  "networks-and-ssh.md#run-without-internet-access",
  "networks-and-ssh.md#ssh-access",
  "networks-and-ssh.md#ssh-bastion",
  "networks-and-ssh.md#ssh-iap",
  "preview-guard.md",
  "production.md",
  "production.md#add-a-stack",
  "repairs.md#a-blocked-path",
  "repairs.md#a-full-disk",
  "repairs.md#a-slow-member",
  "repairs.md#a-split-cluster",
  "repairs.md#a-vm-does-not-come-back",
  "repairs.md#alarms",
  "repairs.md#an-unmounted-disk",
  "repairs.md#authentication",
  "repairs.md#bad-data-while-other-members-are-unhealthy",
  "repairs.md#crashes",
  "repairs.md#disk-space",
  "repairs.md#the-login-is-refused",
  "repairs.md#the-members-data-differs",
  "repairs.md#the-vm-does-not-start",
  "replace-member.md",
  "replace-member.md#add-or-remove-members",
  "replace-member.md#another-image-or-machine-type",
  "replace-member.md#deletion-protection",
  "replace-member.md#smaller-or-other-data-disks",
  "restore.md",
  "restore.md#a-controller-does-not-answer",
  "restore.md#a-member-may-have-newer-data",
  "restore.md#a-vm-is-protected",
  "restore.md#a-vm-is-stopped",
  "restore.md#abort-a-restore",
  "restore.md#consent",
  "restore.md#continue-or-abort-a-restore",
  "restore.md#recover-the-state",
  "restore.md#restore-a-file",
  "restore.md#restore-to-another-stack-or-an-older-version",
  "restore.md#save-a-survivors-data",
  "restore.md#save-the-data-of-a-member-that-is-not-serving",
  "restore.md#take-a-snapshot",
  "security.md#the-states-key",
  "selftest.md",
  "settings.md",
  "settings.md#tune-etcd",
  "troubleshooting.md",
  "troubleshooting.md#a-vm-is-missing-from-the-state",
  "troubleshooting.md#alarms",
  "troubleshooting.md#authentication",
  "troubleshooting.md#codes",
  "troubleshooting.md#recover-from-a-killed-run",
  "upgrade-program.md",
  "upgrade-program.md#an-outdated-checkout",
  "upgrade-program.md#every-upgrade",
  "upgrade-program.md#if-your-stacks-share-one-pool",
  "upgrade.md",
  "upgrade.md#from-34",
  "upgrade.md#if-your-stacks-share-one-pool",
  "upgrade.md#members-marked-as-removed",
  "upgrade.md#roll-back-a-failed-upgrade",
  "upgrade.md#take-a-new-patch-release",
  "upgrade.md#which-release",
  "workflows.md#outdated-runs",
].map((name) => `docs/operate/${name}`);

/** The pages and sections that only version 0.1.0 names. A table in the upgrade steps says where they are now. */
const MOVED = [
  "backup.md#when-it-is-red",
  "environments.md",
  "etcd-flags.md",
  "grow-and-shrink.md",
  "killed-run.md",
  "night.md",
  "no-internet.md",
  "own-ca.md",
  "reach-a-controller.md",
  "reboot.md",
  "renew-certificates.md",
  "restore.md#the-state-or-its-key-is-lost",
  "rotate-ca.md",
  "upgrade.md#way-back",
];

function exists(reference: string): boolean {
  const [page = "", anchor] = reference.split("#");
  return FILES.includes(page) && (anchor === undefined || anchorsOf(page).includes(anchor));
}

test("every page and anchor that a release since 0.2.0 names still exists", () => {
  expect(RELEASED.filter((reference) => !exists(reference))).toEqual([]);
});

test("the upgrade steps link each old name of version 0.1.0 to a current page", () => {
  const rows = read("UPGRADING.md").matchAll(/^\| `([\w-]+\.md[\w#-]*)` \| \[.+\]\(.+\)/gm);
  expect([...rows].map(([, name]) => name)).toEqual(MOVED);
});

test("no page is a stub that only points to another page", () => {
  const pages = FILES.filter((file) => /^docs\/.*\.md$/.test(file));
  expect(pages).not.toEqual([]);
  const isStub = (text: string) => !/^# /m.test(text) || /this page has moved/i.test(text);
  expect(pages.filter((page) => isStub(read(page)))).toEqual([]);
});

const references = FILES.filter((file) => /\.(ts|py|sh|ya?ml)$/.test(file)).flatMap(
  (file) => read(file).match(/docs\/operate\/[\w-]+\.md(#[\w-]+)?/g) ?? [],
);

test("current messages and comments name pages and anchors that exist", () => {
  expect(references).not.toEqual([]);
  expect(references.filter((reference) => !exists(reference))).toEqual([]);
});

test("current messages link to the text itself, not to an old anchor beside a link to it", () => {
  const indirect = references.filter((reference) => {
    const [page = "", anchor] = reference.split("#");
    return new RegExp(`<a id="${anchor}">.*\\]\\(`).test(read(page));
  });
  expect(indirect).toEqual([]);
});
