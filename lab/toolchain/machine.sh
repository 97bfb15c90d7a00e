#!/usr/bin/env bash
# Checks whether this machine can run the lab's hosts. Prints one line for each thing that is missing, and exits with
# code 1 if there is any. macOS runs this with bash 3.2, so the system is checked before anything else.
#
#   explain COMMAND   the same check as a full error message, with the ways to run COMMAND, such as 'npm start'
#   remedy COMMAND    print how to run COMMAND, in one line
#   build             print only what is missing for a build of Pulumi from source, which needs more memory and disk
#   labs              print how many labs can run at the same time
#   memory            print the memory that this machine or container has, in MB
set -euo pipefail
# shellcheck source=common.sh
source "$(dirname "${BASH_SOURCE[0]}")/common.sh"

# The capabilities needed for mounts, namespaces, the bridge, device nodes and systemd-nspawn, each with its bit number.
CAPABILITIES=(CAP_SYS_ADMIN 21 CAP_NET_ADMIN 12 CAP_MKNOD 27 CAP_SYS_CHROOT 18)

# Disk space for the image, etcd and node_modules.
DISK_MB=1500
# Memory for three hosts and a running engine. We measured 650 MB for the processes, and 250 MB for the files they read.
MEMORY_MB=1500
# What a build of the engine needs. The disk space is for Go's caches.
BUILD_DISK_MB=5500
BUILD_MEMORY_MB=3500
# Memory for one lab plus the test that drives it.
TEST_MEMORY_MB=2000

DEBIAN_KEYRING=/usr/share/keyrings/debian-archive-keyring.gpg

