#!/usr/bin/env bash
# Runs the real jq, but only once for the same arguments and input. jq 1.6 is slow to start, and every job repeats a
# dozen calls. A call that fails is not remembered.
#
#   JQ_RESULTS  the directory for the results
#   JQ_PATH     a PATH that has the real jq
set -euo pipefail
PATH=$JQ_PATH

# These filters depend on more than their input.
[[ ! $* =~ (^|[^[:alnum:]_$.])(env|now|input_filename)([^[:alnum:]_]|$)|\$ENV ]] || exec jq "$@"

# A file counts by its contents, because each test has a directory of its own.
words=() files=()
for word; do
  if [[ -f $word ]]; then files+=("$word") word='<file>'; fi
  words+=("$word")
done
stdin=/dev/null
if ((${#files[@]} == 0)); then
  stdin=$JQ_RESULTS/stdin-$$
  cat >"$stdin"
fi
key=$({ printf '%s\0' "${words[@]}" && sha256sum -- "$stdin" "${files[@]}" | cut -c-64; } | sha256sum)
result=$JQ_RESULTS/${key%% *}

[[ ! -e $result ]] || exec cat "$result"
jq "$@" <"$stdin" | tee "$result.$$"
mv "$result.$$" "$result"
