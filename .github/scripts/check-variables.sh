#!/usr/bin/env bash
# Names the repository variables that a job lacks. Google's login action would blame missing secrets instead.
#
# usage: check-variables.sh
#   STACK                      the job's stack
#   ACCOUNT_KIND               PREVIEW, VERIFY or UP
#   PROVIDER, SERVICE_ACCOUNT  the variables' values, which are empty if they are not set
set -euo pipefail

suffix=$(tr '[:lower:]' '[:upper:]' <<<"${STACK//[.-]/_}")
status=0
missing() {
  # Where no job waits for an approval, etcd-up belongs in another variable, which limits the job to safe changes.
  echo "::error::The repository variable $1_$suffix is not set. Run init --github for $STACK instead of setting it" \
    "yourself, because your GitHub plan decides which variables are safe. See docs/operate/github-actions.md#set-it-up-once"
  status=1
}

[[ $PROVIDER ]] || missing GCP_WORKLOAD_IDENTITY_PROVIDER
[[ $SERVICE_ACCOUNT ]] || missing "GCP_${ACCOUNT_KIND}_SERVICE_ACCOUNT"
exit "$status"
