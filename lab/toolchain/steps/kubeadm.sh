#!/usr/bin/env bash
# kubeadm and the kube-apiserver of the same release, from conda-forge. Setup skips them, because only one soak suite
# needs them. `path` prints the directory that holds both.
set -euo pipefail
# shellcheck source=../common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

VERSION=1.34.3
DIRECTORY=$CACHE/kubeadm/v$VERSION

path() {
  printf '%s\n' "$DIRECTORY/bin"
}

ready() {
  [[ -x $(path)/kubeadm && -x $(path)/kube-apiserver ]]
}

make_step() {
  command -v micromamba >/dev/null || die "micromamba is not on the PATH; install it to get kubeadm from conda-forge"
  rm -rf "$DIRECTORY.new"
  fetch micromamba create --yes --quiet --prefix "$DIRECTORY.new" --override-channels --channel conda-forge --no-deps \
    "kubernetes-node=$VERSION" "kubernetes-server=$VERSION"
  publish "$DIRECTORY.new" "$DIRECTORY"
}

run_step_script "$@"
