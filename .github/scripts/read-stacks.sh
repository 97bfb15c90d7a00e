#!/usr/bin/env bash
# Reads the list of stacks and their runners' labels, because `runs-on` and a matrix cannot read files. Both come from
# reviewed files. With a repository variable, anyone with write access could choose the machine that gets a login.
#
# usage: read-stacks.sh [STACK]
#   STACK          a stack that is about to be deployed, which the list has to allow
#   HAS_VARIABLES  true if `init --github` has set up any stack
#   GITHUB_OUTPUT  as GitHub Actions sets it. The outputs `all`, `deployed`, `labels` and `suffixes` are JSON.
set -euo pipefail

list=.github/stacks.json
fail() {
  echo "::error::$1 See docs/operate/github-actions.md#the-list-of-stacks"
  exit 1
}

# cli/workflows/stackList.ts has the same rules, and gives a better message.
is_valid='.[0] | type == "array"
  and all(.[]; (.stack | test("^(?!preview-|verify-)[a-z0-9_][a-z0-9_.-]*$"; "i")) and (.deploy | type == "boolean"))
  and (map(.stack | gsub("[.-]"; "_") | ascii_upcase) | length == (unique | length))'
jq -es "$is_valid" "$list" >/dev/null || fail "$list is missing or not valid. Run 'npx --no etcd-on-gce workflows' to see why."
all=$(jq -c 'map(.stack)' "$list")
deployed=$(jq -c 'map(select(.deploy).stack)' "$list")
# A variable's name cannot have a hyphen or a dot, and a workflow's expressions cannot replace them.
suffixes=$(jq -c 'map({key: ., value: gsub("[.-]"; "_")}) | from_entries' <<<"$all")

[[ $all != '[]' || ${HAS_VARIABLES:-} != true ]] ||
  fail "This repository is set up for Google Cloud, but $list is empty, so nothing is deployed or checked. List your stacks. If you have none left, delete the variables GCP_WORKLOAD_IDENTITY_PROVIDER_*."
[[ $# == 0 || $deployed == *"\"$1\""* ]] ||
  fail "$list does not let the workflows deploy $1. Run 'npx --no etcd-on-gce workflows', and merge the result."

labels='{}'
for stack in $(jq -r '.[]' <<<"$all"); do
  [[ -f Pulumi.$stack.env ]] || continue
  label=$(sed -nE "s/^[[:space:]]*(export[[:space:]]+)?RUNNER_LABEL=[\"']?([^\"'[:space:]]*).*/\2/p" "Pulumi.$stack.env" | tail -n 1)
  [[ -z $label ]] || labels=$(jq -c --arg stack "$stack" --arg value "$label" '.[$stack] = $value' <<<"$labels")
done
printf '%s\n' "all=$all" "deployed=$deployed" "labels=$labels" "suffixes=$suffixes" >>"$GITHUB_OUTPUT"
