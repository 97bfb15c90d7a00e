#!/usr/bin/env bash
# Limits a scheduled run, which nobody watches, to renewing certificates. Any other change may revert a fix that someone
# has deployed by hand.
#
# A renewal makes the inputs of the phases unknown, and those of whatever else uses a certificate, which would hide other
# changes to them. So this previews the stack again without the renewals, and requires that nothing changes.
#
# usage: require-renewal.sh PREVIEW REPORT
#   PREVIEW                a file with the output of `pulumi preview --json`
#   REPORT                 a file with the output of `guard --format json`. It is empty if the guard could not read the
#                          preview.
#   STACK                  the job's stack
#   GITHUB_*, RUNNER_TEMP  as GitHub Actions sets them
# The step's outputs:
#   other_changes  what a refused run would have changed, as a JSON list of lines
#   is_idle        true if there is nothing to renew
set -euo pipefail

preview=$1 report=$2
other_preview=$RUNNER_TEMP/preview-without-renewals.json
other_report=$RUNNER_TEMP/report-without-renewals.json
# As in core/plan/messages.ts.
start_cleared=': the desiredStatus that started its VM in the last run is removed, which restarts nothing'

refuse() {
  printf '\n%s\n' "Nothing was changed. $1" >>"$GITHUB_STEP_SUMMARY"
  echo "::error::Nothing was changed. $1"
  exit 1
}

require_complete() {
  jq -es '.[0].verdict | . == "safe" or . == "unsafe"' "$1" >/dev/null ||
    refuse "The preview failed. Run \`npx --no etcd-on-gce preview --stack $STACK\` to see why, and then rerun this job."
}

state_hash() {
  pulumi stack export --stack "$STACK" | sha256sum
}

# Reads the engine's events, and prints the names of the outputs that change as a JSON list, or null if the program did
# not finish. An output that the preview does not know yet, which has Pulumi's placeholder, cannot be compared.
# `wasStarted` only records what the last run did: see started_vms.
changed_outputs() {
  jq -cnR '[inputs | fromjson? | .resOutputsEvent.metadata? | select(.type == "pulumi:pulumi:Stack")
    | [.old, .new | .outputs // {} | del(.. | .appliedVms?[]?.wasStarted?)] as [$old, $new]
    | $old + $new | keys
    | map(select($old[.] != $new[.] and ($new[.] | tojson | contains("04da6b54-80e4-46f7-96ec-b56ff0331ba9") | not)))]
    | last'
}

# A run that starts a stopped VM leaves a desiredStatus in the state, which the next run removes. Prints the URNs of the
# VMs for which that is the only change, as a JSON list.
started_vms() {
  jq -c '[.steps[]? | select(.op == "update" and .diffReasons == ["desiredStatus"] and .newState.inputs.desiredStatus == null)
    | .urn | select(contains("etcd-on-gce:index:ControllerVm$"))]' "$1"
}

require_complete "$report"
started=$(started_vms "$preview")
mapfile -t exclusions < <(jq -r --argjson started "$started" '"--exclude=" + (.renewedCertificates + $started)[]' "$report")
previewed_state=$(state_hash)

# Only the engine's events have the new outputs. They could quote a secret, so they go through a pipe and never into a
# file. The variable makes --event-log available, as in with-warnings.sh.
outputs=$(PULUMI_DEBUG_COMMANDS=true pulumi preview --json --non-interactive --stack "$STACK" "${exclusions[@]}" \
  --event-log /dev/fd/3 3>&1 >"$other_preview" | changed_outputs) || true
npx --no etcd-on-gce guard --format json --stack "$STACK" "$other_preview" >"$other_report" || true
require_complete "$other_report"

# Pulumi lists an unchanged resource only if its option `protect` changes. The limits keep the list within an issue.
changes=$(jq -cs --arg cleared "$start_cleared" --argjson outputs "${outputs:-null}" '. as [$whole, $other, $preview] | [
    ($whole.program.refusals + $other.program.changes | .[] | ltrimstr("  - ") | select(endswith($cleared) | not)),
    $whole.refused[].reason,
    $whole.outsideCluster[].detail,
    ($other.resources[] | "\(.op) \(.name)"),
    ($preview.steps[]? | select(.op == "same") | .urn | select(contains("::pulumi:pulumi:Stack::") | not)
      | "change the protection of \(split("::") | last)"),
    ($outputs[]? | "change the output \(.)")]
  | map(.[:500] | gsub("[[:cntrl:]]"; " ")) | .[:60] + if length > 60 then ["and \(length - 60) more"] else [] end' \
  "$report" "$other_report" "$other_preview")
if [[ $changes != '[]' ]]; then
  echo "other_changes=$changes" >>"$GITHUB_OUTPUT"
  jq -r '"- " + .[]' <<<"$changes" | bash "$(dirname "$0")/add-to-summary.sh" "Changes other than renewals"
  refuse "A scheduled run only renews certificates, but main differs from what is deployed on $STACK. If someone has deployed a fix by hand, merge it. Otherwise deploy main with \`gh workflow run up.yml --repo $GITHUB_REPOSITORY\`."
fi

jq -es 'all(.verdict == "safe" and .cautions == [])' "$report" "$other_report" >/dev/null ||
  refuse "A scheduled run only renews certificates, and only if the guard says Safe. Read the guard's report."
[[ $outputs == '[]' ]] || refuse "The preview did not report the stack's outputs, so they could not be compared."

if jq -e '.renewedCertificates == []' "$report" >/dev/null; then
  # Skipping `up` keeps it from reverting a change that is made after the preview.
  echo "is_idle=true" >>"$GITHUB_OUTPUT"
  printf '\n%s\n' "No certificate is due for renewal, so there is nothing to deploy." | tee -a "$GITHUB_STEP_SUMMARY"
elif [[ $(state_hash) != "$previewed_state" ]]; then
  # A preview takes no lock, so `up` would revert a fix that was deployed meanwhile.
  refuse "Someone has changed the state of $STACK during the preview. Rerun this job when they have finished."
fi
