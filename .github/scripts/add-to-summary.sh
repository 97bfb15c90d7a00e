#!/usr/bin/env bash
# Copies stdin to stdout, and adds it to the job's summary as a code block. Empty input adds nothing.
#
# usage: COMMAND | add-to-summary.sh HEADING
set -euo pipefail

text=""
while IFS= read -r line || [[ $line ]]; do
  printf '%s\n' "$line"
  text+=$line$'\n'
done
[[ $text ]] || exit 0

# Only a run of backticks that is at least as long as the fence can end the block.
fence='```'
while [[ $text == *"$fence"* ]]; do fence+='`'; done
# The step's result is the command's, even if the summary cannot be written.
printf '\n### %s\n\n%stext\n%s%s\n' "$1" "$fence" "$text" "$fence" >>"$GITHUB_STEP_SUMMARY" || true
