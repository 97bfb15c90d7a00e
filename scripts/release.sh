#!/usr/bin/env bash
# Prepares a release in this clone: bumps the version, commits, and creates a tag with the release notes as its
# message. It publishes nothing.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

[[ ${1:-} =~ ^(major|minor|patch|[0-9]+\.[0-9]+\.[0-9]+)$ ]] || {
  echo "usage: npm run release -- major|minor|patch|VERSION" >&2
  exit 1
}
git diff --quiet HEAD || {
  echo "error: there are changes that are not committed; commit them, or set them aside with 'git stash'" >&2
  exit 1
}

# upgrade_steps_after VERSION: prints the steps of every later version, or of all versions if VERSION is empty.
upgrade_steps_after() {
  local page=UPGRADING.md heading
  sed -n 's/^## \([0-9.]*\)$/\1/p' "$page" | while read -r heading; do
    if [[ $(printf '%s\n' "$1" "$heading" | sort -V | tail -n 1) != "$1" ]]; then
      sed -n "/^## $heading\$/,/^#/ { s/ <!--.*-->\$//; /^- /p; }" "$page"
    fi
  done
}

last=$(git describe --tags --abbrev=0 --match 'v*' 2>/dev/null || true)
npm version --no-git-tag-version --allow-same-version "$1" >/dev/null
version=v$(node -p 'require("./package.json").version')
{
  printf 'etcd-on-gce %s\n\nBegin with docs/operate/upgrade.md#every-upgrade.\n\nUpgrade steps:\n\n' "$version"
  steps=$(upgrade_steps_after "${last#v}")
  printf '%s\n\nChanges:\n\n' "${steps:-none}"
  git log --reverse --format='- %s' "${last:+$last..}HEAD"
} >"$(git rev-parse --git-dir)/RELEASE_NOTES"
git commit --quiet --allow-empty --message "Release $version" package.json package-lock.json
git tag --annotate "$version" --cleanup=verbatim --file "$(git rev-parse --git-dir)/RELEASE_NOTES"
git tag --list --format='%(contents)' "$version"
