#!/usr/bin/env bash
# Opens an issue when `pulumi up` has replaced a certificate of the API servers and the old one has yet to expire,
# or stopped working less than a day ago. With a new CA, it stops working during the run itself.
# There is one issue per stack and replacement, so closing it ends the reminders.
#
# usage: renewal-issue.sh STACK
#   GH_REPO, GH_TOKEN  for the GitHub CLI
set -euo pipefail

issue=$(node scripts/renewalIssue.ts "$1")
[[ $issue ]] || exit 0
title=$(jq -r .title <<<"$issue")

echo "::warning::$title"
# Anyone can open an issue with this title, so only consider the bot's own. `--app` would find none of them.
known=$(gh issue list --state all --limit 1000 --json author,title \
  --jq '.[] | select(.author.login == "app/github-actions") | .title')
is_known=$(jq -nR --argjson issue "$issue" 'any(inputs; startswith($issue.prefix))' <<<"$known")
[[ $is_known == true ]] || gh issue create --title "$title" --body "$(jq -r .body <<<"$issue")"
