#!/usr/bin/env bash
# The system packages that the lab and its checks need, installed only where a command is missing.
# `packages.sh ready|make --without-tests` leaves out what only tests and checks use, and `--without-hosts` what only a
# lab uses.
set -euo pipefail
# shellcheck source=../common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../common.sh"
# shellcheck source=../apt.sh
source "$TOOLCHAIN/apt.sh"

# Each package is followed by a file or command that shows that it is installed.
NEEDED=(
  iproute2 ip
  e2fsprogs mkfs.ext4
  mount losetup
  openssh-client ssh
  curl curl
  ca-certificates /etc/ssl/certs/ca-certificates.crt
  jq jq
  openssl openssl
  python3 python3
)
FOR_HOSTS=(
  mmdebstrap mmdebstrap
  debian-archive-keyring /usr/share/keyrings/debian-archive-keyring.gpg
  # Outside Debian, mmdebstrap needs gpg to choose that keyring.
  gpg gpg
  systemd-container systemd-nspawn
  nftables nft
)
FOR_TESTS=(
  git git
  openssh-server /usr/sbin/sshd
  shellcheck shellcheck
  shfmt shfmt
  zsh zsh
  mypy mypy
  black black
  flake8 flake8
  python3-pytest pytest
  python3-coverage python3-coverage
  # This also brings promtool, which evaluates the alerts' queries in the unit tests.
  prometheus prometheus
)
FOR_TESTS_WITH_HOSTS=(
  jsonnet jsonnet
)
case ${2:-} in
  --without-tests) NEEDED+=("${FOR_HOSTS[@]}") ;;
  --without-hosts) NEEDED+=("${FOR_TESTS[@]}") ;;
  *) NEEDED+=("${FOR_HOSTS[@]}" "${FOR_TESTS[@]}" "${FOR_TESTS_WITH_HOSTS[@]}") ;;
esac

missing() {
  local i sign
  for ((i = 0; i < ${#NEEDED[@]}; i += 2)); do
    sign=${NEEDED[i + 1]}
    [[ $sign == /* && -e $sign ]] || command -v "$sign" >/dev/null || printf '%s\n' "${NEEDED[i]}"
  done
}

ready() {
  [[ -z $(missing) ]]
}

make_step() {
  local packages
  mapfile -t packages < <(missing)
  command -v apt-get >/dev/null ||
    die "apt-get is not available. Install your system's equivalents of these Debian packages and try again: ${packages[*]}"
  log "installing ${packages[*]}"
  # Let running upgrades finish first, because they could not restart their services while the policy below is in place.
  apt_prepare
  # The tests run their own sshd and Prometheus. Installing the packages must not open ports of this machine.
  keep_services_down
  apt_install "${packages[@]}"
  [[ " ${packages[*]} " != *" openssh-server "* ]] || systemctl disable ssh.service ssh.socket 2>/dev/null || true
  [[ " ${packages[*]} " != *" prometheus "* ]] || systemctl disable prometheus.service 2>/dev/null || true
  hash -r
  ready || die "still missing after the installation: $(missing | tr '\n' ' ')"
}

keep_services_down() {
  local policy=/usr/sbin/policy-rc.d
  [[ ! -e $policy ]] || return 0
  printf '#!/bin/sh\nexit 101\n' >"$policy"
  chmod 0755 "$policy"
  trap 'rm -f /usr/sbin/policy-rc.d' EXIT
}

run_step_script "$@"
