#!/usr/bin/env bash
# Fails if someone has disabled the workflow `up`, as the incident guide says to. GitHub lets a run that has started go
# on, and without required reviewers nobody could reject its next deployment.
#
# usage: check-enabled.sh
#   STACK              the job's stack
#   GITHUB_REPOSITORY  as GitHub Actions sets it
#   GH_TOKEN           with `actions: read`
set -euo pipefail

state=$(gh api "repos/$GITHUB_REPOSITORY/actions/workflows/up.yml" --jq .state)
[[ $state == active ]] || {
  echo "::error::The workflow up is $state, so this run does not go on to $STACK. Someone may have stopped merges:" \
    "see docs/operate/incidents.md#stop-merges"
  exit 1
}
