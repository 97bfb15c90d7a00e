#!/usr/bin/env bash
# Lists the plugins in the lab's cache, and fails unless all of them are Pulumi's official ones.
set -euo pipefail

plugins=$(lab/toolchain/steps/plugins.sh kinds)
echo "$plugins"
if grep -qv ' official$' <<<"$plugins"; then
  echo "::error::Not every plugin is the official one, so this run has not tested them. Run lab/bin/setup with ETCD_LAB_PLUGINS=official."
  exit 1
fi
