#!/usr/bin/env bash
# Fails if this commit would undo a setting that someone has deployed by hand, unless a person has started this run to
# approve that. What cannot be checked is reported, and blocks nothing.
#
# usage: require-merged.sh
#   APPROVAL  the workflow's input `approve`. Anyone with write access can set it, so only compare it.
#   STACK     the job's stack
#   GITHUB_*  as GitHub Actions sets them. check-tip.sh has shown that GITHUB_SHA is the tip of main.
# The step's output:
#   needed_approval  the input that approves this run, if it would undo a setting
set -euo pipefail

summarise() {
  bash "$(dirname "$0")/add-to-summary.sh" "$1"
}

result=$(node scripts/undoneSettings.ts "$STACK") || result='{"undone": [], "unchecked": ["the check has crashed"]}'
jq -r '"- " + .unchecked[]' <<<"$result" | summarise "Not checked: settings that were deployed by hand"
jq -r '"- " + .undone[]' <<<"$result" | summarise "Settings that were deployed by hand, and that this run would undo"
[[ $(jq '.undone | length' <<<"$result") != 0 ]] || exit 0

# The approval names the deployment too, so that it does not cover a repair that someone makes after reading this list.
wanted=$STACK@$GITHUB_SHA@$(jq .deployedAt <<<"$result")
echo "needed_approval=$wanted" >>"$GITHUB_OUTPUT"
approval=${APPROVAL:-}
if [[ ${approval//[[:space:]]/} == "$wanted" ]]; then
  printf '\n%s\n' "$GITHUB_ACTOR has approved undoing these settings by starting the workflow." | tee -a "$GITHUB_STEP_SUMMARY"
  exit 0
fi

text="Nothing was changed. This run would undo settings that were deployed by hand on $STACK."
[[ -z $approval ]] || text+=" Its approval is not for $STACK, or is out of date."
text+=" To keep them, merge them into Pulumi.$STACK.yaml."
text+=" To undo them, run \`gh workflow run up.yml --repo $GITHUB_REPOSITORY --raw-field approve=$wanted\`."
text+=" That run takes no overrides, so if the change needs one, deploy it by hand instead."
text+=" See $GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_SHA/docs/operate/github-actions.md#changes-made-by-hand"
printf '\n%s\n' "$text" >>"$GITHUB_STEP_SUMMARY"
echo "::error::$text"
exit 1
