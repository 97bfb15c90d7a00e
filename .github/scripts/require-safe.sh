#!/usr/bin/env bash
# Copies the guard's report from stdin to stdout. If the job may deploy only safe changes, it fails unless the report
# begins with `Safe`. The guard's exit code is not enough, because it is also 0 for a run that removes members or
# discards data.
#
# usage: guard | require-safe.sh
#   SAFE_ONLY  true if nobody has seen a preview or approved the job
#   STACK      the job's stack
#   GITHUB_*   as GitHub Actions sets them
set -euo pipefail

report=$(cat)
printf '%s\n' "$report"
[[ ${SAFE_ONLY:-} == true ]] || exit 0

# The verdict follows the comment's marker, its heading and two empty lines.
case $(sed -n 5p <<<"$report") in
  '✅ **Safe.**' | '✅ **Safe: nothing changes.**') exit 0 ;;
esac

page=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_SHA/docs/operate/production.md#deploy-prod-by-hand
reason="Nobody has approved a preview of $STACK, so this job deploys only what the guard calls Safe, and takes no overrides."
next="If the preview itself failed, fix the cause and rerun this job. Otherwise revert the change, or deploy it yourself."
next+=" Until then, the workflow deploys nothing to $STACK and renews none of its certificates."
printf '\n**Nothing was changed.** %s %s See [Deploy prod by hand](%s).\n' "$reason" "$next" "$page" >>"$GITHUB_STEP_SUMMARY"
echo "::error::Nothing was changed. $reason $next See \"Deploy prod by hand\": $page"
exit 1
