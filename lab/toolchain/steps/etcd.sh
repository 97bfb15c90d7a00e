#!/usr/bin/env bash
# `etcd.sh ready|make [VERSION]` puts an etcd release into the lab's mirror, as a tarball in the official layout.
# It tries the official download first, then a build from Go modules or, for 3.4, Debian's packages.
set -euo pipefail
# shellcheck source=../common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../common.sh"
# shellcheck source=../go.sh
source "$TOOLCHAIN/go.sh"

VERSION=${2:-$LAB_ETCD_VERSION}
ARCH=amd64
STEM=etcd-v$VERSION-linux-$ARCH
TARBALL=$STEM.tar.gz
MODULE=etcd-$VERSION
TARGET=$MIRROR/v$VERSION
OFFICIAL=https://github.com/etcd-io/etcd/releases/download

# Prints where the tarball must come from, unless it is the official one. etcd 3.4 does not pin its dependencies well
# enough to be built, so lab/toolchain has a go.mod for one 3.4 release, and the others come from Debian.
wanted_source() {
  if [[ -f $TOOLCHAIN/$MODULE/go.mod ]]; then
    printf 'go %s\n' "$(content_key "$TOOLCHAIN/$MODULE"/go.{mod,sum})"
  elif [[ $VERSION == 3.4.* ]]; then
    printf 'debian\n'
  else
    printf 'go\n'
  fi
}

ready() {
  [[ -f $TARGET/$TARBALL && -f $TARGET/SHA256SUMS && -f $TARGET/SOURCE ]] || return 1
  local source
  source=$(cat "$TARGET/SOURCE")
  [[ $source == official || $source == "$(wanted_source)"* ]]
}

# Leaves the official tarball in $1, verified against the checksum that the program itself knows.
download() {
  local sum
  [[ ${ETCD_LAB_ETCD:-} != build ]] || return 1
  sum=$(jq -er --arg version "$VERSION" ".[\$version].$ARCH" "$ROOT/core/etcd/checksums.json") || return 1
  log "trying the official download"
  curl -fsSL --connect-timeout 5 --max-time 300 -o "$1/$TARBALL" "$OFFICIAL/v$VERSION/$TARBALL" || return 1
  printf '%s  %s\n' "$sum" "$1/$TARBALL" | sha256sum --check --quiet ||
    die "the official download of etcd $VERSION does not match its checksum in core/etcd/checksums.json, and was deleted"
  printf 'official\n' >"$1/SOURCE"
}

build() {
  ensure_go
  if [[ $VERSION == 3.4.* ]]; then
    local sha
    sha=$(pinned_version "$MODULE" go.etcd.io/etcd)
    sha=${sha##*-}
    local flags=(-ldflags "-s -w -X go.etcd.io/etcd/version.GitSHA=${sha:0:9}")
    go_build "$MODULE" go.etcd.io/etcd "$1/etcd" "${flags[@]}"
    go_build "$MODULE" go.etcd.io/etcd/etcdctl "$1/etcdctl" "${flags[@]}"
  else
    local program module=$1.module
    make_module "$module" go.etcd.io/etcd/{server,etcdctl,etcdutl}/v3@v"$VERSION"
    for program in server etcdctl etcdutl; do
      go_build "$module" "go.etcd.io/etcd/$program/v3" "$1/${program/server/etcd}" -ldflags '-s -w'
    done
    rm -rf "$module"
  fi
}

download_debian() {
  local packages=(-o APT::Sandbox::User=root download etcd-server etcd-client)
  (cd "$1" && { apt_get "${packages[@]}" || { apt_get update && apt_get "${packages[@]}"; }; })
}

take_debian() {
  local work=$1.deb binary
  mkdir "$work"
  fetch download_debian "$work" ||
    die "etcd $VERSION: no Go modules in lab/toolchain/$MODULE, and Debian's packages are not available"
  for binary in "$work"/*.deb; do
    dpkg -x "$binary" "$work/x"
  done
  cp "$work/x/usr/bin/etcd" "$work/x/usr/bin/etcdctl" "$1/"
}

# The tarball must be reproducible: its checksum is a stack setting, so it must not change from run to run.
pack() {
  tar --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner --mode=0755 --format=ustar \
    -C "$1" -cf - "$STEM" | gzip -n --fast >"$1/$TARBALL"
  rm -rf "${1:?}/$STEM"
  wanted_source >"$1/SOURCE"
}

make_step() {
  [[ $VERSION =~ ^3\.[0-9]+\.[0-9]+$ ]] || die "etcd version $VERSION: expected MAJOR.MINOR.PATCH, such as 3.5.37"
  local work
  mkdir -p "$MIRROR"
  work=$(mktemp -d "$CACHE/.etcd.XXXXXX")
  # shellcheck disable=SC2064 # the path is expanded now
  trap "rm -rf '$work'" EXIT
  mkdir "$work/release"
  if ! download "$work/release"; then
    mkdir "$work/release/$STEM"
    if [[ $(wanted_source) == go* ]]; then
      build "$work/release/$STEM"
    else
      take_debian "$work/release/$STEM"
      rm -rf "$work/release/$STEM.deb"
    fi
    # Read all of the output. If the reader exited early, SIGPIPE would kill etcd and fail the pipeline.
    local found
    found=$("$work/release/$STEM/etcd" --version | sed -n 's/^etcd Version: //p')
    [[ $found == "$VERSION" ]] ||
      die "etcd $VERSION is not available here; found etcd ${found:-of an unknown version}, which is the one in Debian. Use $LAB_ETCD_VERSION, or 3.5 or later"
    pack "$work/release"
  fi
  (cd "$work/release" && sha256sum "$TARBALL" >SHA256SUMS)
  chmod 0755 "$work/release"
  publish "$work/release" "$TARGET"
  log "etcd $VERSION ($(cat "$TARGET/SOURCE")): $(cat "$TARGET/SHA256SUMS")"
}

run_step_script "$@"
