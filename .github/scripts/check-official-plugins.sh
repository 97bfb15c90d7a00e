#!/usr/bin/env bash
# Lists the plugins in the lab's cache, and fails unless all of them are Pulumi's official ones.
set -euo pipefail

plugins=$(lab/toolchain/steps/plugins.sh kinds)
echo "$plugins"
if grep -qv ' official$' <<<"$plugins"; then
  echo "::error::Not every plugin is the official one, so this run has not tested them. See the log of the step that installs them."
  exit 1
fi
