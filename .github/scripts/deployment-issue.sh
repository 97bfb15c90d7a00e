#!/usr/bin/env bash
# Keeps an issue open for as long as main is not deployed to a stack. `nightly` would not notice that, because it
# compares the cluster with what was last deployed.
#
# usage: deployment-issue.sh STACK RESULT
#   RESULT             the result of the job that was to deploy the stack
#   WAS_TIP            true if that job started, and found that its commit was the tip of main
#   GITHUB_*           as GitHub Actions sets them
#   GH_REPO, GH_TOKEN  for the GitHub CLI
set -euo pipefail

stack=$1 result=$2

[[ $GITHUB_REF == refs/heads/main ]] || exit 0
# GitHub queues only one job per stack, so while one waits for its reviewer, each weekly or manual run cancels the one
# before it. All of them have the same commit, which may well be deployed already.
if [[ $result == cancelled && ${WAS_TIP:-} != true && $GITHUB_EVENT_NAME != push ]]; then exit 0; fi
# A run that was overtaken before it began to deploy has not failed. If GitHub does not name the tip, report the run.
if [[ $result != success && ${WAS_TIP:-} != true ]]; then
  tip=$(gh api "repos/$GITHUB_REPOSITORY/git/ref/heads/main" --jq .object.sha) || tip=$GITHUB_SHA
  [[ $tip == "$GITHUB_SHA" ]] || exit 0
fi

details="The workflow up could not deploy and verify commit $GITHUB_SHA on $stack."
later=$(jq -r --arg stack "$stack" 'map(select(.deploy).stack) | .[(index($stack) // length) + 1:][]' .github/stacks.json) || later=''
for other in $later; do details+=" $other is waiting for $stack, and gets no changes until this is fixed."; done
details+=" The next run that succeeds closes this issue."
bash "$(dirname "$0")/status-issue.sh" "$result" "main is not deployed to $stack" "$details"
