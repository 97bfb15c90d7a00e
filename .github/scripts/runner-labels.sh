#!/usr/bin/env bash
# Sets the output `labels` to a JSON object with the RUNNER_LABEL of each stack whose env file has one. The label must
# not come from a repository variable, because anyone with write access could then choose the machine that gets a login.
#
# usage: runner-labels.sh
#   GITHUB_OUTPUT  as GitHub Actions sets it
set -euo pipefail
shopt -s nullglob

labels='{}'
for file in Pulumi.*.env; do
  stack=${file#Pulumi.}
  stack=${stack%.env}
  label=$(sed -nE "s/^[[:space:]]*(export[[:space:]]+)?RUNNER_LABEL=[\"']?([^\"'[:space:]]*).*/\2/p" "$file" | tail -n 1)
  [[ -z $label ]] || labels=$(jq -c --arg stack "$stack" --arg value "$label" '.[$stack] = $value' <<<"$labels")
done
echo "labels=$labels" >>"$GITHUB_OUTPUT"
