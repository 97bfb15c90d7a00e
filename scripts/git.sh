#!/usr/bin/env bash
# git.sh ARGUMENT…: runs git at the top of this checkout, to ask which files it has or ignores. An unpacked archive has
# no repository, so there git gets an empty one in a temporary directory, and every file counts as untracked.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

if [[ ! $(git rev-parse --show-toplevel 2>/dev/null) -ef . ]]; then
  repository=$(mktemp -d)
  trap 'rm -rf "$repository"' EXIT
  git init --quiet --bare --template= "$repository"
  export GIT_DIR=$repository GIT_WORK_TREE=$PWD
fi
git "$@"
