#!/usr/bin/env bash
# Sets the output `never_set_up` if nobody has begun to set up this repository, so that the job can end with a notice.
# Any sign of a setup leaves it unset, and the later steps then fail on whatever is missing.
#
# usage: check-never-set-up.sh
#   HAS_VARIABLES  true if any of the workflows' variables is set, for any stack, and otherwise false
#   GITHUB_OUTPUT  as GitHub Actions sets it
set -euo pipefail

[[ $HAS_VARIABLES != true ]] || exit 0
[[ $HAS_VARIABLES == false ]] || {
  echo "::error::HAS_VARIABLES is '$HAS_VARIABLES'; the workflow must set it to true or false"
  exit 1
}

for file in Pulumi.*.yaml; do
  # The lab's project is a dummy.
  [[ $file != Pulumi.lab.yaml ]] || continue
  settings=$(sed '/^[[:space:]]*#/d' "$file")
  [[ $settings != *gcp:project* ]] || exit 0
done

echo "::notice::This repository has not been set up for Google Cloud, so this job did nothing. To set it up, see" \
  "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_SHA/docs/operate/github-actions.md#set-it-up-once"
echo "never_set_up=true" >>"$GITHUB_OUTPUT"
