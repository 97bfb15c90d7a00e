#!/usr/bin/env bash
# Prints `true` if this run has to include the lab's tests, and otherwise `false`.
#
# usage: needs-lab.sh
#   GITHUB_EVENT_NAME  as GitHub Actions sets it
#   DEPLOYS_CLUSTERS   true in a copy of the repository whose workflows can log in to Google Cloud
set -euo pipefail

# GitHub checks a pull request out as a merge commit, whose first parent is the base branch. The lab's tests read no
# stack's files but the lab's own.
changes_only_settings() {
  git diff --quiet HEAD^1 HEAD -- ':(exclude,glob)Pulumi.*.yaml' ':(exclude,glob)Pulumi.*.env' ':(exclude).github/CODEOWNERS' &&
    git diff --quiet HEAD^1 HEAD -- Pulumi.lab.yaml
}

if [[ $GITHUB_EVENT_NAME == pull_request ]] && changes_only_settings; then
  echo false
elif [[ $GITHUB_EVENT_NAME == push && ${DEPLOYS_CLUSTERS:-} == true ]]; then
  # The pull request has been tested, and the deployment does not wait for this run.
  echo false
else
  echo true
fi
