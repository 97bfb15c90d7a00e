#!/usr/bin/env bash
# Fails unless the run's commit is the tip of its branch. A rerun or a late approval keeps the commit of the original
# run, and deploying that commit would revert everything that has been merged since.
#
# usage: check-tip.sh
#   GITHUB_REPOSITORY, GITHUB_REF_NAME, GITHUB_SHA  as GitHub Actions sets them
#   GH_TOKEN                                        with `contents: read`
set -euo pipefail

refuse() {
  echo "::error::$1 This job changed nothing. Use the newest run of up, or start one with" \
    "'gh workflow run up.yml --repo $GITHUB_REPOSITORY'." \
    "If the workflow is disabled, someone may have stopped merges. See docs/operate/github-actions.md#outdated-runs"
  exit 1
}

tip=$(gh api "repos/$GITHUB_REPOSITORY/git/ref/heads/$GITHUB_REF_NAME" --jq .object.sha) ||
  refuse "Could not ask GitHub whether $GITHUB_SHA is the tip of $GITHUB_REF_NAME. If it is, you can rerun this job."
[[ $tip == "$GITHUB_SHA" ]] ||
  refuse "This run is outdated: its commit is $GITHUB_SHA, but $GITHUB_REF_NAME is now at $tip."
