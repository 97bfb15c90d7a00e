#!/usr/bin/env bash
# Runs the checker's own tests: it must accept valid histories and, above all, reject invalid ones.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=../../lab/toolchain/common.sh
source "$here/../../lab/toolchain/common.sh"
# shellcheck source=../../lab/toolchain/go.sh
source "$TOOLCHAIN/go.sh"

"$TOOLCHAIN/steps/etcd.sh" make
ensure_go
etcd=$(mktemp -d)
trap 'rm -rf "$etcd"' EXIT
tar -xzf "$MIRROR/v$LAB_ETCD_VERSION/etcd-v$LAB_ETCD_VERSION-linux-amd64.tar.gz" -C "$etcd" --strip-components=1
cd "$here"
ETCD_BIN=$etcd/etcd "$GO" test .
