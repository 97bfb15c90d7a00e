#!/usr/bin/env bash
# run.sh ENTRY ARGUMENT…: runs one of the lab's TypeScript programs, such as lab/cli.ts. It bundles the program first,
# unless there is a bundle of the current sources. A bundle starts four times as fast, and each `up` starts five
# of these programs.
set -euo pipefail
root=$(cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../.." && pwd)
bundles=$root/lab/bundles
entry=$1
shift

sources() {
  cd "$root" && find lab core node_modules/.package-lock.json \
    \( -name node_modules -o -name tests -o -path lab/bundles \) -prune -o -type f -printf '%p %s %T@\n'
}

key=$(sources | cksum | tr ' ' -)
name=${entry//\//-}
bundle=$bundles/${name%.ts}-$key.cjs
if [[ ! -e $bundle ]]; then
  mkdir -p "$bundles"
  # Write to a temporary file first, because another process may be building the same bundle.
  work=$(mktemp "$bundles/.new.XXXXXX")
  "$root/node_modules/.bin/esbuild" "$root/$entry" --bundle --platform=node --format=cjs --external:ssh2 \
    --log-level=warning --allow-overwrite --outfile="$work" >&2
  # After `sudo npm start`, the checkout's owner must still be able to read the bundle.
  chmod 0644 "$work"
  mv "$work" "$bundle"
  find "$bundles" -name "${name%.ts}-*.cjs" ! -name "${bundle##*/}" -delete
fi
exec node "$bundle" "$@"
