#!/bin/bash
# lab-watch.sh start|stop: runs on a host, from lab-watch.service, and appends one event to the lab's record.
# lab/watch/record.ts describes the events.
set -euo pipefail

# The peer port lists the members without a quorum, and also when etcd's authentication is on. It offers
# HTTP/2 but does not serve it.
members() {
  local address
  address=$(hostname --ip-address)
  curl --silent --fail --http1.1 --insecure --noproxy '*' --max-time 2 \
    --cert /etc/etcd/kubernetes.pem --key /etc/etcd/kubernetes-key.pem "https://$address:2380/members"
}

at=$((${EPOCHREALTIME/./} / 1000))
if [[ $1 == start ]]; then
  type="etcd ready"
elif systemctl is-active --quiet etcd; then
  type="etcd stopped"
else
  type="etcd exited"
fi
listed=$(members) || listed=null
printf '{"at":%s,"host":"%s","type":"%s","members":%s}\n' "$at" "$HOSTNAME" "$type" "${listed:-null}" \
  >>/run/lab-watch/events.jsonl
