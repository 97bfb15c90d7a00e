#!/usr/bin/env bash
# Finds out whether the stack's environment has required reviewers.
#
# usage: read-reviewers.sh
#   STACK     the job's stack
#   GITHUB_*  as GitHub Actions sets them. The output `has_reviewers` is `true` or `false`, or missing if GitHub does not say.
#   GH_TOKEN  with `actions: read`
set -euo pipefail

if answer=$(gh api "repos/$GITHUB_REPOSITORY/environments/$STACK" \
  --jq 'any(.protection_rules[]?; .type == "required_reviewers")' 2>&1); then
  echo "has_reviewers=$answer" >>"$GITHUB_OUTPUT"
elif [[ $answer == *"HTTP 404"* || $answer == *"Upgrade to GitHub"* ]]; then
  # On the Free plan, a private repository may have no environments.
  echo "has_reviewers=false" >>"$GITHUB_OUTPUT"
else
  echo "::warning::Could not ask GitHub whether $STACK has required reviewers, so this run assumes that it has."
fi
