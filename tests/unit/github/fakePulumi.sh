#!/usr/bin/env bash
# Stands in for Pulumi, and for the tool's commands that need a stack's state. Only the stack $FAKE_STACK exists, and a
# call that contains $FAKE_FAILS_AT fails.
set -euo pipefail

call="${0##*/} $* "
fail() {
  echo "$call: $1" >&2
  exit 1
}
[[ $call == *" --stack $FAKE_STACK "* ]] || fail "no such stack"
[[ -z $FAKE_FAILS_AT || $call != *"$FAKE_FAILS_AT"* ]] || fail "failed"

hidden='if .secret then {secret} else . end'
[[ $call != *" --show-secrets "* ]] || hidden=.

case $call in
  "pulumi stack history "*"--json "*)
    size=10 page=1
    if [[ $call =~ --page-size=([0-9]+) ]]; then size=${BASH_REMATCH[1]}; fi
    if [[ $call =~ --page=([0-9]+) ]]; then page=${BASH_REMATCH[1]}; fi
    jq ".[$((size * (page - 1))):$((size * page))] | map(.config[] |= ($hidden))" "$RUNNER_TEMP/history"
    ;;
  "pulumi config --json "*) jq ".[] |= ($hidden)" "$RUNNER_TEMP/config" ;;
  "pulumi preview "*"--json "*)
    echo "$call" >>"$RUNNER_TEMP/previews"
    printf '%s' "${FAKE_STATE_CHANGE:-}" >>"$RUNNER_TEMP/state"
    if [[ $call =~ --event-log\ ([^ ]+) ]]; then
      [[ ${PULUMI_DEBUG_COMMANDS:-} == true ]] || fail "unknown flag: --event-log"
      cat "$RUNNER_TEMP/events" >"${BASH_REMATCH[1]}"
    fi
    if [[ $call == *" --exclude="* ]]; then cat "$RUNNER_TEMP/recorded-with-exclusions"; else cat "$RUNNER_TEMP/recorded"; fi
    ;;
  "pulumi stack export "*) cat "$RUNNER_TEMP/state" ;;
  "pulumi up "*"--yes "*) echo "$call" >"$RUNNER_TEMP/deployed" ;;
  "npx --no etcd-on-gce guard --key-only "* | "npx --no etcd-on-gce verify "*) echo "$call" >>"$RUNNER_TEMP/checks" ;;
  *) fail "unknown call" ;;
esac
