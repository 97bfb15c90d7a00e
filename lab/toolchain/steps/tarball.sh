#!/usr/bin/env bash
# The package as `npm pack` builds it, for the tests that install it. `path` prints where the tarball is.
set -euo pipefail
# shellcheck source=../common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../common.sh"

cd "$ROOT"
# Each checkout keeps only its newest tarball.
CACHE=$ROOT/node_modules/.cache/etcd-lab

# Hashes everything except what cannot affect the package, so that a new source folder cannot be forgotten.
source_hashes() {
  local file
  scripts/git.sh ls-files -z --cached --others --exclude-standard -- ':!docs' ':!lab' ':!tests' ':!Pulumi.*.*' |
    while IFS= read -r -d '' file; do [[ ! -f $file ]] || printf '%s\0' "$file"; done |
    sort -z | xargs -0 sha256sum
}

KEY=$(source_hashes | content_key -)

path() {
  printf '%s/tarball/%s.tgz\n' "$CACHE" "$KEY"
}

ready() {
  [[ -f $(path) ]]
}

make_step() {
  local work=$CACHE/tarball.new
  rm -rf "$work"
  mkdir "$work"
  npm pack --silent --pack-destination "$work" >&2
  mv "$work"/*.tgz "$work/$KEY.tgz"
  publish "$work" "$CACHE/tarball"
}

run_step_script "$@"
