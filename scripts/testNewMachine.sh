#!/usr/bin/env bash
# Runs `npm test` as a new user would, to find the tests' undeclared dependencies.
set -euo pipefail
# shellcheck source=../lab/toolchain/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../lab/toolchain/common.sh"

usage() {
  cat <<'HELP'
Usage: scripts/testNewMachine.sh [--keep] debian-12|debian-13 clone|archive
       scripts/testNewMachine.sh --enter DIRECTORY [COMMAND...]

Runs `npm test` on the last commit, in a throwaway root that has only a minimal Debian and the Node.js on your PATH.
It uses this machine's network, mirrors, proxies and certificate authorities, but none of its caches.
It needs root, mmdebstrap and 5 GB in TMPDIR or /var/tmp.

  clone     test a shallow clone
  archive   test an archive without .git, in a path with a space
  --keep    keep the root, and print its directory
  --enter   run a command, or a shell, in a root that was kept
HELP
}

# On a machine that has no Debian mirror, such as Ubuntu, mmdebstrap uses its default.
install_debian() {
  local mirror
  # shellcheck disable=SC2016 # apt expands it
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
  apt-config dump | sed -nE '/^Acquire::(https?::|Check-)/Ip' >"$work/apt.conf"
  # shellcheck disable=SC2016 # mmdebstrap's shell expands it
  unshare --mount --propagation private mmdebstrap --quiet --variant=minbase --aptopt="$work/apt.conf" \
    --setup-hook='[ ! -d /usr/local/share/ca-certificates ] || cp -RL --parents /usr/local/share/ca-certificates "$1"' \
    "$suite" "$work/root" ${mirror:+"$mirror"} </dev/null
  cp --remove-destination /etc/hosts /etc/resolv.conf "$work/root/etc/"
}

# Copies only node, its own libraries and npm, because whatever is installed beside them could hide a missing tool.
copy_node() {
  local node npm library target=$work/root/opt/node
  node=$(node -p process.execPath)
  npm=$(readlink -f "$(command -v npm)")
  mkdir -p "$target"/{bin,lib/node_modules}
  cp "$node" "$target/bin/"
  ldd "$node" | sed -nE 's/.* => (.*) \(0x.*/\1/p' | while read -r library; do
    [[ $library != "${node%/bin/node}"/* ]] || cp "$library" "$target/lib/"
  done
  cp -RL "${npm%/bin/npm-cli.js}" "$target/lib/node_modules/npm"
  ln -s ../lib/node_modules/npm/bin/npm-cli.js "$target/bin/npm"
  ln -s ../lib/node_modules/npm/bin/npx-cli.js "$target/bin/npx"
}

copy_checkout() {
  if [[ $form == clone ]]; then
    git clone --quiet --depth=1 --no-local "$ROOT" "$work/root$checkout"
  else
    mkdir -p "$work/root$checkout"
    git -C "$ROOT" archive HEAD | tar -x -C "$work/root$checkout"
  fi
}

print_export() {
  [[ -z $2 || $2 == null ]] || printf 'export %s=%q\n' "$1" "$2"
}

# The settings go into a file and not onto a command line, because a proxy's URL can contain a password.
write_profile() {
  local name
  cat /etc/ssl/certs/ca-certificates.crt "${NODE_EXTRA_CA_CERTS:-/dev/null}" >"$work/root/root/trusted.crt"
  {
    print_export PATH /opt/node/bin:/usr/sbin:/usr/bin:/sbin:/bin
    print_export HOME /root
    for name in {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY; do print_export "$name" "${!name:-}"; done
    for name in registry proxy https-proxy noproxy; do
      print_export "npm_config_${name/-/_}" "$(npm config get --loglevel=error "$name")"
    done
    for name in GOPROXY GOSUMDB; do print_export "$name" "${!name:-$(go env "$name" 2>/dev/null)}"; done
    for name in NODE_EXTRA_CA_CERTS SSL_CERT_FILE; do print_export "$name" /root/trusted.crt; done
    printf 'cd %q\n' "$checkout"
  } >"$work/root/root/profile"
}

# Runs in new mount and PID namespaces. No directory of this machine is mounted into the root, and the mounts are never
# visible outside the namespace, so removing the root cannot reach anything else.
switch_root() {
  mount --bind "$1" "$1"
  cd "$1"
  mount -t proc proc proc
  mount --bind -o ro proc/sys proc/sys
  mount -t sysfs -o ro sysfs sys
  mount -t tmpfs -o mode=755 tmpfs dev
  cp -a /dev/{null,zero,full,random,urandom,tty,fd,stdin,stdout,stderr} dev/
  [[ ! -e /dev/loop-control ]] || cp -a /dev/loop-control dev/
  mkdir dev/{pts,shm}
  mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
  ln -s pts/ptmx dev/ptmx
  pivot_root . mnt
  umount --lazy /mnt
  # The shell stays as process 1, to reap orphans.
  # shellcheck disable=SC2016 # the inner shell expands it
  exec env -i /bin/bash -c 'source /root/profile && "$@"; exit' bash "${@:2}"
}

enter() {
  [[ -f $work/root/root/profile ]] || die "$work is not a directory that --keep printed"
  unshare --mount --propagation private --uts --ipc --pid --kill-child \
    bash -euc "$(declare -f switch_root); switch_root \"\$@\"" bash "$work/root" "$@"
}

clean_up() {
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
    enter "${@:-bash}"
    exit
    ;;
esac
[[ $# == 2 && $* =~ ^debian-1[23]\ (clone|archive)$ ]] || { usage >&2 && exit 2; }
release=$1 form=$2
if [[ $release == debian-12 ]]; then suite=bookworm; else suite=trixie; fi
if [[ $form == clone ]]; then checkout=/root/etcd-on-gce; else checkout="/root/My Projects/etcd-on-gce"; fi
[[ $EUID == 0 ]] || die "this needs root; run: sudo env \"PATH=\$PATH\" $0 $*"
command -v mmdebstrap >/dev/null || die "mmdebstrap is not installed; run lab/bin/setup"

work=$(mktemp -d "${TMPDIR:-/var/tmp}/etcd-new-machine.XXXXXX")
trap clean_up EXIT
trap 'exit 130' INT TERM
log "Installing $release in $work"
install_debian
copy_node
copy_checkout
write_profile
commit=$(git -C "$ROOT" rev-parse --short HEAD)
enter true
node=$(enter node --version) ||
  die "the Node.js on your PATH needs files of this distribution; put an official build first on the PATH"
enter npm test 2>&1 </dev/null | tee "$work/output"
# The root has no cgroups, so it cannot set up a lab.
if grep -P '^not (enforced:|run: (?!.*: they need the lab))' "$work/output"; then
  die "npm test skipped some checks, or a linter had findings"
fi
log "✓ npm test passes on $release with Node.js $node, from the $form of $commit"
