#!/usr/bin/env bash
# Keeps one issue open for as long as a job fails. A further failure adds a comment, and a success closes the issue.
#
# usage: status-issue.sh RESULT TITLE DETAILS
#   RESULT             the job's result. Anything but `success` is a failure.
#   DETAILS            what to say about a failure, before the link to the run
#   GITHUB_*           as GitHub Actions sets them
#   GH_REPO, GH_TOKEN  for the GitHub CLI
set -euo pipefail

result=$1 title=$2 details=$3
run=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/actions/runs/$GITHUB_RUN_ID

# Anyone can open an issue with this title, so only consider the bot's own. `--app` would find none of them.
issues=$(TITLE=$title gh issue list --limit 1000 --json author,number,title \
  --jq '.[] | select(.author.login == "app/github-actions" and .title == env.TITLE) | .number')
if [[ $result == success ]]; then
  for issue in $issues; do gh issue close "$issue" --comment "This run has succeeded: $run"; done
elif [[ -z $issues ]]; then
  gh issue create --title "$title" --body "$details See $run"
else
  gh issue comment "$(head -n 1 <<<"$issues")" --body "$details See $run"
fi
