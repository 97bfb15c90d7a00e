#!/bin/bash -p
# Runs as root before every start of etcd. A member without a WAL may only start with a one-time permit. Otherwise it
# would either create a second cluster, or come back under its old ID having forgotten its votes.
#
# Exit code 1 refuses the start permanently, and 255 makes systemd retry. The script inherits the variables from etcd's
# environment files, so bash runs with -p to keep them from injecting code.
set -Eeuo pipefail
trap 'exit 255' ERR
unset LD_PRELOAD LD_LIBRARY_PATH LD_AUDIT GCONV_PATH LOCPATH
DATA_DIR=/var/lib/etcd
RUN_DIR=/run/etcd-node
PERMIT=/var/lib/etcd-node/start-permit.env

log() { printf 'etcd-node: %s: start-guard: %s\n' "${HOSTNAME%%.*}" "$1" >&2; }

# True if the text is exactly one cluster state and one initial cluster, with no character that is special to systemd or
# bash. For example, systemd treats a carriage return as a line break, so the text after it could set another variable.
is_valid_permit() {
  local LC_ALL=C state='^INITIAL_CLUSTER_STATE=(new|existing)' cluster='INITIAL_CLUSTER=[A-Za-z0-9._=:/,-]+$'
  [[ $1 =~ $state$'\n'$cluster ]]
}

# Hashes everything that only a restart can change. remote/host/config.py computes the same hash.
fingerprint() {
  local binary
  binary=$(readlink -f /usr/local/bin/etcd)
  {
    echo "$binary"
    cat "${binary%/*}/SHA256"
    sed '/^[[:space:]]*\(#.*\)\?$/d' /etc/systemd/system/etcd.service /etc/etcd/etcd.env /etc/etcd/ca.pem
  } | sha256sum | cut -d' ' -f1
}

main() {
  mkdir -p "$RUN_DIR"
  rm -f "$RUN_DIR/start.env"
  if ! mountpoint -q "$DATA_DIR"; then
    log "ERROR DISK_NOT_MOUNTED: $DATA_DIR is not on the data disk; mount it, or run 'pulumi up'"
    exit 255
  fi
  if [[ -e $DATA_DIR/member/restored-for ]]; then
    log "ERROR RESTORE_UNFINISHED: this data was restored from a backup, and the other members may not have it yet. Finish the restore with 'pulumi up', or abort it: docs/operate/restore.md#continue-or-abort-a-restore"
    exit 1
  elif [[ -e $DATA_DIR/member/rolled-back ]]; then
    log "ERROR DATA_ROLLED_BACK: the data disk is a snapshot or another copy, so this member must rejoin or be restored: docs/operate/disasters.md#recover-from-disk-snapshots"
    exit 1
  elif compgen -G "$DATA_DIR/member/wal/*.wal" >/dev/null; then
    rm -f "$PERMIT"
  elif [[ ! -f $PERMIT ]]; then
    log "ERROR NO_DATA: no WAL in $DATA_DIR and no permit: the data is gone. To rejoin, run 'pulumi up --replace' on this member's converge command: docs/operate/member-down.md#the-member-has-no-data"
    exit 1
  elif ! is_valid_permit "$(<"$PERMIT")"; then
    log "ERROR PERMIT_INVALID: the permit in $PERMIT is malformed; remove it and run 'pulumi up'"
    exit 1
  else
    # Consume the permit before etcd starts, so that it cannot be used a second time if this start fails.
    mv -f "$PERMIT" "$RUN_DIR/start.env"
    sync "${PERMIT%/*}"
    chmod 0644 "$RUN_DIR/start.env"
  fi
  # Defragmenting at startup writes a copy of the database, and etcd exits if that fills the disk. An empty value
  # unsets the threshold under both of its names. 0 would not do: etcd 3.6 refuses to start if both names have a value.
  if (($(df --output=avail --block-size=1 "$DATA_DIR" | tail -n 1) < $(du --bytes --summarize "$DATA_DIR" | cut -f1))); then
    printf 'ETCD_%sBOOTSTRAP_DEFRAG_THRESHOLD_MEGABYTES=\n' '' EXPERIMENTAL_ >>"$RUN_DIR/start.env"
    chmod 0644 "$RUN_DIR/start.env"
  fi
  # 3.4.13 and older refuse any other mode.
  chmod 0700 "$DATA_DIR"
  fingerprint >"$RUN_DIR/started-with"
  # remote/cluster/minor_upgrade.py asks for this. It slows etcd down, so the process must not count as up to date:
  # otherwise it would keep running like this if the upgrade were interrupted and then reverted.
  if [[ -e $RUN_DIR/save-raft-snapshot ]]; then
    rm "$RUN_DIR/save-raft-snapshot" "$RUN_DIR/started-with"
    echo ETCD_SNAPSHOT_COUNT=1 >>"$RUN_DIR/start.env"
    chmod 0644 "$RUN_DIR/start.env"
  fi
}

main "$@"