missing_capabilities() {
  local effective i missing=()
  effective=$((16#$(awk '$1 == "CapEff:" { print $2 }' /proc/self/status)))
  for ((i = 0; i < ${#CAPABILITIES[@]}; i += 2)); do
    (((effective >> CAPABILITIES[i + 1]) & 1)) || missing+=("${CAPABILITIES[i]}")
  done
  ((${#missing[@]} == 0)) || printf '%s\n' "${missing[*]}"
}

# The probes do what the lab will do. They need the capabilities, so they are skipped if any is missing.
probe_mounts() {
  unshare --mount --net --pid --ipc --uts --fork true 2>/dev/null ||
    { log "namespaces: 'unshare --mount --net --pid --ipc --uts' is not permitted" && return; }
  # shellcheck disable=SC2016 # the inner shell expands it
  unshare --mount sh -c '
    mount -t tmpfs tmpfs /mnt && mkdir /mnt/lower /mnt/upper /mnt/work /mnt/root &&
    mount -t overlay overlay -o lowerdir=/mnt/lower,upperdir=/mnt/upper,workdir=/mnt/work /mnt/root' 2>/dev/null ||
    log "overlayfs: 'mount -t overlay' is not permitted; each host's root file system is an overlay"
}

# A container's /dev has only the loop devices that existed when it started, and all labs share them, so create more.
make_loop_nodes() {
  local n
  [[ $(findmnt -no FSTYPE /dev) != devtmpfs ]] || return 0
  for n in {0..63}; do
    [[ -e /dev/loop$n ]] || mknod "/dev/loop$n" b 7 "$n" 2>/dev/null || return 0
  done
}

probe_loops() {
  local file device
  make_loop_nodes
  file=$(mktemp)
  truncate -s 1M "$file"
  if device=$(losetup --find --show "$file" 2>/dev/null); then
    losetup --detach "$device"
  else
    log "loop devices: 'losetup --find' finds no free device; each disk needs one"
  fi
  rm -f "$file"
}

# Checks the same hierarchies that lab/hosts/cgroups.ts uses.
probe_cgroups() {
  local dir probe found=()
  for dir in /sys/fs/cgroup/systemd /sys/fs/cgroup/unified; do
    [[ ! -e $dir/cgroup.procs ]] || found+=("$dir")
  done
  for dir in "${found[@]:-/sys/fs/cgroup}"; do
    probe=$dir/etcd-lab-probe-$$
    if ! mkdir "$probe" 2>/dev/null; then
      log "cgroups: $dir is not writable; each host needs its own cgroup"
    else
      (echo "$BASHPID" >"$probe/cgroup.procs") 2>/dev/null ||
        log "cgroups: a process cannot be moved into a cgroup under $dir"
      rmdir "$probe"
    fi
  done
}

# check_disk_space MB: the space is needed on top of what setup has yet to install.
check_disk_space() {
  local dir=$CACHE free needed=$1
  until [[ -d $dir ]]; do dir=$(dirname "$dir"); done
  [[ -d $CACHE/images ]] || needed=$((needed + DISK_MB))
  free=$(df -Pm "$dir" | awk 'NR == 2 { print $4 }')
  ((free >= needed)) || log "disk space: $dir has $free MB free and needs $needed MB; set ETCD_LAB_CACHE to use another directory"
}

# The machine's memory, or less when a cgroup limits it.
memory_mb() {
  local memory limit file
  memory=$(awk '$1 == "MemTotal:" { print int($2 / 1024) }' /proc/meminfo)
  for file in /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes; do
    limit=$(cat "$file" 2>/dev/null || true)
    # "max", or a number larger than any machine's memory, means that there is no limit.
    [[ ! $limit =~ ^[0-9]{1,15}$ ]] || ((limit / 1048576 >= memory)) || memory=$((limit / 1048576))
  done
  printf '%s\n' "$memory"
}

# check_memory MB
check_memory() {
  local memory needed=$1
  memory=$(memory_mb)
  ((memory >= needed)) || log "memory: this machine has $memory MB and needs $needed MB"
}

# Setup installs the keyring if it is missing, but cannot get a newer one than the distribution has. Ubuntu 22.04's is
# too old.
check_keyring() {
  [[ ! -e $DEBIAN_KEYRING ]] || grep -qF '(12/bookworm)' "$DEBIAN_KEYRING" || "$TOOLCHAIN/steps/image.sh" ready ||
    log "Debian 12's signing keys: $DEBIAN_KEYRING is too old to verify the hosts' packages; \
download Debian 12's debian-archive-keyring package and install it with 'dpkg -i', or use Debian 12 or Ubuntu 24.04 or later"
}

# One lab for each core, if there is enough memory.
labs() {
  local labs=$(($(memory_mb) / TEST_MEMORY_MB)) cores
  cores=$(nproc)
  printf '%s\n' "$((labs < 1 ? 1 : labs < cores ? labs : cores))"
}

report() {
  local lacking
  [[ $(uname -s) == Linux ]] || { log "operating system: the lab needs Linux, and this is $(uname -s)" && return; }
  lacking=$(missing_capabilities)
  [[ $(uname -m) == x86_64 ]] || log "architecture: the lab needs x86_64, and this is $(uname -m)"
  if [[ $EUID != 0 ]]; then
    log "root: the lab creates network namespaces and mounts"
  elif [[ -n $lacking ]]; then
    log "capabilities: ${lacking// /, }"
  else
    probe_mounts
  fi
  if [[ $EUID == 0 ]]; then
    [[ -n $lacking ]] || probe_loops
    probe_cgroups
  fi
  [[ -e /dev/loop-control ]] || log "loop devices: /dev/loop-control does not exist; each disk needs a loop device"
  check_disk_space 0
  check_memory "$MEMORY_MB"
  check_keyring
}

report_for_build() {
  check_disk_space "$BUILD_DISK_MB"
  check_memory "$BUILD_MEMORY_MB"
}

# sudo resets the PATH, and would not find a Node.js that nvm or a similar tool has installed.
SUDO="sudo env \"PATH=\$PATH\""

remedy() {
  log "$SUDO $1, on a disposable x86_64 Linux machine"
}

explain() {
  local line
  log "this machine cannot run the lab. It is missing:"
  while read -r line; do log "  - $line"; done <<<"$1"
  log "The lab runs real etcd. It installs system packages and runs as root, so use a disposable x86_64 Linux machine:"
  log "  $SUDO $2"
  if [[ $(uname -s) == Linux && $(uname -m) == x86_64 ]]; then
    # The final shell keeps the container alive, and with it the lab.
    log "  or: docker run --privileged --rm -it -v \"\$PWD:/src\" -w /src node:26-bookworm bash -c '$2; exec bash'"
  fi
  log "$WITHOUT_LAB"
}

main() {
  local missing
  case ${1:-} in
    remedy) remedy "$2" && return ;;
    labs) labs && return ;;
    memory) memory_mb && return ;;
    build) missing=$(report_for_build) ;;
    *) missing=$(report) ;;
  esac
  [[ -n $missing ]] || return 0
  if [[ ${1:-} == explain ]]; then explain "$missing" "$2"; else printf '%s\n' "$missing"; fi
  return 1
}

main "$@"
