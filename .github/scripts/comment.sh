#!/usr/bin/env bash
# Posts the guard's report on a pull request. If the stack already has a report there, that comment is updated.
#
# usage: comment.sh PULL_REQUEST FILE
#   GITHUB_*, GH_TOKEN  as GitHub Actions sets them
#   HEAD_SHA            the pull request's commit that was checked; by default GITHUB_SHA
#   SAFE_ONLY           true if the stack gets no preview, so that no commit was checked
set -euo pipefail

pull_request=$1 file=$2
[[ -s $file ]] || {
  echo "error: $file is empty: see the first step that failed for the reason" >&2
  exit 1
}
issues=repos/$GITHUB_REPOSITORY/issues

# The first three lines hold the marker and the heading that names the stack. Anyone can post the same lines, so only
# the bot's own comments are considered.
head=$(head -n 3 "$file")
known=$(gh api --paginate "$issues/$pull_request/comments" | HEAD=$head jq -rs '
  add // [] | map(select(.user.login == "github-actions[bot]" and (.body | startswith(env.HEAD + "\n")))) | first | .id // empty')

# The comment outlives its commit while the next preview waits for approval, or if that preview fails early.
commit=${HEAD_SHA:-$GITHUB_SHA}
repository=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY
body=$file.posted
{
  echo "$head"
  [[ ${SAFE_ONLY:-} == true ]] || printf '\n%s\n' \
    "Commit [${commit:0:7}]($repository/commit/$commit), checked by [this run]($repository/actions/runs/$GITHUB_RUN_ID). Later commits are not covered."
  tail -n +4 "$file"
} >"$body"

# If the comment has been deleted in the meantime, post a new one.
if [[ -z $known ]] || ! gh api --silent --method PATCH "$issues/comments/$known" -F "body=@$body"; then
  gh api --silent --method POST "$issues/$pull_request/comments" -F "body=@$body"
fi
