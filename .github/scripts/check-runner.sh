#!/usr/bin/env bash
# Fails a job before it logs in if its self-hosted runner is reused between jobs or has its own service account. This
# catches misconfiguration, not an attacker: see docs/operate/github-actions.md#runners.
#
# usage: check-runner.sh
#   RUNNER_TEMP  as GitHub Actions sets it: ROOT/_work/_temp
set -euo pipefail

refuse() {
  echo "error: $1; see docs/operate/github-actions.md#runners" >&2
  exit 1
}

# actions/runner stores RunnerSettings.Ephemeral in this file, and only when it is true (see ConfigurationStore.cs and
# HostContext.cs in its src/Runner.Common). A just-in-time runner writes what GitHub sends, with values as strings.
settings=$(dirname "$(dirname "$RUNNER_TEMP")")/.runner
grep -qiE '"ephemeral": *"?true' "$settings" || refuse "$settings does not say that this runner is ephemeral"

# Outside Google Cloud there is no metadata server, so a failed request means no service account.
accounts=$(curl -fsS --max-time 5 -H 'Metadata-Flavor: Google' \
  http://metadata.google.internal/computeMetadata/v1/instance/service-accounts/ 2>/dev/null) || accounts=''
[[ -z $accounts ]] || refuse "this VM has a service account, which every job can use"
