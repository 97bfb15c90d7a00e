#!/usr/bin/env bash
# Prints `false` for a pull request that changes only stack files, which the lab's tests do not read, and otherwise
# `true`.
set -euo pipefail

# GitHub checks a pull request out as a merge commit, whose first parent is the base branch. The lab's own stack is the
# one that its tests do read.
if [[ $GITHUB_EVENT_NAME == pull_request ]] &&
  git diff --quiet HEAD^1 HEAD -- ':(exclude,glob)Pulumi.*.yaml' ':(exclude,glob)Pulumi.*.env' &&
  git diff --quiet HEAD^1 HEAD -- Pulumi.lab.yaml; then
  echo false
else
  echo true
fi
