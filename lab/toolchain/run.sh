#!/usr/bin/env bash
# run.sh ENTRY ARGUMENT…: runs one of the lab's TypeScript programs, such as lab/cli.ts, with Node.js's compile cache,
# because each `up` starts five of them.
set -euo pipefail
root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.." && pwd)
# `--import` takes a URL, so it would fail in a checkout whose path has a `#` or a `%`.
exec node --require "$root/components/engine/compileCache.js" "$root/$1" "${@:2}"
