# shellcheck shell=bash
# Finds a Go that can build the pinned modules, and builds with it. Sourced after common.sh.

# shellcheck source=apt.sh
source "${TOOLCHAIN:?}/apt.sh"

GO_WANTED=1.27
GO_TOOLCHAIN=go1.27.5
# From this version on, Go fetches a newer toolchain through the module proxy by itself.
GO_OLDEST=1.21
# All builds and tests start from the same flags, so that they share compiled packages in Go's cache. Generating debug
# information would take a quarter of the compile time.
GO_COMPILER_FLAGS=-dwarf=false
GO_COMMON_FLAGS="-buildvcs=false -trimpath -gcflags=all=$GO_COMPILER_FLAGS"

go_version() {
  GOTOOLCHAIN=local "$1" env GOVERSION 2>/dev/null | sed -nE 's/^go([0-9.]+).*/\1/p'
}

# The first usable go: on the PATH, or where go.dev's archive, Debian's versioned packages or install_go put it.
find_go() {
  local candidate version
  for candidate in "$(command -v go || true)" /usr/local/go/bin/go /usr/lib/go-1.*/bin/go "$CACHE/$GO_TOOLCHAIN/bin/go"; do
    [[ -x $candidate ]] || continue
    version=$(go_version "$candidate")
    if [[ -n $version ]] && at_least "$version" "$GO_OLDEST"; then
      printf '%s\n' "$candidate"
      return 0
    fi
  done
  return 1
}

can_get_go() {
  find_go || command -v go || { [[ $EUID == 0 ]] && command -v apt-get; }
} >/dev/null

# An older Go, such as Debian 12's, cannot switch toolchains. But it can download one, like any other module.
download_toolchain() {
  local module file work=$CACHE/$GO_TOOLCHAIN.new
  module=golang.org/toolchain@v0.0.1-$GO_TOOLCHAIN.linux-$(go env GOHOSTARCH)
  (cd / && fetch go mod download "$module")
  rm -rf "$work"
  cp -R --no-preserve=mode "$(go env GOMODCACHE)/$module" "$work"
  # A module can contain neither executable files nor other modules' go.mod files.
  chmod -R +x "$work/bin" "$work/pkg/tool"
  find "$work" -name _go.mod | while read -r file; do mv "$file" "${file%_go.mod}go.mod"; done
  publish "$work" "$CACHE/$GO_TOOLCHAIN"
}

# Several steps may need Go at the same time, so they take turns, and only the first installs it.
install_go() (
  mkdir -p "$CACHE"
  exec {lock}>"$CACHE/.install-go.lock"
  flock "$lock"
  if ! command -v go >/dev/null; then
    apt_prepare
    apt_install golang-go
  fi
  find_go >/dev/null || download_toolchain
)

# Sets GO and the environment of every build.
ensure_go() {
  if ! GO=$(find_go); then
    if can_get_go; then install_go; fi
    GO=$(find_go) || die "Go $GO_OLDEST or later is not installed, and could not be installed from this system's packages.
Install it from https://go.dev/dl and try again."
  fi
  export GOFLAGS="-mod=readonly $GO_COMMON_FLAGS" GOWORK=off CGO_ENABLED=0
  if at_least "$(go_version "$GO")" "$GO_WANTED"; then
    export GOTOOLCHAIN=local
  else
    export GOTOOLCHAIN=$GO_TOOLCHAIN
  fi
  log "building with $("$GO" version)"
}

# make_module DIR MODULE@VERSION…: creates a module that requires these modules. Call ensure_go first. Their own go.mod
# files pin the remaining dependencies, and Go's checksum database verifies them.
make_module() {
  local dir=$1
  shift
  mkdir -p "$dir"
  printf 'module lab/toolchain\n\ngo %s\n' "$GO_WANTED" >"$dir/go.mod"
  (cd "$dir" && "$GO" mod edit "${@/#/-require=}")
  GOFLAGS="-mod=mod $GO_COMMON_FLAGS"
}

# go_build MODULE_DIR PACKAGE OUT [GO_BUILD_FLAG…], where a relative MODULE_DIR is under lab/toolchain
go_build() {
  local module=$1 package=$2 out=$3
  shift 3
  [[ $module == /* ]] || module=${TOOLCHAIN:?}/$module
  log "go build $package"
  # The compiler spends less time on garbage collection if its heap may grow further. Its output stays the same. The
  # limit applies to each process, and every build runs one for each core.
  local heap=(GOGC=400)
  (($("$TOOLCHAIN/machine.sh" memory) < 4000 * $(nproc))) || heap=(GOGC=off GOMEMLIMIT=1GiB)
  (cd "$module" && export "${heap[@]}" && fetch "$GO" build -v "$@" -o "$out" "$package")
}

# build_tool MODULE_DIR PACKAGE OUT [LINKER_FLAGS]: builds one program into a directory of its own in the cache. Instead of
# a directory, MODULE@VERSION names a module that holds the program.
build_tool() {
  local module=$1 package=$2 out=$3 flags=${4:-} work
  ensure_go
  mkdir -p "$CACHE"
  work=$(mktemp -d "$CACHE/.tool.XXXXXX")
  # shellcheck disable=SC2064 # the path is expanded now
  trap "rm -rf '$work'" EXIT
  mkdir "$work/out"
  if [[ $module == *@* ]]; then
    make_module "$work/module" "$module"
    [[ $module != k8s.io/* ]] || (replace_staging "$work/module" "$module")
    module=$work/module
  fi
  go_build "$module" "$package" "$work/out/$(basename "$out")" -ldflags "-s -w $flags"
  chmod 0755 "$work/out"
  publish "$work/out" "$(dirname "$out")"
}

# Kubernetes requires its staging modules at v0.0.0. Replace them with their published versions, v0.MINOR.PATCH.
replace_staging() {
  local own=${2#*@} part file
  cd "$1" || return
  file=$("$GO" mod download -json "$2" | jq -r .GoMod)
  while read -r part; do
    "$GO" mod edit -replace "$part=$part@v0.${own#v*.}"
  done < <(awk '$2 == "v0.0.0" { print $1 }' "$file")
}
