# shellcheck shell=bash
# Runs apt-get for setup's steps. Source it after common.sh.

APT_LOCK_LIMIT_S=1200
APT_LOCK_POLL_S=5

# apt_get ARGUMENT…: runs apt-get, and waits while another program holds one of apt's locks, as automatic upgrades do for
# minutes after a VM's first boot. apt's own DPkg::Lock::Timeout does not cover the lock that `update` needs.
apt_get() {
  local errors holder waited_s=0 refusal='Could not get lock ([^ ]*[^ .])(\. It is held by (process [0-9]+( \([^)]*\))?))?'
  # The C locale keeps apt from translating its error messages.
  until { errors=$(LC_ALL=C DEBIAN_FRONTEND=noninteractive apt-get "$@" 2>&1 >&3); } 3>&1; do
    [[ $errors =~ $refusal ]] || { log "$errors" >&2 && return 1; }
    holder="${BASH_REMATCH[3]:-another process} holds ${BASH_REMATCH[1]}"
    ((waited_s < APT_LOCK_LIMIT_S)) ||
      die "apt is still locked after $((APT_LOCK_LIMIT_S / 60)) minutes: $holder. Wait for that process to finish."
    ((waited_s > 0)) ||
      announce "  Waiting up to $((APT_LOCK_LIMIT_S / 60)) minutes for apt: $holder. A new VM often installs upgrades first."
    sleep "$APT_LOCK_POLL_S"
    waited_s=$((waited_s + APT_LOCK_POLL_S))
  done
  [[ -z $errors ]] || log "$errors" >&2
}

# Updates the package lists, and waits until automatic upgrades have finished. These lock the lists first and dpkg second,
# so this waits for the two locks in the same order.
apt_prepare() {
  fetch apt_get update
  # `check` is here only to wait for dpkg's lock. If it fails for another reason, the installation reports that too.
  apt_get check || true
}

# apt_install PACKAGE…: call apt_prepare first.
apt_install() {
  fetch apt_get install -y --no-install-recommends "$@"
}
