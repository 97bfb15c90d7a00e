# shellcheck shell=bash
# shellcheck disable=SC2034 # used by the scripts that source this file
# Paths and helper functions that every setup step sources. On macOS, the entry scripts and steps/node.sh source this
# file too, so what they call must work with bash 3.2 and BSD's tools.

ROOT=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
TOOLCHAIN=$ROOT/lab/toolchain
CACHE=${ETCD_LAB_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/etcd-on-gce}
MIRROR=$CACHE/mirror
PULUMI_PLUGINS=$CACHE/pulumi-home/plugins
export PULUMI_SKIP_UPDATE_CHECK=true PULUMI_HIDE_NOTIFICATIONS=true

# `sudo env "PATH=$PATH"` gives root the user's PATH, which on Debian lacks the directories of losetup, nft and others.
[[ :$PATH: == *:/usr/sbin:* ]] || PATH=$PATH:/usr/sbin
[[ :$PATH: == *:/sbin:* ]] || PATH=$PATH:/sbin

# The version in Kubernetes The Hard Way. The lab's mirror always has it.
LAB_ETCD_VERSION=3.4.10

WITHOUT_LAB="To create a cluster on Google Cloud, follow docs/operate/first-cluster.md.
You can also read a run of the lab in lab/transcript.md, or run 'npm test'."

log() {
  printf '%s\n' "$*"
}

# Prints a line that the user must see even though setup sends the step's output to a log.
announce() {
  if [[ -n ${ETCD_LAB_NOTICES:-} ]]; then log "$*" >>"$ETCD_LAB_NOTICES"; else log "$*"; fi
}

die() {
  printf 'error: %s\n' "$*" >&2
  exit 1
}

# A short hash of the files' contents. It goes into cache keys, so that a changed pin causes a rebuild.
content_key() {
  cat "$@" | if command -v sha256sum >/dev/null; then sha256sum; else shasum -a 256; fi | cut -c1-12
}

# The version that a go.mod in lab/toolchain/$1 pins for module $2.
pinned_version() {
  awk -v module="$2" '$1 == module || $2 == module { for (i = 1; i <= NF; i++) if ($i ~ /^v[0-9]/) print $i }' \
    "$TOOLCHAIN/$1/go.mod" | head -n1
}

# The version that package.json pins for npm package $1.
npm_version() {
  sed -nE "s|^ *\"$1\": \"([0-9.]+)\",?$|\1|p" "$ROOT/package.json"
}

# True when version $1 is at least $2.
at_least() {
  [[ $(printf '%s\n%s\n' "$2" "$1" | sort -V | head -n1) == "$2" ]]
}

check_node() {
  local oldest=26 version
  version=$(node -p 'process.versions.node' 2>/dev/null) || die "node is not on the PATH; install Node.js $oldest or later."
  ((${version%%.*} >= oldest)) || die "Node.js $version is too old; install $oldest or later."
}

# Runs a command that downloads something, and retries twice, since connections sometimes break.
fetch() {
  local pause
  for pause in 2 10; do
    ! "$@" || return 0
    log "$1 failed; trying again in $pause s"
    sleep "$pause"
  done
  "$@"
}

# Replaces directory $2 by $1 in one rename, so that a killed step leaves no half-made cache entry.
publish() {
  mkdir -p "$(dirname "$2")"
  rm -rf "$2"
  mv -T "$1" "$2"
}

# Locks the step, so that two processes do not overwrite each other's work. The second waits, then finds it done.
make_once() {
  # macOS has no flock, but it also has no labs that start the same step side by side.
  if command -v flock >/dev/null; then
    mkdir -p "$CACHE"
    exec 7>"$CACHE/.$(basename "$0" .sh)$1.lock"
    flock 7
  fi
  ready || make_step
}

# The command line of every step: `ready` exits with code 0 if there is nothing to do, `make` does the work, and
# `path`, if the step has it, prints where the result is.
run_step_script() {
  case ${1:-} in
    ready) ready ;;
    make) make_once "${2:-}" ;;
    path) if declare -F path >/dev/null; then path; else die "usage: $0 ready|make"; fi ;;
    *) die "usage: $0 ready|make" ;;
  esac
}
