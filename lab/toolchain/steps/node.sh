#!/usr/bin/env bash
# Installs node_modules from package-lock.json. `npm start` and `npm test` also run this on macOS, which has bash 3.2,
# and neither sha256sum nor flock.
set -euo pipefail
# shellcheck source=../common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

STAMP=$ROOT/node_modules/.cache/etcd-lab/package-lock

lockfile_key() {
  node -p 'require("crypto").createHash("sha256").update(fs.readFileSync(0)).digest("hex").slice(0, 12)' \
    <"$ROOT/package-lock.json"
}

ready() {
  [[ -f $STAMP && $(cat "$STAMP") == "$(lockfile_key)" ]]
}

make_step() {
  cd "$ROOT"
  fetch npm ci --ignore-scripts --no-audit --no-fund
  mkdir -p "$(dirname "$STAMP")"
  lockfile_key >"$STAMP"
}

if [[ ${1:-} == make ]] && { ((BASH_VERSINFO[0] < 4)) || ! command -v flock >/dev/null; }; then
  ready || make_step
else
  run_step_script "$@"
fi
