#!/usr/bin/env bash
# Runs `pulumi up`, and adds the program's warnings to the job's summary. The output and the exit code are Pulumi's.
#
# usage: with-warnings.sh pulumi up [FLAG...]
set -euo pipefail

# Only the engine's events say where a warning came from. They include the debug messages of every plugin and package,
# which could quote a secret, so they go through a pipe and never into a file.
directory=$(mktemp -d)
trap 'rm -rf "$directory"' EXIT
events=$directory/events
mkfifo "$events"

{
  # Node.js makes its stdin non-blocking, and cannot undo that if it is killed, so it gets a pipe of its own.
  cat | node scripts/upWarnings.ts || echo "The warnings could not be collected. See the job's log."
  # Pulumi would hang in the middle of a deployment if nothing emptied the pipe.
  cat >/dev/null
} <"$events" | bash .github/scripts/add-to-summary.sh "Warnings from pulumi up" >/dev/null &

# Opening and closing the pipe here ends the reader even if Pulumi fails before it has opened it.
exec 3>"$events"
status=0
# This variable only makes --event-log available, as it does for Pulumi's Automation API. It is unrelated to --debug.
PULUMI_DEBUG_COMMANDS=true "$@" --color never --event-log "$events" 3>&- || status=$?
exec 3>&-
wait
exit "$status"
