#!/usr/bin/env bash
# Runs on the bastion as the SSH user, and waits until a VM presents its pinned host key. A new VM first presents a key
# that its guest agent generated. The command plugin opens only one stream through the bastion per dial, so a handshake
# that fails on that key would close the stream that its retries need.
set -euo pipefail

die() {
  printf 'etcd-node: bastion: reach: ERROR %s: %s\n' "$1" "$2" >&2
  exit 1
}

main() {
  local name='' ip='' host_key='' limit='' output
  while (($# > 1)); do
    case $1 in
      --name) name=$2 ;;
      --ip) ip=$2 ;;
      --host-key) host_key=$2 ;;
      --limit) limit=$2 ;;
    esac
    shift 2
  done
  command -v ssh-keyscan >/dev/null || die TOOL_MISSING "the bastion has no ssh-keyscan; install openssh-client there"
  until output=$(ssh-keyscan -T 5 -t ed25519 "$ip" 2>&1 </dev/null) && grep -qF "$host_key" <<<"$output"; do
    # The answer is untrusted, so remove control characters before printing it.
    output=${output//[^[:print:]]/ }
    ((SECONDS < limit)) ||
      die VM_NOT_REACHED "$name did not present its pinned host key on port 22 of $ip within $limit s; ssh-keyscan says: ${output:0:300}"
    sleep 1
  done
}

main "$@"
