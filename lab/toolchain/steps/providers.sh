#!/usr/bin/env bash
# Google's and HashiCorp's Terraform providers, for a lab with ETCD_LAB_PLUGINS=terraform. They come from conda-forge,
# or from the directory that ETCD_LAB_PROVIDERS_DIR names. `path` prints Google's binary, and then the one for tls.
set -euo pipefail
# shellcheck source=../common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

GOOGLE_VERSION=7.33.0
TLS_VERSION=4.3.0
DIRECTORY=${ETCD_LAB_PROVIDERS_DIR:-$CACHE/providers}
BINARIES=("terraform-provider-google_v$GOOGLE_VERSION" "terraform-provider-tls_v$TLS_VERSION")

# HashiCorp's own archives add the protocol's version to the file name.
path() {
  local binary found
  for binary in "${BINARIES[@]}"; do
    found=$(find -L "$DIRECTORY" -type f -executable \( -name "$binary" -o -name "${binary}_x5" \) -print -quit 2>/dev/null)
    [[ -n $found ]] || return 1
    realpath "$found"
  done
}

ready() {
  path >/dev/null
}

make_step() {
  [[ -z ${ETCD_LAB_PROVIDERS_DIR:-} ]] ||
    die "ETCD_LAB_PROVIDERS_DIR=$DIRECTORY: it must hold the executables ${BINARIES[0]} and ${BINARIES[1]}; add them, or unset it to get them with micromamba"
  command -v micromamba >/dev/null ||
    die "micromamba is not on the PATH; install it, or set ETCD_LAB_PROVIDERS_DIR to a directory with ${BINARIES[0]} and ${BINARIES[1]}"
  rm -rf "$DIRECTORY.new"
  fetch micromamba create --yes --quiet --prefix "$DIRECTORY.new" --override-channels --channel conda-forge --no-deps \
    "terraform-provider-google=$GOOGLE_VERSION" "terraform-provider-tls=$TLS_VERSION"
  publish "$DIRECTORY.new" "$DIRECTORY"
}

run_step_script "$@"
