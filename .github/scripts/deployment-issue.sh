#!/usr/bin/env bash
# Keeps an issue open for as long as main is not deployed to a stack. `nightly` would not notice that, because it
# compares the cluster with what was last deployed.
#
# usage: deployment-issue.sh STACK RESULT
#   RESULT             the result of the job that was to deploy the stack
#   WAS_TIP            true if that job started, and found that its commit was the tip of main
#   OTHER_CHANGES      from require-renewal.sh, if it has refused a scheduled run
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

later=$(jq -r --arg stack "$stack" 'map(select(.deploy).stack) | .[(index($stack) // length) + 1:][]' .github/stacks.json) || later=''
if [[ ${OTHER_CHANGES:-} ]]; then
  # The lines come from the stack's state and settings. Indenting them makes a code block that none of them can end.
  details="The scheduled run changed nothing, because it only renews certificates, and commit $GITHUB_SHA would also make these changes to $stack:

$(jq -r '.[] | "    " + gsub("[[:cntrl:]]"; " ")' <<<"$OTHER_CHANGES")

**Until this is fixed, no certificates are renewed on $stack${later:+, ${later//$'\n'/, }}.**

If someone has deployed a fix by hand, merge it, because deploying main would revert it. Otherwise deploy main:

    gh workflow run up.yml --repo $GITHUB_REPOSITORY

If that run refuses the changes too, its summary says how to approve them or deploy them by hand."
else
  details="The workflow up could not deploy and verify commit $GITHUB_SHA on $stack."
  for other in $later; do details+=" $other is waiting for $stack, and gets no changes or renewals until this is fixed."; done
fi
details+=" The next run that succeeds closes this issue."
bash "$(dirname "$0")/status-issue.sh" "$result" "main is not deployed to $stack" "$details"
