#!/usr/bin/env bash
# Limits a job that no reviewer has approved. It fails unless the change is safe, or a person has started this run to
# approve a loss that a setting causes, or a change outside the cluster. The guard's exit code is not enough, because it
# is also 0 for a run that removes members or discards data.
#
# usage: require-safe.sh REPORT
#   REPORT           a file with the output of `guard --format json`. It is empty if the guard could not read the preview.
#   APPROVAL         the workflow's input `approve`. Anyone with write access can set it, so only compare it.
#   NEEDED_APPROVAL  from require-merged.sh, if it asks for one too. Otherwise the approval is STACK@COMMIT.
#   STACK            the job's stack
#   GITHUB_*         as GitHub Actions sets them. check-tip.sh has shown that GITHUB_SHA is the tip of main.
set -euo pipefail

report=$1
wanted=${NEEDED_APPROVAL:-$STACK@$GITHUB_SHA}
approval=${APPROVAL:-}
approvable='["loss-by-setting", "loss-outside-cluster", "etcd-port-opened", "network-access-closed"]'

has_no_cautions_but() {
  jq -es --argjson cautions "$1" '.[0] | .verdict == "safe" and .cautions - $cautions == []' "$report" >/dev/null
}

refuse() {
  local page=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_SHA/docs/operate/$2
  local text="Nothing was changed. $1 Until then, the workflow deploys nothing to $STACK. See $page"
  printf '\n%s\n' "$text" >>"$GITHUB_STEP_SUMMARY"
  echo "::error::$text"
  exit 1
}

if has_no_cautions_but '[]'; then exit 0; fi

if has_no_cautions_but "$approvable"; then
  if [[ ${approval//[[:space:]]/} == "$wanted" ]]; then
    printf '\n%s\n' "$GITHUB_ACTOR has approved this change by starting the workflow." | tee -a "$GITHUB_STEP_SUMMARY"
    exit 0
  fi
  reason="This change asks for a second look, so a person has to approve it."
  [[ -z $approval ]] || reason+=" This run's approval is not for $STACK, or is out of date."
  command="gh workflow run up.yml --repo $GITHUB_REPOSITORY --raw-field approve=$wanted"
  refuse "$reason Read the guard's report, and either revert the change or run \`$command\`." github-actions.md#approve-a-change-on-pro-or-team
fi

reason="Nobody has approved a preview of $STACK, so this job takes no overrides, and cannot deploy this change."
next="If the preview itself failed, fix the cause and rerun this job. Otherwise revert the change, or deploy it by hand."
refuse "$reason $next" github-actions.md#deploy-prod-by-hand
