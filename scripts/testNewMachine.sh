#!/usr/bin/env bash
# Runs `npm start` and `npm test` as a new user would on a stock cloud VM, to find what they assume about the machine.
set -euo pipefail
# shellcheck source=../lab/toolchain/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lab/toolchain/common.sh"
# shellcheck source=newMachine/enter.sh
source "$ROOT/scripts/newMachine/enter.sh"
# shellcheck source=newMachine/install.sh
source "$ROOT/scripts/newMachine/install.sh"

usage() {
  cat <<'HELP'
Usage: scripts/testNewMachine.sh [--keep] debian-12|debian-13 clone|archive
       scripts/testNewMachine.sh --enter DIRECTORY [COMMAND...]

Runs `npm start` and `npm test` on the last commit, through sudo, in a throwaway root that imitates a stock cloud VM.
The root has only a minimal Debian, the Node.js on your PATH, and the Pulumi and etcd that lab/bin/setup got.
It uses this machine's network, mirrors, proxies and certificate authorities, but none of its other caches.
It needs a machine that can run the lab, a cgroup v2 hierarchy, and 5 GB in TMPDIR or /var/tmp.

  clone     test a shallow clone: `npm start`, and then `npm test`
  archive   test an archive without .git, in a path with a space: `npm test`, and then `npm start`
  --keep    keep the root, and print its directory
  --enter   run a command, or a shell, as the user of a root that was kept
HELP
}

# The way to use sudo that lab/README.md gives.
# shellcheck disable=SC2016 # the user's shell expands it
SUDO='sudo env "PATH=$PATH"'

# run_as_user COMMAND_LINE…: runs them in one session, until one fails. The first session finds apt locked.
run_as_user() {
  local lines=("$@")
  [[ -e $work/output ]] || lines=("sudo scripts/newMachine/holdAptLocks.sh" "$@")
  enter bash -ec "$(printf '%s\n' "${lines[@]}")" 2>&1 </dev/null | tee -a "$work/output"
}

run_npm_start() {
  run_as_user "$SUDO npm start" "$SUDO npm run lab -- etcdctl endpoint health --cluster" "$SUDO npm run lab -- down"
}

run_npm_test() {
  run_as_user "$SUDO npm test"
}

check_output() {
  grep -q 'Waiting .* for apt: ' "$work/output" || die "setup did not report that it waited for apt's lock"
  if grep -E '^not (enforced|run):' "$work/output"; then
    die "npm test skipped some checks, or a linter had findings"
  fi
}

clean_up() {
  release_kernel_resources
  # Someone may have mounted a directory by hand. rm cannot recognise a bind mount from the same file system.
  if $keep || grep -qF "/${work##*/}" /proc/self/mountinfo; then
    log "Kept $work"
  else
    rm -rf --one-file-system "$work"
  fi
}

keep=false
case ${1:-} in
  -h | --help) usage && exit ;;
  --keep) keep=true && shift ;;
  --enter)
    (($# > 1)) || { usage >&2 && exit 2; }
    work=$(realpath "$2")
    shift 2
    require_kept_root
    trap release_kernel_resources EXIT
    enter "${@:-bash}"
    exit
    ;;
esac
[[ $# == 2 && $* =~ ^debian-1[23]\ (clone|archive)$ ]] || { usage >&2 && exit 2; }
release=$1 form=$2
if [[ $release == debian-12 ]]; then suite=bookworm; else suite=trixie; fi
# `lab down` finds its loop devices by their files' paths, so no other lab on this machine may have the same path.
user=user$$
home=/home/$user
if [[ $form == clone ]]; then checkout=$home/etcd-on-gce; else checkout="$home/My Projects/etcd-on-gce"; fi
[[ $EUID == 0 ]] || die "this needs root; run: $SUDO $0 $*"
{ command -v mmdebstrap >/dev/null && "$TOOLCHAIN/steps/engine.sh" ready && "$TOOLCHAIN/steps/etcd.sh" ready; } ||
  die "this needs mmdebstrap, Pulumi and etcd; run lab/bin/setup"
cgroup_hierarchy >/dev/null

work=$(mktemp -d "${TMPDIR:-/var/tmp}/etcd-new-machine.XXXXXX")
trap clean_up EXIT
trap 'exit 130' INT TERM
commit=$(git -C "$ROOT" rev-parse --short HEAD)
log "Installing $release in $work"
install_machine
enter true
node=$(enter node --version) ||
  die "the Node.js on your PATH needs files of this distribution; put an official build first on the PATH"
# Each command has to work as the first one, when the other has not installed anything yet.
if [[ $form == clone ]]; then
  run_npm_start
  run_npm_test
else
  run_npm_test
  run_npm_start
fi
check_output
log "✓ npm start and npm test pass on $release with Node.js $node, from the $form of $commit"
