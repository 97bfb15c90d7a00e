#!/usr/bin/env bash
# Gets a usable Go. A build does that by itself, but the setup for the tests asks first, to go on without one.
set -euo pipefail
# shellcheck source=../common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../common.sh"
# shellcheck source=../go.sh
source "$TOOLCHAIN/go.sh"

ready() {
  find_go >/dev/null
}

make_step() {
  ensure_go
}

run_step_script "$@"
