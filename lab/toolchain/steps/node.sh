#!/usr/bin/env bash
# `node.sh ready|make [tests]` installs node_modules from package-lock.json, for the checkout or for tests/packages.
# `npm start` and `npm test` also run this on macOS, with bash 3.2.
set -euo pipefail
# shellcheck source=../common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

PROJECT=$ROOT${2:+/$2/packages}
STAMP=$PROJECT/node_modules/.cache/etcd-lab/package-lock

ready() {
  [[ -f $STAMP && $(cat "$STAMP") == "$(content_key "$PROJECT/package-lock.json")" ]]
}

make_step() {
  cd "$PROJECT"
  fetch npm ci --ignore-scripts --no-audit --no-fund
  mkdir -p "$(dirname "$STAMP")"
  content_key package-lock.json >"$STAMP"
}

run_step_script "$@"
