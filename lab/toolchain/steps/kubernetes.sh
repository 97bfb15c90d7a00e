#!/usr/bin/env bash
# `kubernetes.sh ready|make|path kube-apiserver|kubeadm` builds that program at the release that the steps of
# examples/control-plane install. Setup skips both, because only the example and some soak suites need them.
set -euo pipefail
# shellcheck source=../common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../common.sh"
# shellcheck source=../go.sh
source "$TOOLCHAIN/go.sh"

PROGRAM=${2:?name kube-apiserver or kubeadm}
RELEASE=$(sed -n 's/^RELEASE=//p' "$ROOT/examples/control-plane/README.md")

ready() {
  [[ -f $(path).sha256 ]]
}

make_step() {
  local major minor package=k8s.io/component-base/version
  IFS=. read -r major minor _ <<<"$RELEASE"
  build_tool "k8s.io/kubernetes@v$RELEASE" "k8s.io/kubernetes/cmd/$PROGRAM" "$(path)" \
    "-X $package.gitVersion=v$RELEASE -X $package.gitMajor=$major -X $package.gitMinor=$minor"
  # Write this file last, because it marks the step as complete.
  sha256sum <"$(path)" | cut -d' ' -f1 >"$(path).sha256"
}

# The lab's mirror serves kube-apiserver in the official layout.
path() {
  case $PROGRAM in
    kube-apiserver) printf '%s\n' "$CACHE/kubernetes/v$RELEASE/bin/linux/amd64/kube-apiserver" ;;
    *) printf '%s\n' "$CACHE/$PROGRAM/v$RELEASE/$PROGRAM" ;;
  esac
}

run_step_script "$@"
